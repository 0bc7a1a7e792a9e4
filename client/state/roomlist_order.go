package state

import (
	"cmp"
	"slices"
)

// Empty returns an empty list with the same sort order.
func (l RoomList) Empty() RoomList { return RoomList{NewFirst: l.NewFirst} }

// sortUnreadFirst sorts rooms with mentions or direct messages first, then those with other unread messages. The active room
// counts as unread while its "new" divider is shown.
func sortUnreadFirst(rooms []*Room, open string) []*Room {
	rank := func(r *Room) int {
		switch {
		case r.ForUser() > 0:
			return 0
		case r.Unread() > 0 && r.Level != NotifyNone, r.Name == open && r.New > 0:
			return 1
		}
		return 2
	}
	slices.SortStableFunc(rooms, func(a, b *Room) int {
		return cmp.Or(cmp.Compare(a.listSection(), b.listSection()), cmp.Compare(rank(a), rank(b)))
	})
	return rooms
}

// Move moves the active room to a 1-based position in the room list. Direct conversations stay after the other rooms.
// It does nothing if the room is not one of the user's.
func (s State) Move(to int) State {
	list, open := s.UserRooms(), s.Current()
	at := slices.Index(list, open)
	if at < 0 {
		return s
	}
	list = slices.Delete(list, at, at+1)
	first, last := 0, firstDirect(list)
	if open.IsDirect() {
		first, last = last, len(list)
	}
	list = slices.Insert(list, max(first, min(to-1, last)), open)
	places := map[string]int{}
	for i, r := range list {
		places[r.Name] = i + 1
	}
	for name, place := range places {
		s = s.Update(name, func(r *Room) { r.Place = place })
	}
	return s
}

// ActivePosition returns the active room's 1-based position in the manually ordered room list.
func (l RoomList) ActivePosition() int { return slices.Index(l.manualOrder(), l.Current()) + 1 }
