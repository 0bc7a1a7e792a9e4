package state

import (
	"maps"
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
)

// ListedRooms returns the rooms of the account's stored room list, each with the record after which the user joined.
func (p Personal) ListedRooms() map[string]uint64 {
	return roomlist.Rooms(p.Facts())
}

// StoredUnread is BeginCheck for a client that keeps no read positions of its own. It returns a query for each listed
// room, which may be too many for one request, and omits the records in except. told holds the positions that
// the user's other clients have sent.
func (s State) StoredUnread(told comms.Marks, except map[string]comms.Spans) comms.ListUnread {
	q, p := s.unreadRequest(), s.Personal
	rooms, read, seen, choices := p.ListedRooms(), p.Marks(), p.seenAhead(), p.threadChoices()
	for _, name := range slices.Sorted(maps.Keys(rooms)) {
		if !s.MayOpen(name) { // The list keeps the public rooms of a demoted user.
			continue
		}
		mark, isMarkedUnread := p.UnreadMark(name)
		if !isMarkedUnread {
			mark = read[name].With(told[name])
		}
		known := mark.With(seen[name]).Seen().Union(except[name]...)
		if ranges := (comms.Spans{{rooms[name] + 1, comms.MaxSeq}}).Without(known...); len(ranges) > 0 {
			q.Rooms = append(q.Rooms, comms.UnreadQuery{Room: name, Ranges: ranges, Threads: choices[name]})
		}
	}
	return q
}
