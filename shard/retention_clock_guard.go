package shard

import (
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/comms/schedule"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// A machine may boot with a clock that is wrong by years, which would make retention delete every message. These
// constants define when the clock is trusted.
const (
	clockSettleTime    = time.Hour          // how long after a jump the clock is trusted again
	clockJumpThreshold = time.Minute        // a larger adjustment counts as a jump
	clockTolerance     = 7 * 24 * time.Hour // the clock is distrusted if no record's time is within this distance of it
)

// clockGuard decides whether the wall clock is reliable enough for retention to delete messages.
type clockGuard struct {
	began    time.Time     // process start time, according to the current wall clock
	uptime   time.Duration // process uptime
	jumpedAt time.Duration // uptime when the last jump was detected
	recordAt time.Time     // time of a record close to the wall clock; zero if none was seen
}

// observe records a wall clock reading together with the monotonic uptime, and detects jumps.
func (c *clockGuard) observe(now time.Time, uptime time.Duration) {
	began := now.Add(-uptime)
	if !c.began.IsZero() && began.Sub(c.began).Abs() > clockJumpThreshold {
		c.jumpedAt = uptime
	}
	c.began, c.uptime = began, uptime
}

// isSettled reports whether the clock has been stable for long enough to enforce the given retention period.
func (c *clockGuard) isSettled(period time.Duration) bool {
	return c.uptime-c.jumpedAt >= min(period, clockSettleTime)
}

// observeRecord reports whether the time of a room's newest record is close to the wall clock, and remembers it if
// so.
func (c *clockGuard) observeRecord(at time.Time) bool {
	if c.lastReading().Sub(at).Abs() > clockTolerance {
		return false
	}
	c.recordAt = at
	return true
}

// hasRecentRecord reports whether the record time that observeRecord last accepted is still within clockTolerance of
// the wall clock.
func (c *clockGuard) hasRecentRecord() bool { return c.observeRecord(c.recordAt) }

// lastReading returns the last wall clock time passed to observe.
func (c *clockGuard) lastReading() time.Time { return c.began.Add(c.uptime) }

// doubtsClock reports whether other hosts contradict the wall clock. Call it after reading the time that is to be used.
func (s *Server) doubtsClock() bool { return s.opts.DoubtsClock != nil && s.opts.DoubtsClock() }

// recordTime returns the date for new records and time limits. It ignores a backward step that other hosts contradict,
// because the next owner would expire those early.
func (s *Server) recordTime() time.Time {
	now := time.Now()
	unstepped := s.beganWall.Add(now.Sub(s.began))
	if unstepped.Sub(now) > clockJumpThreshold && s.doubtsClock() {
		return unstepped
	}
	return now
}

// expireSanctions lifts a room's expired bans and mutes, unless the clock is in doubt. The caller holds mu.
func (p *partition) expireSanctions(r *openRoom, now time.Time) {
	if r.HasSanctionsDue(now) && !p.server.doubtsClock() {
		r.ExpireSanctions(now)
	}
}

// inEffect returns a room's settings without the expired bans and mutes, unless the clock is in doubt.
func (s *Server) inEffect(stored *room.Facts) *room.Facts {
	if current := stored.WithoutExpiredSanctions(time.Now()); current != stored && !s.doubtsClock() {
		return current
	}
	return stored
}

// showsUserActivity reports whether a user has caused a record. The shard marks a reminder as pushed, and returns a
// scheduled message, in its user's name, and a wrong clock makes all of those due.
func showsUserActivity(r *roomlog.Record) bool {
	fact, _ := r.Fact()
	entry, _ := later.Parse(fact.Key, fact.Value)
	return r.User != comms.NoticeUser && entry.Stage != later.Pushed && !strings.HasPrefix(r.ID, schedule.IDPrefix)
}
