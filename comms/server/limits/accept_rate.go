package limits

import (
	"time"

	"positivity-exchange/comms/server/clocks"
	"positivity-exchange/comms/server/ratelimit"
	"positivity-exchange/resources/contain"
)

// acceptRate limits how fast a process accepts connections; the rest wait in the listen backlog. Otherwise a burst of
// thousands would stall existing connections for much of a second.
var acceptRate = ratelimit.Limit{Burst: 20, Every: time.Second / 4000}

// acceptLimiter applies acceptRate across all listeners of a process.
type acceptLimiter struct {
	mu       contain.Mutex
	accepted ratelimit.Bucket
}

// wait blocks until the next connection may be accepted.
func (t *acceptLimiter) wait() {
	for {
		now := clocks.Monotonic(time.Now())
		t.mu.Lock()
		taken, wait := t.accepted.Take(&acceptRate, now), t.accepted.Wait(&acceptRate, now)
		t.mu.Unlock()
		if taken {
			return
		}
		time.Sleep(wait)
	}
}
