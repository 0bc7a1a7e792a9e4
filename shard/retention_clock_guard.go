package shard

import "time"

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
