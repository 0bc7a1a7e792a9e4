package liveness

import "time"

// suspendAwareClock measures elapsed time, including time during which the process or machine was suspended. The
// monotonic clock never goes backwards, but it stops during a suspend, when another shard may replace this one. The
// wall clock keeps running, but administrators and NTP can set it.
type suspendAwareClock struct {
	origin time.Time             // origin of the monotonic time
	wall   func(time.Time) int64 // returns a time's wall clock reading in Unix nanoseconds
}

// Moment is an instant as read from both the monotonic clock and the wall clock.
type Moment struct {
	At   time.Time // the time, including its monotonic clock reading
	Wall int64     // the wall clock time, in Unix nanoseconds
}

// Now returns the current moment.
func (c *suspendAwareClock) Now() Moment {
	t := time.Now()
	return Moment{t, c.wall(t)}
}

// Monotonic returns m in nanoseconds since the clock was created. Only these values can be compared to order two
// moments.
func (c *suspendAwareClock) Monotonic(m Moment) int64 { return int64(m.At.Sub(c.origin)) }

// Since returns the time elapsed since m, by whichever clock reports more. A suspend therefore counts, and setting
// the wall clock back has no effect. Setting it forward looks like a suspend, which costs one read of the owner
// records.
func (c *suspendAwareClock) Since(m Moment) time.Duration {
	now := c.Now()
	return max(now.At.Sub(m.At), time.Duration(now.Wall-m.Wall))
}
