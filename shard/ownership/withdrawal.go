package ownership

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
)

// A shard whose heartbeats fail cannot serve its rooms. It withdraws by gossiping the Cut flag, which removes it from
// every node's partition table, and returns once its heartbeats succeed again.
//
// If storage is slow for all shards, moving rooms would only add work. A shard therefore withdraws only if another one
// reports much shorter gaps between its heartbeats. Each shard decides for itself, so all tables stay the same.

const (
	// Storage counts as unreachable after heartbeats have failed for twice their recent gap, within these limits.
	unreachableAfter, maxUnreachableAfter = 2 * time.Second, 8 * time.Second
	// storageCheckInterval is the time between checks while heartbeats fail. Failover waits for the result.
	storageCheckInterval = 250 * time.Millisecond
	// betterFactor is how many times shorter another shard's gap must be.
	betterFactor = 3
	// A shard that receives no response to maxUnanswered comparisons in a row withdraws without one.
	comparisonTimeout, maxUnanswered = 750 * time.Millisecond, 10

	// A shard that fails again within forgiveAfter returns only after a probation with unbroken heartbeats. The
	// probation doubles with each further failure, because every withdrawal and return moves the shard's rooms.
	minProbation, maxProbation, forgiveAfter = 5 * time.Second, 32 * time.Second, time.Minute
)

// withdrawal is the state of withdrawalLoop.
type withdrawal struct {
	isOut      bool
	failedAt   time.Time // when the shard last failed or was out
	probation  time.Duration
	series     int64 // Monitor.UnbrokenSince at the last check
	unanswered int   // comparisons without a response during the current failure
}

// withdrawalLoop withdraws and returns this shard until ctx ends. It is separate from Run's loop because Gossip.SetCut
// blocks while the change is gossiped.
func (k *Manager) withdrawalLoop(ctx context.Context) {
	var w withdrawal
	for wait := storageCheckInterval; ctxtime.Sleep(ctx, wait) == nil; {
		wasOut := w.isOut
		k.updateWithdrawal(ctx, &w)
		if w.isOut && !wasOut {
			k.logger.Info("giving up this shard's partitions until its heartbeats are on time")
		}
		k.gossip.SetCut(w.isOut)
		wait = storageCheckInterval
		if !w.isOut {
			wait = max(wait, unreachableAfter-k.monitor.SinceBeat()) // Storage cannot count as unreachable any sooner.
		}
	}
}

// updateWithdrawal decides whether this shard stays out of the partition table.
func (k *Manager) updateWithdrawal(ctx context.Context, w *withdrawal) {
	c := k.monitor
	var gap time.Duration
	if since := c.SinceBeat(); k.storageUnreachable() {
		gap = since
	} else if c.UnbrokenSince() != w.series { // A suspended process notices its failure only afterwards.
		gap = c.LastBreak()
	}
	w.series = c.UnbrokenSince()
	if gap < unreachableAfter {
		w.unanswered = 0
	}
	if !w.isOut {
		if gap < unreachableAfter || !k.findBetterShard(ctx, w, gap) {
			return
		}
		w.probation = nextProbation(w.probation, time.Since(w.failedAt))
	}
	unbrokenFor := time.Duration(c.Monotonic(*c.LastBeat()) - c.UnbrokenSince())
	isOnProbation := unbrokenFor < w.probation && len(k.otherServingShards()) > 0
	w.isOut, w.failedAt = k.storageUnreachable() || isOnProbation, time.Now()
}

// nextProbation returns the probation after a failure that follows the previous one by healthyFor.
func nextProbation(previous, healthyFor time.Duration) time.Duration {
	if healthyFor > forgiveAfter {
		return 0
	}
	return min(max(2*previous, minProbation), maxProbation)
}

// findBetterShard asks a random shard for its heartbeat gap, and reports whether this shard, with the given gap, should
// withdraw. The last shard withdraws without asking, which returns all others to the table; see membership.Placed.
func (k *Manager) findBetterShard(ctx context.Context, w *withdrawal, gap time.Duration) bool {
	others := k.otherServingShards()
	if len(others) == 0 {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, comparisonTimeout)
	defer cancel()
	otherGap, err := k.peers.HeartbeatGap(ctx, others[rand.IntN(len(others))].Client)
	if err != nil {
		w.unanswered++
		return w.unanswered >= maxUnanswered
	}
	w.unanswered = 0
	return otherGap <= gap/betterFactor
}

// otherServingShards returns the other shards in the partition table that have not withdrawn.
func (k *Manager) otherServingShards() []membership.Member {
	return slices.DeleteFunc(k.gossip.Table().Shards(), func(m membership.Member) bool {
		return m.Cut || m.Boot == k.monitor.Boot()
	})
}

// HeartbeatGap returns the longest recent gap between this shard's heartbeats, including one that has not ended.
func (k *Manager) HeartbeatGap() time.Duration {
	if k.monitor.LastBeat() == nil {
		return 0
	}
	return max(k.monitor.SinceBeat(), k.monitor.RecentGap())
}

// storageUnreachable reports whether heartbeats have been failing for so long that no partition can be acquired or
// released. It is false before the first heartbeat, while the shard is registering. Time during which no heartbeat
// was attempted does not count, because the process or machine was suspended.
func (k *Manager) storageUnreachable() bool {
	c := k.monitor
	tried, limit := c.TriedSince(), min(max(unreachableAfter, 2*c.RecentGap()), maxUnreachableAfter)
	return c.LastBeat() != nil && c.SinceBeat() > limit && tried != nil && c.Since(*tried) > limit/2
}

// Self returns this shard as gossip describes it, except that Cut is also set if the shard cannot reach storage and
// has not withdrawn.
func (k *Manager) Self() membership.Member {
	self := k.gossip.Self()
	self.Cut = self.Cut || k.storageUnreachable()
	return self
}
