package liveness

import (
	"sync"
	"time"

	"positivity-exchange/shard/roomlog"
)

// maxReadGap is the longest time between two reads for which a changed counter shows that the process is still beating.
const maxReadGap = 2 * FreshnessWindow

// observedHeartbeats is this process's view of the heartbeat registry: the latest entries, and when each entry's heartbeat
// changed.
type observedHeartbeats struct {
	mu     sync.Mutex
	byBoot map[string]heartbeatState // by the boot ID of the entry's process

	entries   []roomlog.Entry // result of the latest read; immutable, so callers can share it
	entriesAt time.Time       // when the latest read of the registry began
}

// heartbeatState records when this process saw one entry's heartbeat change. A read can take long, because the
// process may freeze during it. Silence is therefore measured from the end of the read that showed a change to the
// start of the latest read.
type heartbeatState struct {
	beat       uint64    // the heartbeat counter
	changedAt  time.Time // end of the first registry read that showed the current counter value
	latestRead time.Time // start of the last registry read that showed the current counter value
	hasChanged bool      // an earlier read showed another counter value, so the process was alive in between
	isNew      bool      // an earlier read lacked the entry, so the process started in between

	changeIsRecent bool // hasChanged, and the two reads were at most maxReadGap apart
}

// isLive reports whether the process has written to the registry since this one began reading it.
func (s heartbeatState) isLive() bool { return s.hasChanged || s.isNew }

// record stores the result of a registry read that began at start.
func (s *observedHeartbeats) record(entries []roomlog.Entry, start time.Time) {
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range entries {
		s.observe(e, start, now)
	}
	if !start.Before(s.entriesAt) {
		s.entries, s.entriesAt = entries, start
	}
}

// recordOne stores the result of reading a single entry.
func (s *observedHeartbeats) recordOne(e roomlog.Entry, start time.Time) {
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.observe(e, start, now)
}

// observe updates an entry's state after a read that lasted from start to end. The caller holds s.mu.
func (s *observedHeartbeats) observe(e roomlog.Entry, start, end time.Time) {
	seen, ok := s.byBoot[e.Boot]
	if start.Before(seen.latestRead) {
		return // A newer read has already finished.
	}
	if !ok || seen.beat != e.Beat {
		seen = heartbeatState{
			beat: e.Beat, changedAt: end, hasChanged: ok, isNew: !ok && !s.entriesAt.IsZero(),
			changeIsRecent: ok && start.Sub(seen.latestRead) <= maxReadGap,
		}
	}
	seen.latestRead = start
	s.byBoot[e.Boot] = seen
}

// stateOf returns the observed state of a process's entry.
func (s *observedHeartbeats) stateOf(boot string) (seen heartbeatState, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	seen, ok = s.byBoot[boot]
	return seen, ok
}

// newest returns the entries of the newest read. The caller must not change them.
func (s *observedHeartbeats) newest() []roomlog.Entry {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.entries
}

// readSince reports whether a registry read that began after t has finished.
func (s *observedHeartbeats) readSince(t time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.entriesAt.After(t)
}
