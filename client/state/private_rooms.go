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

// Follow is what a client must do to keep following the user's private rooms after an event of the personal room.
type Follow struct {
	Reload bool     // load the account settings again, because storage has lost the personal room's newest records
	Join   []string // rooms that the user has joined on another client, or has been invited to
	Leave  []string // rooms that the user has left on another client
}

// ApplyPersonal applies an event of the user's personal room, and returns what the client must do as a result.
func (s State) ApplyPersonal(e client.Event) (State, Follow) {
	if _, isCut := e.(client.Cut); isCut {
		return s, Follow{Reload: true}
	}
	m, _ := e.(client.Message)
	fact, isFact := m.Fields.Fact()
	if !isFact {
		return s, Follow{}
	}
	s = s.WithReceivedFact(fact)
	follow := Follow{Join: s.RoomsToJoin([]comms.Fact{fact})}
	room, isMembership := strings.CutPrefix(fact.Key, comms.FactRoom)
	// A pending join is newer than the removal of the membership, so it stays.
	if r := s.Room(room); isMembership && fact.Value == "" && r != nil && r.In() && !r.Joining {
		follow.Leave = []string{room}
	}
	return s, follow
}

// RoomsToJoin returns the private rooms that the memberships and invitations among facts name, except those that the
// client has joined or is joining. Apply facts to the state first: an entry that the state lacks counts as removed.
func (s State) RoomsToJoin(facts []comms.Fact) (rooms []string) {
	for _, fact := range facts {
		room := fact.PrivateRoom()
		if room == "" || s.Personal.facts[fact.Key].Value == "" || slices.Contains(rooms, room) {
			continue
		}
		if r := s.Room(room); r == nil || !r.In() && !r.Joining {
			rooms = append(rooms, room)
		}
	}
	return rooms
}

// Evict removes a private room to which the user has lost access, with its messages, draft and input history.
func (s State) Evict(room string) State {
	s = s.forgetRoomInputs(room).filterInputs(func(sent SentLine) bool {
		line, _ := syntax.Parse(sent.Text) // "/dm #board" posts to the private room from another room.
		return s.ResolveRoom(line.Room) != room && !strings.Contains(sent.Text, room)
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
