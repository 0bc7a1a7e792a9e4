package scheduler

import "context"

// A shard sees the entries that it stores itself. But while it is frozen or cut off, another shard may own one of its
// partitions and store entries there. A shard acquires a partition only on first use, so it may never open that partition
// again. This file notices such owners, and has their entries read.

// surroundings holds the values whose changes can make the remembered due times wrong.
type surroundings struct {
	unbrokenSince  int64  // changes after a gap in the heartbeats, during which this shard may have been replaced
	table          uint64 // changes when a shard joins or leaves, perhaps without handing over its partitions
	hasPushTargets bool   // without any, reads ignore the reminders
}

// noticeChanges compares the surroundings with those of the previous round.
func (s *Scheduler) noticeChanges() {
	before := s.seen
	s.seen = surroundings{
		unbrokenSince:  s.opts.Monitor.UnbrokenSince(),
		table:          s.opts.Gossip.Table().Version(),
		hasPushTargets: s.opts.Accounts.HasPushTargets(),
	}
	if s.seen == before {
		return
	}
	for id := range s.partitions {
		s.WatchOwner(id)
		if s.seen.hasPushTargets && !before.hasPushTargets {
			s.Reread(id)
		}
	}
}

// WatchOwner tells the Scheduler that another shard may own a partition, or may have owned it. It does not block.
func (s *Scheduler) WatchOwner(partition int) { s.partitions[partition].isWatched.Store(true) }

// checkOwner requests a read if the partition has had another owner. While that owner may still store entries, it
// handles them itself, and the check is repeated.
func (s *Scheduler) checkOwner(ctx context.Context, id int) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	p, monitor := &s.partitions[id], s.opts.Monitor
	owner, err := s.opts.Log.Owner(ctx, id)
	if err != nil {
		s.WatchOwner(id)
		return
	}
	if owner.Epoch == p.epoch {
		return
	}
	namesAnother := !owner.Released && owner.Boot != monitor.Boot()
	if namesAnother && !monitor.Gone(owner.Boot) {
		s.WatchOwner(id)
		return
	}
	p.epoch = owner.Epoch
	s.Reread(id)
}
