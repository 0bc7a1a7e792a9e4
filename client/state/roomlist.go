package state

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"positivity-exchange/comms"
)

// General is the name of the default room, which is open to everyone.
const General = "general"

// RoomList holds all known rooms and tracks the active one.
type RoomList struct {
	Rooms    []*Room // the user's rooms by Place, then direct conversations by Place, then other rooms by name
	Active   string  // name of the room being displayed
	Previous string  // previously active room
	NewFirst bool    // the displayed list has unread rooms first
	ByName   bool    // the displayed list is sorted by name, because the user has not moved a room
	Moves    int     // how often the user has moved a room since the order was last shared with the account

	order       []string // the account's order, which may have rooms that this client has yet to join
	placeholder *Room    // has the draft and the output of commands while State.IsWithoutRoom; may be nil
}

// Room returns the named room, or nil.
func (l RoomList) Room(name string) *Room {
	for _, r := range l.Rooms {
		if r.Name == name {
			return r
		}
	}
	return nil
}

// Current returns the active room, or a Room without a name if there is none.
func (l RoomList) Current() *Room {
	if r := l.Room(l.Active); r != nil {
		return r
	}
	if l.Active == "" && l.placeholder != nil {
		return l.placeholder
	}
	return &Room{}
}

// UserRooms returns the rooms that the user has joined, which are those with a position in the room list.
func (l RoomList) UserRooms() []*Room {
	return slices.DeleteFunc(slices.Clone(l.Rooms), func(r *Room) bool { return r.Place == 0 })
}

// Next returns the name of the room at the given offset from the active one in the displayed list, wrapping around.
// Rooms that the user has not joined are skipped, because opening a room joins it.
func (s State) Next(by int) string {
	rooms := s.Mine()
	for i, r := range rooms {
		if r.Name == s.Active {
			return rooms[((i+by)%len(rooms)+len(rooms))%len(rooms)].Name
		}
	}
	return s.Active
}

// At returns the name of the room at index i of the displayed list, or "" if there is none or the user has not joined
// it.
func (s State) At(i int) string {
	if mine := s.Mine(); i >= 0 && i < len(mine) && mine[i].Place > 0 {
		return mine[i].Name
	}
	return ""
}

// First returns the name of the user's first room, or "" if there is none.
func (l RoomList) First() string {
	if taken := l.UserRooms(); len(taken) > 0 {
		return taken[0].Name
	}
	return ""
}

// DefaultRoom returns preferred, or General if that is empty. An external user gets the first private room instead of
// a public one, or "" if there is none.
func (s State) DefaultRoom(preferred string) string {
	for _, room := range append([]string{cmp.Or(preferred, General)}, s.InRooms()...) {
		if s.MayOpen(room) {
			return room
		}
	}
	return ""
}

// Update calls change on a copy of the named room, adding the room if necessary. It adds no room that the user may
// not open. An empty name changes nothing, except the Current of a user without a room.
func (s State) Update(name string, change func(*Room)) State {
	if name == "" && s.IsWithoutRoom() {
		r := *s.Current()
		change(&r)
		s.placeholder = &r
	}
	if name == "" || !s.MayOpen(name) {
		return s
	}
	s.Rooms = slices.Clone(s.Rooms)
	i := slices.IndexFunc(s.Rooms, func(r *Room) bool { return r.Name == name })
	if i < 0 {
		i = len(s.Rooms)
		s.Rooms = append(s.Rooms, &Room{Name: name, Level: s.Personal.Level(name)})
	}
	r := *s.Rooms[i]
	change(&r)
	r.updateHole(&s.Rooms[i].Conversation)
	moved := r.Place != s.Rooms[i].Place
	s.Rooms[i] = &r
	if moved {
		s.Rooms = sorted(s.Rooms)
	}
	return s
}

// sorted returns the rooms in the order of RoomList.Rooms.
func sorted(rooms []*Room) []*Room {
	rooms = slices.Clone(rooms)
	slices.SortStableFunc(rooms, func(a, b *Room) int {
		place := func(r *Room) uint { return uint(r.Place - 1) } // Place 0 wraps around and sorts last.
		return cmp.Or(cmp.Compare(a.listSection(), b.listSection()), cmp.Compare(place(a), place(b)), strings.Compare(a.Name, b.Name))
	})
	return rooms
}

