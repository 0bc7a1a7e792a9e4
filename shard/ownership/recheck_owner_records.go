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

// canSkipRecheck reports whether rereading a partition's owner record can wait. While Manager.Fresh is true, no other
// shard takes the partition. If the partition has an open room, its record is still read now and then, to notice soon
// if the record is unreadable or was restored from a backup. If it has none, skipping the read lets the log close the
// partition's files and connections. No read is skipped while access to owner records is failing, because only a
// successful read ends that outage.
func (k *Manager) canSkipRecheck(h Holding) bool {
	if !k.Fresh(h.Partition, h.Epoch) || k.recordOutage.Active() {
		return false
	}
	readAgo := time.Duration(k.monitor.Monotonic(k.monitor.Now()) - k.slots[h.Partition].confirmedAt.Load())
	return readAgo < recheckSkipTime || !k.rooms.AnyOpen(h.Partition)
}

// Recheck rereads a partition's owner record immediately. Call it when there are signs that another shard has taken
// over. If one has, Rooms.Lost is called before Recheck returns.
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
		// A slow read confirms nothing: this process may have been frozen after it, and replaced by another shard.
		return k.monitor.Since(start) < liveness.FreshnessWindow
	}
	if record.Boot == k.monitor.Boot() && s.writing.Load() {
		// The record differs only because this shard is writing it, so the partition is not lost.
		return false
	}
	if s.held.CompareAndSwap(h, nil) {
		k.logger.Warn("deposed", "partition", partition, "epoch", h.Epoch, "owner", record.Name)
		k.rooms.Lost(partition, h.Epoch, ownerLocation(record))
		k.log.CloseIdle(partition)
	}
	return false
}

// recheckBriefly is like recheck, but limits the read to peerTimeout if storageUnreachable is true. The read is still
// worth trying then: if storage keeps the heartbeat registry in a separate stream, heartbeats can fail while owner
// records are readable.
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

// Fenced is called when storage has rejected an append because its epoch is outdated. It calls Rooms.Lost even if this
// shard owns the partition under another epoch. Otherwise the server would keep using the old epoch, and storage would
// reject all its appends.
func (k *Manager) Fenced(partition int, epoch uint64) {
	k.background.start(func(ctx context.Context) {
		k.recheck(ctx, partition)
		if h := k.slots[partition].held.Load(); h != nil && h.Epoch != epoch {
			self := k.gossip.Self()
			k.rooms.Lost(partition, epoch, Where{Name: self.Name, Addr: self.Client, Epoch: h.Epoch})
		}
	})
}
