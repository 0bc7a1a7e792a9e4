package ownership

import (
	"cmp"
	"context"
	"errors"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/liveness"
	"positivity-exchange/shard/roomlog"
)

const (
	// lockTimeout limits how long a command waits for a partition's lock. During a storage outage, each waiting
	// command holds the lock for seconds in turn.
	lockTimeout = time.Second

	// peerTimeout is how long another shard may take to respond. A live shard needs at most one commit, and the
	// caller retries later.
	peerTimeout = 300 * time.Millisecond

	// deadPeerTimeout replaces peerTimeout for a shard that gossip considers dead.
	deadPeerTimeout = 100 * time.Millisecond

	// wantDelay is how long an unreachable owner needs to see in the heartbeat registry that this shard wants a
	// partition, and to release it.
	wantDelay = 500 * time.Millisecond

	// maxAcquireAttempts allows for a yield, and for conflicts with other shards.
	maxAcquireAttempts = 4
)

// Hold returns this shard's ownership of a partition, acquiring it on first use. The error is a *RedirectError if another
// shard serves the partition, ErrNotReady if the caller should retry, or else that of storage or ctx.
func (k *Manager) Hold(ctx context.Context, partition int) (Holding, error) {
	slot := &k.slots[partition]
	h := slot.held.Load()
	if h != nil && k.Fresh(partition, h.Epoch) { // This is the normal case, which needs no I/O.
		return *h, nil
	}
	if replacement, isWithdrawn := k.replacementShard(partition); isWithdrawn {
		if h != nil && k.recheckBriefly(ctx, partition) { // Storage may work after all, and fail only for heartbeats.
			return *h, nil
		}
		return Holding{}, &RedirectError{replacement}
	}
	// After a late heartbeat, only the owner record shows whether this shard is still the owner.
	if h != nil && k.recheck(ctx, partition) {
		return *h, nil
	}

	waiting, cancel := context.WithTimeout(ctx, lockTimeout)
	err := slot.changing.Lock(waiting)
	cancel()
	if err != nil {
		return Holding{}, cmp.Or(ctx.Err(), ErrNotReady)
	}
	defer slot.changing.Unlock()
	return k.holdLocked(ctx, partition)
}

// holdLocked is the part of Hold that may change the owner. The caller holds partitionSlot.changing.
func (k *Manager) holdLocked(ctx context.Context, partition int) (Holding, error) {
	if h := k.slots[partition].held.Load(); h != nil { // Another command may have acquired it while this one waited.
		if k.Fresh(partition, h.Epoch) || k.recheck(ctx, partition) {
			return *h, nil
		}
		return Holding{}, ErrNotReady
	}
	h, err := k.acquireByRules(ctx, partition)
	if blocked, isBlocked := errors.AsType[*roomlog.BlockedError](err); isBlocked {
		k.killLockHolder(ctx, blocked)
		return Holding{}, ErrNotReady
	}
	if _, isRedirect := errors.AsType[*RedirectError](err); !isRedirect && !errors.Is(err, ErrNotReady) {
		k.recordOutage.Observe(err, "partition", partition)
	}
	return h, err
}

// HoldIfVacant is like Hold, for background work: it neither asks a live owner to yield, nor kills a process that
// blocks storage. It returns ErrNotReady if the partition is not free for this shard to acquire.
func (k *Manager) HoldIfVacant(ctx context.Context, partition int) (Holding, error) {
	s := &k.slots[partition]
	if err := s.changing.Lock(ctx); err != nil {
		return Holding{}, err
	}
	defer s.changing.Unlock()
	if h := s.held.Load(); h != nil {
		return *h, nil
	}
	v, err := k.gatherDecisionInputs(ctx, partition)
	if err != nil {
		return Holding{}, err
	}
	if action, _ := decide(v); action != acquire {
		return Holding{}, ErrNotReady
	}
	return k.acquire(ctx, partition, v)
}

