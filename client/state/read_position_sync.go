package state

import (
	"maps"

	"positivity-exchange/comms"
)

// Marks returns this client's read positions in the user's rooms. Rooms in which nothing has been read are omitted.
func (s State) Marks() comms.Marks {
	marks := comms.Marks{}
	for _, r := range s.Rooms {
		if mark, ok := r.SharedMark(); ok && r.Place > 0 {
			marks[r.Name] = mark
		}
	}
	return marks
}

// StoredMarks returns the read positions among the facts of a personal room, with its unread marks applied.
func StoredMarks(facts []comms.Fact) comms.Marks {
	account := State{}.WithPersonal(facts).Personal
	marks := account.Marks()
	for room := range marks {
		if mark, isMarked := account.UnreadMark(room); isMarked {
			marks[room] = mark
		}
	}
	return marks
}

// ReadBefore is like ReadElsewhere, for positions that other clients stored before this one logged in. If a room has
// been displayed meanwhile, it also advances the "new" divider.
func (s State) ReadBefore(marks comms.Marks) State {
	for name, mark := range marks {
		r := s.Room(name)
		if r == nil || r.New == 0 || s.Personal.LeavesUnread(name) || mark.Read <= r.Marker {
			continue
		}
		s = s.Update(name, func(r *Room) {
			r.New = max(0, r.New-int(min(mark.Read, r.Last)-r.Marker))
			r.Marker = mark.Read
		})
	}
	return s.ReadElsewhere(marks)
}

// ReadElsewhere merges the read positions of the user's other clients into this client's. Messages that those clients
// jumped over without displaying them stay unseen, including mentions. Rooms marked as unread are not changed.
func (s State) ReadElsewhere(marks comms.Marks) State {
	for name, mark := range marks {
		switch r := s.Room(name); {
		case r == nil || s.Personal.LeavesUnread(name):
		case r.Place > 0, r.Joining && r.Visited && comms.IsPrivate(name):
			s = s.ReadOn(name, mark)
		default: // As on a first visit, earlier messages count as read.
			s = s.Update(name, func(r *Room) { r.StartAfter(max(r.Read(), mark.Read)) })
		}
	}
	return s
}

// JoinedAfter records that the user joined a room after record seq, on another client. A client that has since visited
// the room for the first time has counted the messages in between as read.
func (s State) JoinedAfter(room string, seq uint64) State {
	if s.Room(room) == nil {
		return s
	}
	return s.Update(room, func(r *Room) {
		if r.StartEarlier(seq) && r.Name == s.Active {
			r.onShown(s)
		}
	})
}

// seenAhead returns the stored value of comms.FactSeen.
func (p Personal) seenAhead() comms.Marks {
	marks, _ := comms.ParseMarks(p.facts[comms.FactSeen].Value) // The shard has checked the value.
	return marks
}

// WithSeenAhead applies the stored value of comms.FactSeen.
func (s State) WithSeenAhead() State {
	for name, mark := range s.Personal.seenAhead() {
		if s.Room(name) != nil {
			s = s.Update(name, func(r *Room) { r.See(mark.Seen()) })
		}
	}
	return s
}

// SeenAheadFact returns a new value of comms.FactSeen, if the stored one lacks anything. It omits the rooms for which
// the stored read position has caught up.
func (s State) SeenAheadFact() (fact comms.Fact, isNew bool) {
	marks, read := s.Personal.seenAhead(), s.Personal.Marks()
	for _, r := range s.Rooms {
		seen := r.SeenAhead()
		if len(seen) == 0 {
			continue
		}
		last := seen[len(seen)-1][1]
		marks[r.Name] = marks[r.Name].With(comms.Mark{Read: last, Unseen: comms.Spans{{1, last}}.Without(seen...)})
	}
	maps.DeleteFunc(marks, func(name string, mark comms.Mark) bool {
		return read[name].Covers(mark) && !s.Personal.LeavesUnread(name)
	})
	fact = comms.Fact{Key: comms.FactSeen, Value: marks.Facts()[0].Value}
	return fact, fact.Value != "" && !s.Personal.Has(fact)
}

// SeenAheadWithout returns comms.FactSeen without some rooms, and whether that differs from the stored value.
func (p Personal) SeenAheadWithout(rooms comms.Marks) (fact comms.Fact, isNew bool) {
	marks := p.seenAhead()
	for name := range rooms {
		delete(marks, name)
	}
	fact = comms.Fact{Key: comms.FactSeen, Value: marks.String()}
	return fact, fact.Value != p.Value(comms.FactSeen)
}
