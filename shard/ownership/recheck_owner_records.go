package ownership

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/shard/liveness"
	"positivity-exchange/shard/roomlog"
)

// maxParallelRechecks is how many owner records are read concurrently after this process was suspended.
const maxParallelRechecks = 8

// recheckAll rereads the owner records that are due, one at a time. After a suspend, parallel makes it read several at
// once, so that users of rooms that were taken over are redirected quickly.
func (k *Manager) recheckAll(ctx context.Context, parallel bool) {
	concurrency := 1
	if parallel {
		concurrency = maxParallelRechecks
	}
	due := slices.DeleteFunc(k.Held(), k.canSkipRecheck)
	forEachParallel(ctx, due, concurrency, func(h Holding) { k.recheck(ctx, h.Partition) })
}

// canSkipRecheck reports whether rereading a partition's owner record can wait. While the ownership is fresh, no
// other shard takes the partition. If a room is open, an unreadable record or one restored from a backup should still
// be noticed soon. Otherwise, skipping lets the log close the partition's resources. Nothing is skipped during an
// outage, because a successful read is what ends it.
func (k *Manager) canSkipRecheck(h Holding) bool {
	if !k.Fresh(h.Partition, h.Epoch) || k.recordOutage.Active() {
		return false
	}
	readAgo := time.Duration(k.monitor.Monotonic(k.monitor.Now()) - k.slots[h.Partition].confirmedAt.Load())
	return readAgo < recheckSkipTime || !k.rooms.AnyOpen(h.Partition)
}

// Recheck rereads a partition's owner record immediately. Call it when a client has seen a later sequence than this
// shard, which suggests that another shard has taken over.
func (k *Manager) Recheck(partition int) { k.recheck(k.background.ctx, partition) }

// recheck rereads the owner record of an owned partition, and reports whether this shard still owns it. If the record
// names another owner, it calls Rooms.Lost.
func (k *Manager) recheck(ctx context.Context, partition int) bool {
	s := &k.slots[partition]
	h := s.held.Load()
	if h == nil {
		return false
	}
	start := k.monitor.Now()
	record, err := k.log.Owner(ctx, partition)
	if err != nil {
		k.recordOutage.Observe(err, "partition", partition)
		return false
	}
	k.recordOutage.Observe(nil)
	if record.Epoch == h.Epoch && !record.Released {
		s.confirmedAt.Store(k.monitor.Monotonic(start))
		return k.monitor.Since(start) < liveness.FreshnessWindow // Otherwise this process may have been frozen and replaced after the read.
	}
	if record.Boot == k.monitor.Boot() && s.writing.Load() {
		return false // The record shows this shard's own change in progress.
	}
	if s.held.CompareAndSwap(h, nil) {
		k.logger.Warn("deposed", "partition", partition, "epoch", h.Epoch, "owner", record.Name)
		k.rooms.Lost(partition, h.Epoch, ownerLocation(record))
		k.log.CloseIdle(partition)
	}
	return false
}

// recheckBriefly is recheck with a timeout of peerTimeout if this shard is marked as cut off from storage. The record
// may still be readable then: where the registry is a separate stream, heartbeats can fail on their own.
func (k *Manager) recheckBriefly(ctx context.Context, partition int, storageUnreachable bool) bool {
	if storageUnreachable {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, peerTimeout)
		defer cancel()
	}
	return k.recheck(ctx, partition)
}

// ownerLocation returns the shard that serves a partition according to its owner record.
func ownerLocation(o roomlog.Owner) Where {
	if o.Released {
		return Where{Name: o.NextName, Addr: o.NextAddr}
	}
	return Where{Name: o.Name, Addr: o.Addr, Epoch: o.Epoch}
}

// Fenced handles an append under epoch that storage has fenced off. It calls Rooms.Lost even if this shard owns the
// partition under another epoch. Otherwise the server would keep using the old epoch, and all its appends would be
// fenced.
func (k *Manager) Fenced(partition int, epoch uint64) {
	k.background.start(func(ctx context.Context) {
		k.recheck(ctx, partition)
		if h := k.slots[partition].held.Load(); h != nil && h.Epoch != epoch {
			self := k.gossip.Self()
			k.rooms.Lost(partition, epoch, Where{Name: self.Name, Addr: self.Client, Epoch: h.Epoch})
		}
	})
}
