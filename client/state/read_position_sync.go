package state

import (
	"maps"
	"slices"

	"positivity-exchange/comms"
)

// Mark returns the room's read position. Unlike State.Marks, it ignores Before.
func (r *Reading) Mark() comms.Mark {
	unseen := r.Unseen.Union(slices.Concat(r.Unchecked, r.Checking, r.itemSeqs(anyItem))...)
	return comms.Mark{Read: r.Read, Unseen: unseen.Common(comms.Spans{{1, r.Read}})}
}

// SamePosition reports whether r and a later version of it have the same read position, and agree on what is still
// unseen up to it. It ignores unread messages after that position.
func (r *Reading) SamePosition(other *Reading) bool {
	unseen := func(r *Reading) (counts [3]int) {
		for _, item := range r.Items {
			if item.Seq <= r.Read {
				counts[0]++
			}
		}
		counts[1], counts[2] = r.Unseen.Count(1, r.Read), r.Unchecked.Count(1, r.Read)+r.Checking.Count(1, r.Read)
		return counts
	}
	return r.Read == other.Read && unseen(r) == unseen(other) &&
		slices.Equal(r.Before, other.Before) && slices.Equal(r.SeenAhead, other.SeenAhead)
}

// Marks returns this client's read positions in the user's rooms. Rooms in which nothing has been read are omitted.
func (s State) Marks() comms.Marks {
	marks := comms.Marks{}
	for _, r := range s.Rooms {
		if r.Place == 0 || r.Kept.Epoch != 0 || r.Before.Count(1, r.Read) == int(r.Read) {
			continue
		}
		mark := r.Mark()
		mark.Unseen = mark.Unseen.Union(r.Before...).Common(comms.Spans{{1, r.Read}})
		marks[r.Name] = mark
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
			s = s.Update(name, func(r *Room) { r.startTrackingAfter(max(r.Read, mark.Read)) })
		}
	}
	return s
}

// JoinedAfter records that the user joined a room after record seq, on another client. A client that has since visited
// the room for the first time has counted the messages in between as read.
func (s State) JoinedAfter(room string, seq uint64) State {
	if r := s.Room(room); r == nil || !r.Before.Overlaps(seq+1, comms.MaxSeq) {
		return s
	}
	return s.Update(room, func(r *Room) {
		later := r.Before.Within(comms.Span{seq + 1, comms.MaxSeq})
		r.SeenAhead = r.SeenAhead.Union(r.Mark().Seen().Without(r.Before...).Without(comms.Span{1, seq})...)
		r.Read, r.Before, r.Unseen = seq, r.Before.Without(later...), r.Unseen.Union(later...)
		r.uncheck(later...)
		if r.Name == s.Active {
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
			s = s.SeenInThreads(name, mark.Seen())
		}
	}
	return s
}

// SeenAheadFact returns a new value of comms.FactSeen, if the stored one lacks anything. It omits the rooms for which
// the stored read position has caught up.
func (s State) SeenAheadFact() (fact comms.Fact, isNew bool) {
	marks, read := s.Personal.seenAhead(), s.Personal.Marks()
	for _, r := range s.Rooms {
		if len(r.SeenAhead) == 0 {
			continue
		}
		last := r.SeenAhead[len(r.SeenAhead)-1][1]
		marks[r.Name] = marks[r.Name].With(comms.Mark{Read: last, Unseen: comms.Spans{{1, last}}.Without(r.SeenAhead...)})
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
