package state

import (
	"slices"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// This file tracks an outgoing record from input to acknowledgement:
//
//	Queue      adds it to Room.Waiting, before any session has it
//	Submitted  records that a session has it (Posted combines both steps)
//	Apply      marks it Stored on a Message event, or Failed on SendFailed
//	Discard    removes failed records, to forget or repost them
//	Requeue    queues a failed record again under its old ID

// Queue adds an outgoing record that has not been passed to a session yet.
func (s State) Queue(p client.Pending) State {
	return s.Update(p.Room, func(r *Room) {
		p.Seen = r.Last
		r.Waiting = append(slices.Clone(r.Waiting), waitingLine(p, s.User, s.Now))
	})
}

// QueueNew is like Queue, for a record whose ID has never been sent. Its Seen is set when it is submitted. The room may
// not be joined yet, and a shard rejects a record whose Seen is older than the room's retained history.
func (s State) QueueNew(p client.Pending) State {
	return s.Queue(p).Update(p.Room, func(r *Room) {
		l := &r.Waiting[len(r.Waiting)-1]
		l.IsNew, l.IsLocal = true, true
	})
}

// Posted adds an outgoing record that has been passed to a session.
func (s State) Posted(p client.Pending) State {
	s = s.Queue(p)
	p.Seen = s.Room(p.Room).Last
	return s.Submitted(p)
}

// Submitted records that a queued record has been passed to a session.
func (s State) Submitted(p client.Pending) State {
	return s.updateWaiting(p.Room, func(l *Line) {
		if l.ID == p.ID {
			l.Posted, l.IsNew, l.Seen, l.NoWait = true, false, p.Seen, p.NoWait
		}
	})
}

// MayTransmit reports whether a room's first unposted record waits for nothing but the pause of slow mode.
func (s State) MayTransmit(room, id string) bool {
	r := s.Room(room)
	isConnected := r != nil && r.Joined && !r.Joining && s.IsReachable(room)
	return isConnected && s.messageObstacle(room, id) == "" && !slices.ContainsFunc(r.Waiting, Line.isProbe)
}

// MustQueue reports whether a new record of a room cannot be passed to a session directly.
func (s State) MustQueue(room string) bool {
	r := s.Room(room)
	return !s.MayTransmit(room, "") || r.Slow.Every != 0 || len(r.Unposted()) > 0
}

// FailUnposted marks a room's records that were never passed to a session as failed.
func (s State) FailUnposted(room, reason string) State {
	return s.updateWaiting(room, func(l *Line) {
		if l.unposted() {
			l.Mark, l.Reason = Failed, reason
		}
	})
}

// FailInherited marks the records that Saved.Inherit copies to another user name as failed, so that they are not sent
// under both names. They may already be stored.
func (s State) FailInherited(reason string) State {
	for _, r := range s.Rooms {
		if !comms.IsPrivate(r.Name) {
			s = s.FailQueued(r.Name, reason)
		}
	}
	return s
}

// FailQueued marks the unacknowledged records of a room as failed. They may already be stored.
func (s State) FailQueued(room, reason string) State {
	return s.updateWaiting(room, func(l *Line) {
		if l.Mark == Queued {
			l.Mark, l.Reason, l.Unsure = Failed, reason, true
		}
	})
}

// Requeue queues a failed record again. It keeps its ID, so it cannot be stored twice.
func (s State) Requeue(room string, l Line) State {
	l.Mark, l.Since, l.Posted, l.Reason, l.IsLocal = Queued, s.Now, false, "", !l.Unsure
	return s.Update(room, func(r *Room) { r.Waiting = append(slices.Clone(r.Waiting), l) })
}

// Discard removes the failed records of a room and returns them, oldest first.
func (s State) Discard(room string) (State, []Line) {
	var kept, failed []Line
	s = s.Update(room, func(r *Room) {
		for _, l := range r.Waiting {
			if l.Mark == Failed {
				failed = append(failed, l)
			} else {
				kept = append(kept, l)
			}
		}
		r.Waiting = kept
	})
	return s, failed
}

// WithoutWaiting removes the unacknowledged records of a message.
func (s State) WithoutWaiting(room, id string) State {
	return s.Update(room, func(r *Room) {
		r.Waiting = slices.DeleteFunc(slices.Clone(r.Waiting), func(l Line) bool { return MessageID(l.ID) == id })
	})
}

// LoggedOut clears the session's state. Unacknowledged records stay queued for the next session.
func (s State) LoggedOut() State {
	s.Login, s.Personal = Login{Since: s.Now}, Personal{}
	for _, r := range s.Rooms {
		s = s.Update(r.Name, func(r *Room) {
			r.ClearJoined()
			r.Joining = false
			r.updateWaiting(func(l *Line) { l.Posted, l.IsLocal = false, false })
		})
	}
	return s
}

// LastQueued returns the ID of the message that was queued last in a room, or "" if none waits there.
func (s State) LastQueued(room string) string {
	r := s.Room(room)
	if r == nil || len(r.Waiting) == 0 {
		return ""
	}
	return MessageID(r.Waiting[len(r.Waiting)-1].ID)
}

// HasPending reports whether any room has a record that is awaiting acknowledgement.
func (s State) HasPending() bool {
	return slices.ContainsFunc(s.Rooms, (*Room).HasPending)
}

// HasPending reports whether a record of the room is neither stored nor failed.
func (r *Room) HasPending() bool {
	return slices.ContainsFunc(r.Waiting, func(l Line) bool { return l.Mark != Failed })
}

// Unposted returns the queued records not yet passed to a session, oldest first.
func (r *Room) Unposted() (lines []Line) {
	for _, l := range r.Waiting {
		if l.unposted() {
			lines = append(lines, l)
		}
	}
	return lines
}

// unposted reports whether the record still has to be passed to a session.
func (d Delivery) unposted() bool { return d.Mark == Queued && !d.Posted }

// updateWaiting calls change for each of a room's unacknowledged records.
func (s State) updateWaiting(room string, change func(*Line)) State {
	return s.Update(room, func(r *Room) { r.updateWaiting(change) })
}

// updateWaiting calls change for each line in a new copy of Waiting.
func (r *Room) updateWaiting(change func(*Line)) {
	r.Waiting = slices.Clone(r.Waiting)
	for i := range r.Waiting {
		change(&r.Waiting[i])
	}
}

// dropWaiting removes an acknowledged record from Waiting.
func (r *Room) dropWaiting(id string) {
	r.Waiting = slices.DeleteFunc(slices.Clone(r.Waiting), func(l Line) bool { return l.ID == id })
}
