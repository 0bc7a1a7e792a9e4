package state

import (
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/roles"
)

// Group is what the client knows about a room that is named like a group.
type Group struct {
	Members Names // including the user; nil until the room's settings are loaded
	Owned   bool  // the room has an owner, so it is an ordinary private room
}

// IsGroup reports whether the room holds group messages. Until its settings are loaded, its name decides.
func (r *Room) IsGroup() bool { return group.HasName(r.Name) && !r.Group.Owned }

// IsDirect reports whether the room is a direct conversation or a group, where every message is addressed to the user.
func (r *Room) IsDirect() bool { return IsConversation(r.Name) || r.IsGroup() }

// IsDirect is Room.IsDirect for a room that the state may not have.
func (s State) IsDirect(room string) bool {
	if !group.HasName(room) {
		return IsConversation(room)
	}
	r := s.Room(room)
	return r == nil || r.IsGroup()
}

// ListsMember reports whether l adds a member to a group or removes one. Such records neither count as unread nor alert.
func (r *Room) ListsMember(l Line) bool {
	if !r.IsGroup() {
		return false
	}
	fact, _ := l.Fields.Fact()
	return roles.IsKey(fact.Key)
}

// IsInitialSetting reports whether l is a setting that a room was created with, and that clients omit: the default for pins,
// or one of a group's members, whom its title lists.
func (s State) IsInitialSetting(room string, l Line) bool {
	if l.User == comms.NoticeUser && setsPinners(l) {
		return true
	}
	if l.Seq > group.MaxMembers || !group.HasName(room) || !s.IsDirect(room) {
		return false
	}
	fact, _ := l.Fields.Fact()
	return roles.IsKey(fact.Key) && fact.Value == comms.RoleMember && l.User != comms.OperatorUser
}

func setsPinners(l Line) bool {
	fact, _ := l.Fields.Fact()
	return fact.Key == comms.FactPinners
}

// WithMembers records the result of group.Members for a room.
func (s State) WithMembers(room string, members []string) State {
	s = s.Update(room, func(r *Room) { r.Group = Group{Members: members, Owned: members == nil} })
	s.Rooms = sorted(s.Rooms)
	return s
}

// Recipients returns the other users of a direct conversation or a group, sorted. It returns nil for other rooms.
func (s State) Recipients(room string) []string {
	if IsConversation(room) {
		return []string{comms.RoomTitle(room, s.User)}
	}
	if !group.HasName(room) || s.Room(room) == nil {
		return nil
	}
	if others := s.Room(room).Group.Members.Without(s.User); len(others) > 0 {
		return others
	}
	return nil
}

// isOnlyMember reports whether the room is a group of only the user, such as imported notes to self.
func (s State) isOnlyMember(room string) bool {
	if !group.HasName(room) {
		return false
	}
	r := s.Room(room)
	return r != nil && len(r.Group.Members) == 1 && r.Group.Members[0] == s.User
}

// isNamedAfterUsers reports whether the room's title consists of usernames.
func (s State) isNamedAfterUsers(room string) bool {
	return s.Recipients(room) != nil || s.isOnlyMember(room)
}

// GroupOf returns the known group with exactly these sorted members, or "" if there is none. Of several, all clients
// choose the same.
func (s State) GroupOf(members []string) (room string) {
	for _, r := range s.Rooms {
		if slices.Equal(r.Group.Members, members) && (room == "" || r.Name < room) {
			room = r.Name
		}
	}
	return room
}
