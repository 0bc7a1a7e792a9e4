package shard

import "time"

// A machine may boot with a clock that is wrong by years, which would make retention delete every message. These
// constants define when the clock is trusted.
const (
	clockSettles = time.Hour          // how long after a jump the clock is trusted again
	clockSet     = time.Minute        // a larger adjustment counts as a jump
	clockNear    = 7 * 24 * time.Hour // the clock is suspect if no record is this close to it
)

// clockGuard decides whether the wall clock is reliable enough for retention to delete messages.
type clock struct {
	began    time.Time     // process start time, according to the current wall clock
	ran      time.Duration // process uptime
	setAt    time.Duration // uptime when the last jump was detected
	talkedAt time.Time     // time of a record close to the wall clock; zero if none was seen
}

// observe records a wall clock reading together with the monotonic uptime, and detects jumps.
func (c *clock) note(shows time.Time, ran time.Duration) {
	began := shows.Add(-ran)
	if !c.began.IsZero() && began.Sub(c.began).Abs() > clockSet {
		c.setAt = ran
	}
	c.began, c.ran = began, ran
}

// isSettled reports whether the clock has been stable for long enough to enforce the given retention period.
func (c *clock) isSettled(keeps time.Duration) bool { return c.ran-c.setAt >= min(keeps, clockSettles) }

// observeRecord reports whether the time of a room's newest record is close to the wall clock, and remembers it if
// so.
func (c *clock) noteTalk(at time.Time) bool {
	if c.shows().Sub(at).Abs() > clockNear {
		return false
	}
	c.talkedAt = at
	return true
}

// hasRecentRecord reports whether the remembered record is still close to the wall clock.
func (c *clock) hasTalk() bool { return c.noteTalk(c.talkedAt) }

// lastReading returns the last wall clock time passed to observe.
func (c *clock) shows() time.Time { return c.began.Add(c.ran) }