// listSection returns the room's section of the list: 0 for the user's rooms, 1 for the user's direct conversations, and 2
// for all others, which are followed by the archived ones.
func (r *Room) listSection() int {
	switch {
	case r.Place == 0 && r.Archived:
		return 3
	case r.Place == 0:
		return 2
	case r.IsDirect():
		return 1
	}
	return 0
}

// Take adds a room to the user's room list, unless it is already there. A room that the account's order lacks comes last.
func (s State) Take(name string) State {
	last := len(s.order)
	for _, r := range s.Rooms {
		last = max(last, r.Place)
	}
	return s.Update(name, func(r *Room) {
		if r.Place == 0 {
			r.Place = cmp.Or(slices.Index(s.order, name)+1, last+1)
		}
	})
}

// Join records that a join is in progress. The Joined event completes it.
func (s State) Join(name string) State {
	return s.Update(name, func(r *Room) { r.Parted, r.Joining = false, true })
}

// Leave records that the user has left a room; the Left event confirms it. The room's input history is removed,
// because this client will not see further deletions there.
func (s State) Leave(name string) State {
	return s.forgetRoomInputs(name).Update(name, func(r *Room) { r.Parted, r.Place = true, 0 })
}

// WithRooms adds the rooms listed by a server to the known rooms, and updates their topics and titles.
func (s State) WithRooms(rooms []comms.Room) State {
	listed := make(map[string]comms.Room, len(rooms))
	for _, room := range rooms {
		if comms.CheckRoomName(room.Name) == nil && s.MayOpen(room.Name) { // Room names from a server are untrusted input.
			listed[room.Name] = room
		}
	}
	list := slices.Clone(s.Rooms)
	for i, known := range list {
		if entry, ok := listed[known.Name]; ok {
			list[i] = known.withEntry(entry)
			delete(listed, known.Name)
		}
	}
	for name, entry := range listed {
		list = append(list, Room{Name: name}.withEntry(entry))
	}
	s.Rooms = sorted(list)
	return s
}

// WithoutListedRooms removes the rooms that only WithRooms has added.
func (s State) WithoutListedRooms() State {
	s.Rooms = slices.DeleteFunc(slices.Clone(s.Rooms), func(r *Room) bool {
		return r.Name != s.Active && reflect.DeepEqual(*r, Room{Name: r.Name, Topic: r.Topic, Settings: r.Settings})
	})
	s.Rooms = slices.Clone(s.Rooms) // frees the larger array
	return s
}

// Open makes a room active at its previous scroll position. If that is the end, or the room is active already, it moves
// on to the unread messages.
func (s State) Open(name string) State {
	if comms.CheckRoomName(name) != nil {
		s.Notice = "a room name must be 1 to 64 characters from a-z, 0-9 and '-'"
		return s
	}
	if !s.MayOpen(name) {
		s.Notice = NoPublicRooms
		return s
	}
	again := name == s.Active
	if !again && s.Current().Name != "" {
		s = s.CloseThread().Update(s.Active, func(r *Room) { r.New, r.Resumes = 0, false })
		s.Previous = s.Active
	}
	if !again {
		s.Chosen = 0
	}
	s.Active, s.placeholder = name, nil
	s.Search = ""
	return s.Update(name, func(r *Room) {
		if again && r.Unread() > 0 {
			r.ToEnd()
		}
		r.onShown(s)
	})
}

// Forget removes a nonexistent room, unless it has a draft or unsent messages. If it was active, the previous room is
// opened, or else the user's first room, or else General. Only an external user's last room is removed, because
// the commands of other users need an active room.
func (s State) Forget(name string) State {
	r := s.Room(name)
	if r == nil || r.HasDraft() || len(r.Waiting) > 0 {
		return s
	}
	return s.remove(name)
}

func (s State) remove(name string) State {
	with := s
	s.Rooms = slices.DeleteFunc(slices.Clone(s.Rooms), func(r *Room) bool { return r.Name == name })
	if s.Active == name {
		next := s.DefaultRoom(s.First())
		if s.Room(s.Previous) != nil && s.MayOpen(s.Previous) {
			next = s.Previous
		}
		if next == name {
			return with
		}
		s.Active, s.Chosen = "", 0
		if next != "" {
			s = s.Open(next)
		}
	}
	if s.Previous == name || s.Previous == s.Active {
		s.Previous = ""
	}
	return s
}
