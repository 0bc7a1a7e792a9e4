package ownership

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

const (
	maxParallelMoves = 8
	announceDelay    = 100 * time.Millisecond // minimum time between announcing a move and pausing the partition
	// moveInterval is the time between the moves of partitions that have sessions. At this pace, a shard that owns all
	// partitions drains in 7 s, which is within Options.DrainTimeout.
	moveInterval = 25 * time.Millisecond
)

// moveLoop moves the partitions that the table assigns to other shards.
func (k *Manager) moveLoop(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-k.movesDue:
		}
		if shouldRebalance(k.Self()) {
			k.moveAll(ctx, false, nil)
		}
	}
}

// forEachParallel calls do for each item, at most concurrency at a time, and waits for all calls. It stops starting
// calls once ctx has ended.
func forEachParallel[T any](ctx context.Context, items []T, concurrency int, do func(T)) {
	running := make(chan struct{}, concurrency)
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, item := range items {
		select {
		case running <- struct{}{}:
		case <-ctx.Done():
			return
		}
		wg.Go(func() {
			defer func() { <-running }()
			do(item)
		})
	}
}

// plannedMove is an owned partition that the table assigns to another shard.
type plannedMove struct {
	partition int
	to        membership.Member
	rank      int // sort key: the partition's session count, or negative if another shard has asked for it
}

// moveAll moves every owned partition that the table assigns to another shard, maxParallelMoves at a time. It calls
// moved, which may be nil, after each move.
func (k *Manager) moveAll(ctx context.Context, draining bool, moved func()) {
	forEachParallel(ctx, k.planMoves(), maxParallelMoves, func(m plannedMove) {
		asking, cancel := context.WithTimeout(ctx, peerTimeout)
		ok, err := k.peers.Offer(asking, m.to.Client, m.partition, draining)
		cancel()
		if err != nil || !ok {
			k.logger.Debug("offer", "partition", m.partition, "to", m.to.Name, "ok", ok, "err", err)
			return
		}
		if err := k.move(ctx, m.partition, m.to, true); err != nil {
			k.logger.Debug("move", "partition", m.partition, "to", m.to.Name, "err", err)
		} else if moved != nil {
			moved()
		}
	})
}

// planMoves lists the owned partitions that the table assigns to other shards. Those that were asked for come first,
// then those with the fewest sessions.
func (k *Manager) planMoves() []plannedMove {
	var moves []plannedMove
	self, table := k.gossip.Self(), k.gossip.Table()
	for _, h := range k.Held() {
		to, ok := table.Owner(h.Partition)
		if !ok || to.Boot == self.Boot {
			continue
		}
		rank, _ := k.rooms.Load(h.Partition)
		if k.slots[h.Partition].askedFor.Load() {
			rank -= math.MaxInt32
		}
		moves = append(moves, plannedMove{h.Partition, to, rank})
	}
	slices.SortFunc(moves, func(a, b plannedMove) int { return cmp.Compare(a.rank, b.rank) })
	return moves
}

// move hands one owned partition to another shard. If announce is true, it first notifies the sessions in the
// partition's rooms.
func (k *Manager) move(ctx context.Context, partition int, to membership.Member, announce bool) error {
	s := &k.slots[partition]
	if announce {
		if sessions, _ := k.rooms.Load(partition); sessions > 0 {
			k.rooms.Announce(partition, to)
			if err := ctxtime.Sleep(ctx, announceDelay); err != nil {
				return err
			}
			if err := k.pacer.wait(ctx); err != nil {
				return err
			}
		}
	}
	if err := s.changing.Lock(ctx); err != nil {
		return err
	}
	defer s.changing.Unlock()
	h := s.held.Load()
	if h == nil {
		return roomlog.ErrFenced
	}
	start := time.Now()
	handover, err := k.rooms.Stop(ctx, partition)
	if err != nil {
		k.rooms.Resume(partition)
		return err
	}
	s.writing.Store(true) // A recheck that sees the released record must not report the partition as lost.
	defer s.writing.Store(false)
	release := roomlog.Release{NextName: to.Name, NextAddr: to.Client, Handover: handover}
	if err := k.log.Release(ctx, partition, h.Epoch, release); err != nil {
		k.HandleWriteError(err)
		k.settleFailedRelease(ctx, h)
		return err
	}
	s.held.Store(nil)
	s.askedFor.Store(false)
	// Do not close the partition's database file here. The last connection to the file takes an exclusive lock when it
	// closes, which would block the next owner from opening the file. The log closes idle files later.
	k.rooms.Released(partition, h.Epoch, Where{Name: to.Name, Addr: to.Client})
	k.logger.Info("released", "partition", partition, "epoch", h.Epoch, "to", to.Name, "took", time.Since(start))
	return nil
}

// settleFailedRelease ends the pause of a partition whose release has returned an error. The release may still have been
// stored, or another shard may have taken the partition. In doubt it resumes, because storage fences its appends.
func (k *Manager) settleFailedRelease(ctx context.Context, h *Holding) {
	record, err := k.log.Owner(ctx, h.Partition)
	isLost := err == nil && (record.Epoch != h.Epoch || record.Released)
	if !isLost {
		k.rooms.Resume(h.Partition)
		return
	}
	k.slots[h.Partition].held.Store(nil)
	k.rooms.Lost(h.Partition, h.Epoch, ownerLocation(record))
}

// movePacer spaces the moves of partitions that have sessions by moveInterval. Otherwise their new owners would all load
// rooms at once, and every user would wait for all of them.
type movePacer struct {
	mu   sync.Mutex
	next time.Time // earliest time at which the next partition may be paused
}

// wait blocks until it is the caller's turn to pause its partition for a move.
func (p *movePacer) wait(ctx context.Context) error {
	p.mu.Lock()
	now := time.Now()
	delay := max(0, p.next.Sub(now))
	p.next = now.Add(delay + moveInterval)
	p.mu.Unlock()
	return ctxtime.Sleep(ctx, delay)
}

// releaseWantedPartitions answers the requests of shards that cannot reach this one, and therefore list the partitions that
// they want in their heartbeats (see askOwnerToYield). It releases those that no client is using here.
func (k *Manager) releaseWantedPartitions(ctx context.Context) {
	self := k.gossip.Self()
	for _, e := range k.monitor.Entries() {
		if e.Boot == self.Boot {
			continue
		}
		for _, p := range e.Wants {
			if p < 0 || p >= len(k.slots) {
				continue
			}
			s := &k.slots[p]
			_, activeSessions := k.rooms.Load(p)
			isKept := k.monitor.Monotonic(k.monitor.Now()) < s.keepUntil.Load() // It must not bounce straight back.
			if !shouldReleaseWanted(k.monitor.IsBeating(e.Boot), isKept, activeSessions) {
				continue
			}
			to := membership.Member{Name: e.Name, Boot: e.Boot, Client: e.Client}
			var err error
			if s.held.Load() != nil {
				err = k.move(ctx, p, to, false)
			} else { // The owner record may still name this shard, if the response to an acquisition was lost.
				_, err = k.releaseUnserved(ctx, p, to)
			}
			if err != nil {
				k.logger.Debug("cannot hand over a partition", "partition", p, "err", err)
			}
		}
	}
}
