package state

import (
	"positivity-exchange/comms"
)

// This file marks messages as unread again. They stay unread until the room is next opened, even though they are
// still on the screen.

// News returns the read positions of the rooms that have unseen messages.
func (s State) News() comms.Marks {
	news := comms.Marks{}
	for _, r := range s.Rooms {
		if r.hasUnseen() {
			news[r.Name] = r.Mark()
		}
	}
	return news
}

// UnreadFrom returns the read position that makes the active room unread from message seq on; ok is false if no other
// user has posted since.
func (s State) UnreadFrom(seq uint64) (mark comms.Mark, ok bool) {
	r := s.Current()
	mark = comms.Mark{Read: seq - min(seq, 1), Unseen: r.Mark().Unseen.Without(comms.Span{seq, comms.MaxSeq})}
	return mark, s.LeaveUnread(s.Active, mark).Current().Unread() > 0
}

// LeaveUnread moves a room's read position back to mark, so that later messages count as unread again.
func (s State) LeaveUnread(room string, mark comms.Mark) State {
	if r := s.Room(room); r == nil || r.Place == 0 {
		return s
	}
	return s.Update(room, func(r *Room) {
		unseen := mark.Unseen.Within(comms.Span{r.First, comms.MaxSeq})
		r.Read, r.Counted, r.Unseen, r.SeenAhead = mark.Read, mark.Read, unseen, nil
		r.uncheck(unseen...)
		r.countMissed(r.Last, s)
		for _, l := range r.Lines {
			r.trackLoaded(l.Record, s)
		}
		r.LeftUnread = true
		if room == s.Active {
			r.Marker, r.New = r.Read, r.Unread()
		}
	})
}
