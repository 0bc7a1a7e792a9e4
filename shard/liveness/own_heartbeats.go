package liveness

import (
	"math"
	"sync/atomic"
	"time"

	"positivity-exchange/shard/internal/ctxsync"
	"positivity-exchange/shard/internal/latency"
)

// A process must know how regular its own heartbeats are: after a long gap, another shard may have replaced it. A gap
// lasts from the start of one successful heartbeat to the end of the next, so it is normally HeartbeatInterval plus the
// time of one write.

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

	gaps    latency.Peak // see RecentGap
	lastGap atomic.Int64
}

// recordBeat notes that the heartbeat which began at start has succeeded.
func (c *Monitor) recordBeat(start Moment) {
	gap, isFirst := c.SinceBeat(), c.LastBeat() == nil
	if isFirst {
		gap = 0
	}
	c.own.gaps.Observe(gap)
	c.own.lastGap.Store(int64(gap))
	if isFirst || gap > FreshnessWindow {
		c.own.lastBreak.Store(int64(gap))
		c.own.unbrokenSince.Store(c.Monotonic(start))
	}
	c.own.lastBeat.Store(&start)
	c.own.triedSince.Store(nil)
}

// RecentGap returns the longest gap that has ended recently, reduced according to its age.
func (c *Monitor) RecentGap() time.Duration { return c.own.gaps.Get() }

// Lateness returns by how much the last or the current gap exceeds HeartbeatInterval.
func (c *Monitor) Lateness() time.Duration {
	if c.LastBeat() == nil {
		return 0
	}
	return max(c.SinceBeat(), time.Duration(c.own.lastGap.Load()), HeartbeatInterval) - HeartbeatInterval
}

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