// replacementShard returns the shard that should serve a partition because this one has withdrawn from the table, which
// it does while it cannot reach storage (withdrawal.go). Clients are redirected there instead of waiting for storage.
func (k *Manager) replacementShard(partition int) (where Where, ok bool) {
	self := k.gossip.Self()
	if canReachStorage := !self.Cut; canReachStorage {
		return Where{}, false
	}
	to, ok := k.gossip.Table().Owner(partition)
	return Where{Name: to.Name, Addr: to.Client}, ok && to.Boot != self.Boot
}

// acquireByRules repeatedly calls decide (acquire_decision.go) for a partition that this shard does not own, and carries
// out the verdict, until the partition is acquired or an error occurs. The caller holds partitionSlot.changing.
func (k *Manager) acquireByRules(ctx context.Context, partition int) (Holding, error) {
	for range maxAcquireAttempts {
		v, err := k.gatherDecisionInputs(ctx, partition)
		if err != nil {
			return Holding{}, err
		}
		action, where := decide(v)
		switch action {
		case redirect:
			return Holding{}, &RedirectError{where}
		case releaseUnserved:
			release := roomlog.Release{NextName: where.Name, NextAddr: where.Addr}
			if err := k.log.Release(ctx, partition, v.record.Epoch, release); err != nil {
				return Holding{}, err
			}
			return Holding{}, &RedirectError{where}
		case ask:
			if err := k.askOwnerToYield(ctx, partition, v.record, where); err != nil {
				return Holding{}, err
			}
		case acquire:
			h, err := k.acquire(ctx, partition, v)
			if errors.Is(err, roomlog.ErrConflict) {
				continue
			}
			return h, err
		default:
			return Holding{}, ErrNotReady
		}
	}
	return Holding{}, ErrNotReady
}

// gatherDecisionInputs collects the inputs of decide for a partition.
func (k *Manager) gatherDecisionInputs(ctx context.Context, partition int) (decisionInputs, error) {
	record, err := k.log.Owner(ctx, partition)
	if err != nil {
		return decisionInputs{}, err
	}
	v := decisionInputs{self: k.gossip.Self(), record: record}
	v.tableOwner, _ = k.gossip.Table().Owner(partition)
	if record.Epoch != 0 && !record.Released && record.Boot != v.self.Boot {
		v.gone, v.stalled = k.monitor.Status(record.Boot)
	}
	v.releaserDead = record.Released && record.Boot != v.self.Boot && !k.gossip.Alive(record.Boot)
	if record.Released && record.NextName != "" {
		for _, m := range k.gossip.Members() {
			if m.Name == record.NextName && m.State == membership.StateActive && k.gossip.Alive(m.Boot) {
				v.promisedTo = m
			}
		}
	}
	return v, nil
}

// askOwnerToYield asks the current owner to release a partition, and returns nil if it did.
//
// If the owner is unreachable, the client's retries cause a series of calls:
//
//  1. The first failure adds the partition to this shard's heartbeats, where the owner can read the request.
//  2. For wantDelay, the owner gets time to release it, and calls return ErrNotReady.
//  3. If asking then fails again, and the owner is still alive, the client is sent to the owner.
func (k *Manager) askOwnerToYield(ctx context.Context, partition int, holder roomlog.Owner, where Where) error {
	wants := k.monitor.Wants() // the partitions that the heartbeats request, because asking for them has failed
	sinceFirstFailure, hasFailedBefore := wants.Age(partition)
	if hasFailedBefore && sinceFirstFailure < wantDelay {
		return ErrNotReady
	}
	// Wait only briefly: the owner may be frozen, and other commands are waiting for this partition's lock.
	timeout := peerTimeout
	if !k.gossip.Alive(holder.Boot) {
		timeout = deadPeerTimeout
	}
	asking, cancel := context.WithTimeout(ctx, timeout)
	answer, err := k.peers.Yield(asking, holder.Addr, partition)
	cancel()
	if err != nil {
		wants.Add(partition)
		k.logger.Debug("yield", "partition", partition, "owner", where.Name, "err", err)
		if hasFailedBefore && k.monitor.IsBeatingNow(holder.Boot) {
			// The owner is alive and unreachable from here, but the client may be able to reach it. If no client can,
			// the owner sees no activity in the partition and releases it.
			return &RedirectError{where}
		}
		return ErrNotReady
	}
	switch answer {
	case comms.YieldReleased:
		return nil
	case comms.YieldNotHeld:
		return ErrNotReady
	}
	return &RedirectError{where} // The owner has refused, or will announce the move first. It serves the client until then.
}

