package directory

import (
	"slices"
	"strings"

	"positivity-exchange/comms"
)

// snapshot is an immutable list of all rooms. Greeting a client therefore takes no lock, which matters when
// another router fails and all its clients reconnect at once.
type snapshot struct {
	rooms    []comms.Room // sorted by name
	greeting []comms.Room // shown to new clients: the rooms from the rooms file, then others
}

// newSnapshot creates a snapshot from sorted rooms. The list that new clients are shown starts with the rooms in
// greetFirst.
func newSnapshot(rooms, greetFirst []comms.Room) *snapshot {
	s := &snapshot{rooms: rooms}
	shown := map[string]bool{}
	for _, room := range greetFirst {
		if i, ok := s.find(room.Name); ok {
			shown[room.Name] = true
			s.greeting = append(s.greeting, s.rooms[i])
		}
	}
	for _, room := range rooms {
		if len(s.greeting) >= comms.GreetingRooms {
			break
		}
		if !shown[room.Name] {
			s.greeting = append(s.greeting, room)
		}
	}
	s.greeting = s.greeting[:min(len(s.greeting), comms.GreetingRooms)]
	return s
}

func byName(a, b comms.Room) int { return strings.Compare(a.Name, b.Name) }

// sortedRooms returns a copy of rooms that is sorted by name and has no duplicates.
func sortedRooms(rooms []comms.Room) []comms.Room {
	rooms = slices.Clone(rooms)
	slices.SortFunc(rooms, byName)
	return slices.CompactFunc(rooms, func(a, b comms.Room) bool { return a.Name == b.Name })
}

// find returns the index of the room, or the index at which it would be inserted.
func (s *snapshot) find(name string) (i int, ok bool) {
	return slices.BinarySearchFunc(s.rooms, comms.Room{Name: name}, byName)
}

// replaceRooms returns rooms with the entries of removed taken out and those of added merged in. All three must be
// sorted.
func replaceRooms(rooms, removed, added []comms.Room) []comms.Room {
	list := make([]comms.Room, 0, len(rooms)+len(added))
	for _, room := range rooms {
		for len(added) > 0 && added[0].Name < room.Name {
			list, added = append(list, added[0]), added[1:]
		}
		for len(removed) > 0 && removed[0].Name < room.Name {
			removed = removed[1:]
		}
		again := len(added) > 0 && added[0].Name == room.Name
		gone := len(removed) > 0 && removed[0].Name == room.Name
		if !again && !gone {
			list = append(list, room)
		}
	}
	return append(list, added...)
}
