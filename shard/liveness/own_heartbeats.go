package liveness

import (
	"math"
	"slices"
	"sync/atomic"
	"time"

	"positivity-exchange/shard/internal/ctxsync"
	"positivity-exchange/shard/internal/latency"
)

// A process must know how regular its own heartbeats are: after a long gap, another shard may have replaced it. A gap
// lasts from the start of one successful heartbeat to the end of the next, so it is normally HeartbeatInterval plus the
// time of one write.

const (
	// normalLateness is the most by which the heartbeats of a process that has enough CPU time are late.
	normalLateness = 100 * time.Millisecond
	// rememberedDelays is how many heartbeats Lateness considers. Even on an overloaded host, many are on time.
	rememberedDelays = 16
)

// selfEntry is the state of this process's entry in the heartbeat registry.
type selfEntry struct {
	writing      ctxsync.Mutex // held while a heartbeat or Deregister writes the entry
	deregistered atomic.Bool   // Deregister was called, so no heartbeat may follow

	lastBeat   atomic.Pointer[Moment] // start of the last successful heartbeat; nil if none
	triedSince atomic.Pointer[Moment] // start of the first heartbeat tried after lastBeat; nil if none

	// unbrokenSince is the monotonic start time of the current unbroken series of heartbeats, in which no gap was
	// long enough for another shard to replace this one. It is stored before lastBeat.
	unbrokenSince atomic.Int64
	lastBreak     atomic.Int64 // the gap before that series; 0 for the first

	gaps latency.Peak // see RecentGap

	// These are the inputs of Lateness, in nanoseconds.
	dueAt         atomic.Int64 // the monotonic time at which the next heartbeat is due
	delays        []int64      // of the last heartbeats, oldest first; guarded by writing
	repeatedDelay atomic.Int64 // the second longest of delays
}

// recordBeat notes that the heartbeat which began at start has succeeded.
func (c *Monitor) recordBeat(start Moment) {
	gap, isFirst := c.SinceBeat(), c.LastBeat() == nil
	if isFirst {
		gap = 0
	}
	c.own.gaps.Observe(gap)
	c.recordDelay(start)
	if isFirst || gap > FreshnessWindow {
		c.own.lastBreak.Store(int64(gap))
		c.own.unbrokenSince.Store(c.Monotonic(start))
	}
	c.own.lastBeat.Store(&start)
	c.own.triedSince.Store(nil)
}

// recordDelay updates the inputs of Lateness after the heartbeat that began at start.
func (c *Monitor) recordDelay(start Moment) {
	own, now := &c.own, c.Monotonic(c.Now())
	own.delays = append(own.delays, now-own.dueAt.Load())
	if len(own.delays) > rememberedDelays {
		own.delays = slices.Delete(own.delays, 0, 1)
	}
	if sorted := slices.Sorted(slices.Values(own.delays)); len(sorted) > 1 {
		own.repeatedDelay.Store(sorted[len(sorted)-2])
	}
	own.dueAt.Store(max(c.Monotonic(start)+int64(HeartbeatInterval), now))
}

// recordFailure updates the inputs of Lateness after the heartbeat that began at start has failed. If storage has rejected
// it at once, as a full disk does, the wait for the next heartbeat says nothing about CPU time, and is no delay.
func (c *Monitor) recordFailure(start Moment) {
	if c.Since(start) < normalLateness {
		wasDueAt := min(c.own.dueAt.Load(), c.Monotonic(start))
		c.own.dueAt.Store(wasDueAt + int64(HeartbeatInterval))
	}
}

// RecentGap returns the longest gap that has ended recently, reduced according to its age.
func (c *Monitor) RecentGap() time.Duration { return c.own.gaps.Get() }

// Lateness is the process's measure of how short of CPU time it is. It returns how long after they were due its recent
// heartbeats have ended, or for how long the next one has been unable to begin if that is longer.
//
// Neither the longest delay nor a heartbeat in progress counts. Storage causes one such delay whenever it elects a leader,
// and the process must then be quick to notice which node has failed.
func (c *Monitor) Lateness() time.Duration {
	began := c.Now()
	if tried := c.TriedSince(); tried != nil {
		began = *tried
	}
	overdue := c.Monotonic(began) - c.own.dueAt.Load()
	return time.Duration(max(c.own.repeatedDelay.Load(), overdue, 0))
}

// isLate reports whether the process is short of CPU time. It then makes no additional reads of the registry, which would
// only make it later still.
func (c *Monitor) isLate() bool { return c.Lateness() > normalLateness }

// LastBreak returns the length of the gap that ended at UnbrokenSince.
func (c *Monitor) LastBreak() time.Duration { return time.Duration(c.own.lastBreak.Load()) }

// SinceBeat returns how long ago the last successful heartbeat began, or the maximum duration if there was none.
func (c *Monitor) SinceBeat() time.Duration {
	if last := c.own.lastBeat.Load(); last != nil {
		return c.Since(*last)
	}
	return math.MaxInt64
}

// LastBeat returns the start of the last successful heartbeat, or nil if there was none. The caller must not change it.
func (c *Monitor) LastBeat() *Moment { return c.own.lastBeat.Load() }

// TriedSince returns the start of the first heartbeat attempted after LastBeat, or nil if there was none. The caller
// must not change it.
func (c *Monitor) TriedSince() *Moment { return c.own.triedSince.Load() }

// UnbrokenSince returns the Monotonic start time of the current series of heartbeats in which no gap was long enough
// for another shard to replace this one.
func (c *Monitor) UnbrokenSince() int64 { return c.own.unbrokenSince.Load() }
