package store

import (
	"maps"
	"slices"
	"time"
)

const (
	// stallDelay is how long a follower's lag must be unchanged before its leader counts as stalled.
	stallDelay = 30 * time.Second
	// stallMemory is how long a stalled leader is kept from leading the stream again.
	stallMemory = time.Hour
)

// StalledLeaders finds the leaders that report no progress for a follower that responds.
//
// If a follower finishes catching up under another leader, nats-server 2.15 keeps the first leader's record of its lag
// until that server restarts. Whenever that server leads the stream, the follower appears to be behind, which blocks
// erasures and moves of replicas.
//
// The zero value is ready for use. It is not safe for concurrent use.
type StalledLeaders struct {
	lagsSince    map[reportedLag]time.Time
	stalledUntil map[leadership]time.Time
}

type leadership struct{ stream, leader string }

type reportedLag struct {
	leadership
	follower string
	lag      uint64
}

// Mark sets Stalled in each of the streams, from their lags in this and earlier calls.
func (l *StalledLeaders) Mark(streams []Stream, now time.Time) {
	if l.stalledUntil == nil {
		l.stalledUntil = map[leadership]time.Time{}
	}
	maps.DeleteFunc(l.stalledUntil, func(_ leadership, until time.Time) bool { return now.After(until) })
	lagsSince := map[reportedLag]time.Time{}
	for i, s := range streams {
		for follower, lag := range s.Lags {
			reported := reportedLag{leadership{s.Name, s.Leader}, follower, lag}
			since, ok := l.lagsSince[reported]
			if !ok {
				since = now
			}
			lagsSince[reported] = since
			if now.Sub(since) >= stallDelay {
				l.stalledUntil[reported.leadership] = now.Add(stallMemory)
			}
		}
		streams[i].Stalled = slices.DeleteFunc(slices.Clone(s.Holders()), func(name string) bool {
			return l.stalledUntil[leadership{s.Name, name}].IsZero()
		})
	}
	l.lagsSince = lagsSince
}
