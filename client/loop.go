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
}

// step performs the work that is due in the dirty rooms, or periodically in all rooms, and removes settled rooms from
// the set.
func (a *dirtyRooms) step(rooms map[string]*room, now time.Time) {
	due := maps.Keys(a.rooms)
	if !now.Before(a.nextFullScan) {
		a.nextFullScan = now.Add(fullScanInterval)
		a.rooms = map[string]bool{} // A map that was once large stays slow to iterate.
		due = maps.Keys(rooms)
	}
	for name := range due {
		if r := rooms[name]; r != nil {
			r.step(now)
		}
		if r := rooms[name]; r != nil && !r.settled() { // The step may have dropped or replaced the room.
			a.add(name)
		} else {
			delete(a.rooms, name)
		}
	}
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

// nextDelay returns how long the loop may sleep before a room needs attention.
func (a *dirtyRooms) nextDelay(rooms map[string]*room, now time.Time) time.Duration {
	pause := min(idleInterval, a.nextFullScan.Sub(now))
	for name := range a.rooms {
		if r := rooms[name]; r != nil {
			pause = min(pause, r.nextDelay(now))
		}
	}
	return pause
}

// dirtyRooms is the set of rooms that may have pending work. A router's session has a room for every idle user, so an
// event in one room must not trigger a scan of all of them.
type dirtyRooms struct {
	rooms        map[string]bool // room names; all values are true
	nextFullScan time.Time       // when all rooms are next visited
}

// add schedules the named room, if it exists, for the next step.
func (a *dirtyRooms) add(name string) { a.rooms[name] = true }

// markAll schedules every room for the next step.
func (a *dirtyRooms) markAll() { a.nextFullScan = time.Time{} }
