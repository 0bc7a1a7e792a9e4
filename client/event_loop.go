package client

import (
	"time"

	"positivity-exchange/resources/contain"
)

// loop is the event loop, the only goroutine that changes the session's state. It runs the functions sent by API
// calls and connection readers, and performs timed work. It never blocks on the network. It returns when the
// session's context ends, which also closes all connections.
func (s *Session) loop() {
	defer s.events.close()
	defer contain.Guard(s.ctx) // The reader of the events must know of a panic by the time that they end.
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		s.events.flush()
		out, event := s.events.next()
		network := s.network
		if s.readsPaused() && !s.closing {
			network = nil
			s.events.lastFull = time.Now()
		}
		select {
		case <-s.ctx.Done():
			return
		case out <- event:
			s.events.popSent()
			continue
		case f := <-s.calls:
			f()
		case f := <-network:
			f()
		case <-timer.C:
		}
		now := time.Now()
		s.step(now)
		timer.Reset(s.nextDelay(now))
	}
}

// step performs the work that is due for connections, routers and rooms.
func (s *Session) step(now time.Time) {
	if s.closing || s.revoked != nil {
		return
	}
	for _, l := range s.shards.links {
		l.traffic.update(l.conn, now)
	}
	s.stepRouters(now)
	s.dirty.step(s.rooms, now)
	s.changes.step()
}

// nextDelay returns how long the loop may sleep before its next step. Idle sessions wake rarely, because one process
// may have many of them.
func (s *Session) nextDelay(now time.Time) time.Duration {
	if s.revoked != nil || s.closing {
		return idleInterval
	}
	pause := s.routers.nextDelay(now)
	if s.readsPaused() {
		pause = min(pause, busyInterval)
	}
	return min(pause, s.dirty.nextDelay(s.rooms, now))
}