// acquire takes a partition by compare-and-swap on the owner record in v. If that succeeds but takes too long,
// the shard holds the partition, and acquire still returns ErrNotReady. The caller holds partitionSlot.changing.
func (k *Manager) acquire(ctx context.Context, partition int, v decisionInputs) (Holding, error) {
	start := k.monitor.Now()
	epoch := roomlog.NewEpoch(v.record.Epoch, time.Unix(0, start.Wall))
	to := roomlog.Owner{Epoch: epoch, Name: v.self.Name, Boot: v.self.Boot, Addr: v.self.Client}
	s := &k.slots[partition]
	s.writing.Store(true) // A recheck that sees the new epoch must not report the partition as lost.
	defer s.writing.Store(false)
	own, err := k.log.Acquire(ctx, partition, v.record, to)
	if err != nil {
		return Holding{}, err // If the write's outcome is unknown, the next Hold learns it from the owner record.
	}
	h := &Holding{Partition: partition, Epoch: own.Epoch, From: v.record.Name}
	h.Crashed = v.record.Epoch != 0 && !v.record.Released
	if v.record.Released {
		h.Handover = NewHandover(v.record.Handover)
	}
	s.askedFor.Store(false)
	s.confirmedAt.Store(k.monitor.Monotonic(start))
	wasRequestedInRegistry := k.monitor.Wants().Remove(partition)
	if shouldKeepAfterAcquire(v, wasRequestedInRegistry) {
		// For a while, ignore requests for it in other shards' heartbeats, so that it does not move straight back.
		s.keepUntil.Store(k.monitor.Monotonic(k.monitor.Now()) + int64(settleTime))
	}
	s.held.Store(h)
	k.logger.Info("acquired", "partition", partition, "epoch", h.Epoch, "crashed", h.Crashed)
	if k.monitor.Since(start) >= liveness.FreshnessWindow {
		// The write took so long that this process may have been frozen and replaced by another shard. The next use of
		// the partition rereads its owner record.
		return Holding{}, ErrNotReady
	}
	return *h, nil
}

// Reacquire acquires an owned partition again under a new epoch. After an append with an unknown outcome, this fences
// off any delayed write from the old epoch.
func (k *Manager) Reacquire(ctx context.Context, partition int, epoch uint64) (Holding, error) {
	s := &k.slots[partition]
	if err := s.changing.Lock(ctx); err != nil {
		return Holding{}, err
	}
	defer s.changing.Unlock()
	v, err := k.gatherDecisionInputs(ctx, partition)
	if err != nil {
		return Holding{}, err
	}
	if v.record.Epoch != epoch || v.record.Boot != v.self.Boot || v.record.Released {
		return Holding{}, roomlog.ErrFenced
	}
	h, err := k.acquire(ctx, partition, v)
	k.HandleWriteError(err)
	current := s.held.Load()
	hasNewEpoch := current != nil && current.Epoch > epoch
	if hasNewEpoch && errors.Is(err, ErrNotReady) {
		// The partition was acquired, but so slowly that another shard may have replaced this one since. Return the new
		// epoch anyway. That is safe because the caller responds to clients only with what it then reads from the log.
		h, err = *current, nil
	}
	h.Crashed = false // The record was not released, but it was this shard's own.
	return h, err
}
