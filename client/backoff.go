package client

import (
	"math/rand/v2"
	"time"
)

const (
	busyInterval     = 50 * time.Millisecond // interval between loop steps while the session is waiting for something
	idleInterval     = time.Second           // interval between loop steps while it is idle
	fullScanInterval = 5 * time.Second       // interval between steps that visit every room, including settled ones
	minBackoff       = 50 * time.Millisecond // delay after the first failure, and the minimum before any retry
	maxBackoff       = 2 * time.Second       // maximum delay between retries
)

// backoff returns the delay after the given number of failures. It doubles with every second failure, so that it adds at
// most about half to the duration of a short outage. It has jitter, so that the clients of a failed server do not all
// reconnect at once.
func backoff(failures int) time.Duration {
	d := min(minBackoff<<min(failures/2, 10), maxBackoff)
	return d/2 + rand.N(d/2+1)
}

// milliseconds converts a protocol field in milliseconds to a Duration.
func milliseconds(n int64) time.Duration { return time.Duration(n) * time.Millisecond }
