package state

import (
	"maps"
	"slices"

	"positivity-exchange/client/state/unread"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
)

// ListedRooms returns the rooms of the account's stored room list, each with the record after which the user joined.
func (p Personal) ListedRooms() map[string]uint64 {
	return roomlist.Rooms(p.Facts())
}

// StoredUnread is BeginCheck for a client that keeps no read positions of its own. It returns a query for each listed
// room, which may be too many for one request. told holds the positions that the user's other clients have
// saved.
func (s State) StoredUnread(told comms.Marks) comms.ListUnread {
	q, p := s.unreadRequest(), s.Personal
	rooms, read, seen, choices := p.ListedRooms(), p.marksWith(told), p.seenAhead(), p.threadChoices()
	for _, name := range slices.Sorted(maps.Keys(rooms)) {
		if !s.MayOpen(name) { // The list keeps the public rooms of a demoted user.
			continue
		}
		first, known := rooms[name]+1, read[name].With(seen[name]).Seen()
		if _, isMarkedUnread := p.UnreadMark(name); isMarkedUnread { // The mark may be from before the user joined.
			first = 1
		}
		if ranges := (comms.Spans{{first, comms.MaxSeq}}).Without(known...); len(ranges) > 0 {
			q.Rooms = append(q.Rooms, comms.UnreadQuery{Room: name, Ranges: ranges, Threads: choices[name]})
		}
	}
	return q
}

// marksWith returns the read position in each listed room: the stored one merged with told, unless the user has marked the
// room as unread.
func (p Personal) marksWith(told comms.Marks) comms.Marks {
	marks := p.Marks()
	for name := range p.ListedRooms() {
		mark, isMarkedUnread := p.UnreadMark(name)
		if !isMarkedUnread {
			mark = marks[name].With(told[name])
		}
		marks[name] = mark
	}
	return marks
}

// WithStoredUnread applies the results of a request from StoredUnread, in the order of their arrival. The rooms then have
// the counts that a running client displays.
func (s State) WithStoredUnread(told comms.Marks, results []comms.RoomUnread) State {
	read := s.Personal.marksWith(told)
	for _, found := range results {
		s = s.Update(found.Room, func(r *Room) {
			if r.IsChecked() { // This is the room's first result. EndCheck leaves the records after it unchecked.
				r.Tracker = unread.Restore(unread.Saved{Mark: comms.Mark{Read: read[r.Name].Read}})
				r.Uncheck(comms.Span{1, comms.MaxSeq})
			}
			r.BeginCheck()
			found.Head = comms.MaxSeq
			r.EndCheck(found)
		})
	}
	return s
}
