package state

import "positivity-exchange/comms"

// Marks returns this client's read positions in the user's rooms. Rooms in which nothing has been read are omitted.
func (s State) Marks() comms.Marks {
	marks := comms.Marks{}
	for _, r := range s.Rooms {
		if r.Place == 0 || r.Before.Count(1, r.Read) == int(r.Read) {
			continue
		}
		mark := comms.Mark{Read: r.Read, Unseen: r.Unseen.Remove(r.Read+1, comms.MaxSeq)}
		for _, span := range r.Before {
			mark.Unseen = mark.Unseen.Add(span[0], span[1])
		}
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
		if s.Room(name) == nil || s.Personal.LeavesUnread(name) {
			continue
		}
		s = s.Update(name, func(r *Room) {
			if r.Place == 0 { // As on a first visit, earlier messages count as read.
				r.startTrackingAfter(max(r.Read, mark.Read))
				return
			}
			r.countMissed(mark.Read, s)
			unseen := mark.Unseen.Add(mark.Read+1, comms.MaxSeq)
			r.Unseen, r.Calls, r.Before = r.Unseen.Common(unseen), r.Calls.Common(unseen), r.Before.Common(unseen)
			r.Read = max(r.Read, mark.Read)
		})
	}
	return s
}
