package state

import (
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
)

// Closing a private room only removes it from the room list. The account remembers it under comms.FactUnlisted, so that
// all devices still search and offer it, without asking its shard for a title.

// ClosingFact returns the account setting to store when the user closes a private room.
func (r *Room) ClosingFact() comms.Fact {
	fact := comms.Fact{Key: comms.FactUnlisted + r.Name, Value: "#" + r.Title}
	if len(r.Group.Members) > 0 {
		fact.Value = "@" + strings.Join(r.Group.Members, ",")
	}
	return fact
}

// HasClosed reports whether the user has closed a private room, and has not opened it since.
func (p Personal) HasClosed(room string) bool {
	return p.Value(comms.FactUnlisted+room) != "" && !p.lists(room)
}

// lists reports whether the account's room list has a private room, if only as an invitation.
func (p Personal) lists(room string) bool {
	return p.IsIn(room) || p.Value(comms.FactInvited+room) != ""
}

// withClosedRooms adds the closed rooms that the state lacks.
func (s State) withClosedRooms(facts ...comms.Fact) State {
	rooms := s.Rooms[:len(s.Rooms):len(s.Rooms)]
	for name, description := range roomlist.Closed(facts) {
		if s.Room(name) != nil || !s.Personal.HasClosed(name) {
			continue
		}
		r := &Room{Name: name, Parted: true, Visited: true}
		if members, isGroup := strings.CutPrefix(description, "@"); isGroup {
			r.Group.Members = Names{}.With(strings.Split(members, ",")...)
		} else {
			r.Group.Owned = !IsConversation(name)
			r.SetTitle(strings.TrimPrefix(description, "#"))
		}
		rooms = append(rooms, r)
	}
	if len(rooms) > len(s.Rooms) {
		s.Rooms = sorted(rooms)
	}
	return s
}

// OwnRooms returns the names of InRooms, and of the rooms that the user has closed.
func (s State) OwnRooms() []string {
	names := s.InRooms()
	for _, r := range s.Rooms {
		if r.Place == 0 && s.Personal.HasClosed(r.Name) {
			names = append(names, r.Name)
		}
	}
	return names
}
