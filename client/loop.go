package client

import (
	"maps"
	"time"
)

// loop is the event loop, the only goroutine that changes the session's state. It runs the functions sent by API
// calls and connection readers, and performs timed work. It never blocks on the network. It returns when the
// session's context ends, which also closes all connections.
func (s *Session) loop() {
	defer s.events.close()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		program, event := s.events.next()
		network := s.network
		if s.readsNothing() && !s.closing {
			network = nil
			s.events.lastFull = time.Now()
		}
		select {
		case <-s.ctx.Done():
			return
		case program <- event:
			s.events.sent()
			continue
		case f := <-s.calls:
			f()
		case f := <-network:
			f()
		case <-timer.C:
		}
		now := time.Now()
		s.step(now)
		timer.Reset(s.pause(now))
	}
}

// step performs the work that is due for connections, routers and rooms.
func (s *Session) step(now time.Time) {
	if s.closing || s.refused != nil {
		return
	}
	for _, l := range s.shards.links {
		l.traffic.update(l.conn, now)
	}
	s.stepRouters(now)
	s.agenda.step(s.rooms, now)
}

// step performs the work that is due in the dirty rooms, or periodically in all rooms, and removes settled rooms from
// the set.
func (a *agenda) step(rooms map[string]*room, now time.Time) {
	due := maps.Keys(a.rooms)
	if !now.Before(a.allAt) {
		a.allAt = now.Add(allEvery)
		a.rooms = map[string]bool{} // A map that was once large stays slow to iterate.
		due = maps.Keys(rooms)
	}
	for name := range due {
		if r := rooms[name]; r != nil {
			r.step(now)
		}
		if r := rooms[name]; r != nil && !r.rests() { // The step may have dropped or replaced the room.
			a.add(name)
		} else {
			delete(a.rooms, name)
		}
	}
}

// nextDelay returns how long the loop may sleep before its next step. Idle sessions wake rarely, because one process
// may have many of them.
func (s *Session) pause(now time.Time) time.Duration {
	if s.refused != nil || s.closing {
		return restEvery
	}
	pause := s.routers.pause(now)
	if s.readsNothing() {
		pause = min(pause, tickEvery)
	}
	return min(pause, s.agenda.pause(s.rooms, now))
}

// nextDelay returns how long the loop may sleep before a room needs attention.
func (a *agenda) pause(rooms map[string]*room, now time.Time) time.Duration {
	pause := min(restEvery, a.allAt.Sub(now))
	for name := range a.rooms {
		if r := rooms[name]; r != nil {
			pause = min(pause, r.pause(now))
		}
	}
	return pause
}
