package state

import (
	"slices"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/comms"
)

// IsConversation reports whether room is a direct conversation between two users.
func IsConversation(room string) bool { return len(comms.RoomPeople(room)) == 2 }

// HasMembership reports whether leaving a room ends the user's access. Conversations and groups can only be hidden.
func (s State) HasMembership(room string) bool {
	return comms.IsPrivate(room) && !comms.IsPersonal(room) && !s.IsDirect(room)
}

// LeaveQuestion returns what the user must confirm to leave a room for which HasMembership holds.
func (s State) LeaveQuestion(room string) string {
	question := "Leave " + s.Label(room) + "? You lose access, and need a new invitation to return."
	if slices.ContainsFunc(s.scheduledFor(room, 0), s.WillBePosted) {
		question += " Your scheduled messages to it will not be sent."
	}
	return question
}

// EndsMembership reports whether a user leaves a private room by setting a fact.
func EndsMembership(user, room string, fact comms.Fact) bool {
	return comms.IsPrivate(room) && fact == comms.Fact{Key: comms.FactRole + user}
}

// Membership implements follow.Rooms.
func (s State) Membership(room string) (isIn, isJoining bool) {
	r := s.Room(room)
	return r != nil && r.In(), r != nil && r.Joining
}

// Evict removes a private room to which the user has lost access, with its messages, draft and input history.
func (s State) Evict(room string) State {
	s = s.forgetRoomInputs(room).filterInputs(func(sent SentLine) bool {
		line, _ := syntax.Parse(sent.Text) // "/dm #board" posts to the private room from another room.
		namesRoom := slices.ContainsFunc(s.MatchRooms(line.Room), func(r *Room) bool { return r.Name == room })
		return !namesRoom && !strings.Contains(sent.Text, room)
	})
	s = s.Update(room, func(r *Room) { *r = Room{Name: r.Name} })
	return s.Forget(room)
}

// UserToInvite returns the user to invite if e acknowledges a direct message whose recipient is not in the
// conversation. Otherwise it returns "".
func (s State) UserToInvite(e client.Event) (user string) {
	m, is := e.(client.Message)
	if !is || !m.Mine || !IsConversation(m.Room) {
		return ""
	}
	other := comms.RoomTitle(m.Room, s.User)
	if r := s.Room(m.Room); r != nil && r.Users.Has(other) {
		return ""
	}
	return other
}
