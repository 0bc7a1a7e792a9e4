package ownership

import (
	"context"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/internal/ctxsync"
	"positivity-exchange/shard/roomlog"
)

// Yield handles another shard's request for a partition. The result is one of comms.Yield*.
func (k *Manager) Yield(ctx context.Context, partition int, name, boot string) string {
	if partition < 0 || partition >= len(k.slots) {
		return comms.YieldNotHeld
	}
	s := &k.slots[partition]
	self := k.gossip.Self()
	if s.held.Load() == nil {
		if released, err := k.releaseUnserved(ctx, partition, membership.Member{Name: name}); err == nil && released {
			return comms.YieldReleased
		}
		return comms.YieldNotHeld
	}
	owner, _ := k.gossip.Table().Owner(partition)
	sessions, _ := k.rooms.Load(partition)
	answer := decideYield(owner.Boot == self.Boot, sessions)
	if answer == yieldNever {
		return comms.YieldNo
	}
	s.askedFor.Store(true)
	if answer == yieldNow {
		for _, m := range k.gossip.Members() {
			if m.Boot == boot && k.move(ctx, partition, m, false) == nil {
				return comms.YieldReleased
			}
		}
		if s.held.Load() == nil {
			return comms.YieldReleased // A concurrent move released it, or another shard took it.
		}
	}
	ctxsync.Signal(k.movesDue)
	return comms.YieldQueued
}

// releaseUnserved releases a partition to another shard if the owner record names this shard but this shard does not
// serve it. That happens when the response to an acquire is lost.
func (k *Manager) releaseUnserved(ctx context.Context, partition int, to membership.Member) (released bool, err error) {
	s := &k.slots[partition]
	if err := s.changing.Lock(ctx); err != nil {
		return false, err
	}
	defer s.changing.Unlock()
	record, err := k.log.Owner(ctx, partition)
	if err != nil || record.Boot != k.gossip.Self().Boot || record.Released || s.held.Load() != nil {
		return false, err
	}
	err = k.log.Release(ctx, partition, record.Epoch, roomlog.Release{NextName: to.Name, NextAddr: to.Client})
	k.HandleWriteError(err)
	return err == nil, err
}

// Offered reports whether this shard would accept a partition that another shard offers.
func (k *Manager) Offered(partition int, draining bool) bool {
	self := k.Self()
	owner, ok := k.gossip.Table().Owner(partition)
	if !acceptsOffer(self, draining, ok && owner.Boot == self.Boot) {
		return false
	}
	// Read the owner record only to warm up storage. The read opens the partition's SQLite file, or checks the leader
	// of its NATS stream, before users arrive and have to wait for that.
	k.background.start(func(ctx context.Context) { k.log.Owner(ctx, partition) }) //nolint:errcheck // the record is read again later
	return true
}
