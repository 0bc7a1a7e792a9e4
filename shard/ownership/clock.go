package ownership

import "time"

// clock measures elapsed time, including time during which the process or machine was suspended. The monotonic clock
// never goes backwards, but it stops during a suspend, when another shard may replace this one. The wall clock keeps
// running, but administrators and NTP can set it.
type clock struct {
	origin time.Time             // origin of the monotonic time
	wall   func(time.Time) int64 // returns a time's wall clock reading in Unix nanoseconds; tests override it
}

// moment is an instant according to both clocks.
type moment struct {
	at   time.Time // with its monotonic reading
	wall int64     // Unix nanoseconds
}

func (c *clock) now() moment {
	t := time.Now()
	return moment{t, c.wall(t)}
}

// monotonic returns m in nanoseconds since the clock was created. Only these values can be compared to order two
// moments.
func (c *clock) monotonic(m moment) int64 { return int64(m.at.Sub(c.origin)) }

// since returns the time elapsed since m, by whichever clock reports more. A suspend therefore counts, and setting
// the wall clock back has no effect. Setting it forward looks like a suspend, which costs one read of the owner
// records.
func (c *clock) since(m moment) time.Duration {
	now := c.now()
	return max(now.at.Sub(m.at), time.Duration(now.wall-m.wall))
}
