package ownership

import (
	"context"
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
	forEachParallel(ctx, k.dueRechecks(), concurrency, func(h Holding) { k.recheck(ctx, h.Partition) })
}

// dueRechecks returns the partitions whose owner records are read in this round.
//
// While Manager.Fresh is true, no other shard takes a partition. One such record is still read in each round, to notice
// if records are unreadable or were restored from a backup. Partitions without open rooms are left out, so that the log
// can close their files and connections. No read is skipped while access to owner records is failing, because only a
// successful read ends that outage.
func (k *Manager) dueRechecks() (due []Holding) {
	var routine []Holding
	oldest := k.monitor.Monotonic(k.monitor.Now()) - int64(recheckSkipTime)
	for _, h := range k.Held() {
		switch confirmedAt := k.slots[h.Partition].confirmedAt.Load(); {
		case !k.Fresh(h.Partition, h.Epoch) || k.recordOutage.Active():
			due = append(due, h)
		case confirmedAt <= oldest && k.rooms.AnyOpen(h.Partition):
			routine, oldest = []Holding{h}, confirmedAt
		}
	}
	return append(due, routine...)
}

// ownerRead is the result of reading an owner record.
type ownerRead struct {
	record roomlog.Owner
	start  liveness.Moment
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
	maxAge := k.maxConfirmationAge()
	read, err := s.rereads.Do(ctx, func() (read ownerRead, err error) {
		read.start = k.monitor.Now()
		read.record, err = k.log.Owner(ctx, partition)
		read.record.Handover = nil // It may be large, and the result is kept until the next read.
		return read, err
	})
	record, start := read.record, read.start
	if err != nil {
		k.recordOutage.Observe(err, "partition", partition)
		return false
	}
	k.recordOutage.Observe(nil)
	if record.Epoch == h.Epoch && !record.Released {
		s.confirmedAt.Store(k.monitor.Monotonic(start))
		return k.monitor.Since(start) < maxAge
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

// maxConfirmationAge returns how long a read of an owner record may take and still let a waiting command proceed. The
// read begins after the command has arrived, so the response is correct at any speed. After an unusually slow read,
// however, this process may have been frozen and replaced, and the client is better off with a redirect.
func (k *Manager) maxConfirmationAge() time.Duration {
	if gap := k.monitor.RecentGap(); gap > liveness.FreshnessWindow {
		return 3 * gap // The read may need three requests.
	}
	return liveness.FreshnessWindow
}

// recheckBriefly is recheck for a shard whose heartbeats fail, and gives up after peerTimeout. The read is worth trying: if
// storage keeps the heartbeat registry in a separate stream, owner records may still be readable.
func (k *Manager) recheckBriefly(ctx context.Context, partition int) bool {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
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
