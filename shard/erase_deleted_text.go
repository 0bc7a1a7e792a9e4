package shard

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// Clients stop seeing edited and deleted text, and the content of a closed room, immediately. The log erases the text
// from its files later, preferably when the partition has no traffic, because erasing blocks appends.
const (
	eraseQuiet        = time.Minute    // a partition is quiet after this long without an append
	eraseRetryFactor  = 10             // retry delay after a failure, in multiples of eraseQuiet
	eraseSpread       = 40             // an erasure starts after a random delay of up to eraseQuiet divided by this
	eraseAfter        = 12 * time.Hour // after this long, erase even if the partition is busy
	eraseScanInterval = time.Hour      // time between scans of partitions that are not open

	// eraseClientStateFactor times eraseQuiet (6 hours in total) is how much longer erasure is delayed for text
	// deleted from a personal room. Every login replaces the client state that is saved there, and erasing may
	// rewrite the whole partition.
	eraseClientStateFactor = 360
)

// eraseState schedules the erasure of a partition's deleted text from storage. The partition's mu guards it.
type eraseState struct {
	since    time.Time // when the oldest unerased text was deleted; zero if there is none
	storedAt time.Time // time of the last append
	retryAt  time.Time // earliest retry after a failure
	running  bool
}

// newEraseState returns the erase state of a newly acquired partition. Only the previous owner's handover tells how
// long deleted text has been waiting. Until readHandover applies it, the state assumes that such text exists and has
// waited almost eraseAfter, so that it is erased after eraseQuiet even if the partition is busy.
func newEraseState(now time.Time) eraseState {
	return eraseState{since: now.Add(eraseQuiet - eraseAfter), storedAt: now}
}

// due reports whether the partition's deleted text should be erased now.
func (e *eraseState) due(now time.Time, quiet time.Duration) bool {
	return !e.since.IsZero() && !e.running && now.After(e.retryAt) && (now.Sub(e.storedAt) >= quiet && now.Sub(e.since) >= quiet || now.Sub(e.since) >= eraseAfter)
}

// eraseIfDue starts erasing deleted text if that is due. Only one partition is erased at a time. The caller holds mu.
func (p *partition) eraseIfDue(now time.Time) {
	s := p.server
	if !p.erase.due(now, s.timing.eraseQuiet) {
		return
	}
	select {
	case s.eraseSlot <- struct{}{}:
	default:
		return // Another partition is being erased or scanned for expired records.
	}
	p.erase.running = true
	changed, epoch := p.textChanges, p.epoch
	s.wg.Go(func() {
		// All shards inspect their partitions at the same moments, and their erasures rewrite files on the same disks.
		ctxtime.Sleep(s.ctx, rand.N(s.timing.eraseQuiet/eraseSpread)) //nolint:errcheck // Erase then fails too
		s.background.yield(s.ctx)
		err := s.opts.Log.Erase(s.ctx, p.id, epoch)
		err = cmp.Or(err, p.dropClosedRooms(s.ctx))
		<-s.eraseSlot
		if err != nil && !errors.Is(err, roomlog.ErrFenced) && s.ctx.Err() == nil {
			s.logger.Warn("cannot erase deleted text from storage; retrying later", "partition", p.id, "err", err)
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		p.erase.running = false
		switch {
		case err != nil:
			p.erase.retryAt = time.Now().Add(eraseRetryFactor * s.timing.eraseQuiet)
		case p.textChanges == changed:
			p.erase.since = time.Time{}
		default:
			p.erase.since = now
		}
	})
}

// openPartitionsNeedingCleanup periodically opens the partitions that have unerased text or a retention period, until ctx
// ends. A previous owner may have stopped before erasing, and no client may ever open the partition again.
func (s *Server) openPartitionsNeedingCleanup(ctx context.Context) {
	wait := s.timing.eraseQuiet
	for {
		if ctxtime.Sleep(ctx, wait) != nil {
			return
		}
		wait = eraseScanInterval
		table, self := s.opts.Gossip.Table(), s.opts.Gossip.Self()
		for id := range membership.Partitions {
			if owner, ok := table.Owner(id); !ok || owner.Boot != self.Boot || s.findPartition(id) != nil {
				continue
			}
			s.background.yield(ctx)
			has, err := s.opts.Log.HasUnerased(ctx, id)
			if !has && err == nil {
				has, err = s.hasRetention(ctx, id)
			}
			if has {
				if _, err = s.acquirePartition(ctx, id); err != nil {
					err = s.reclaimExpiredSpace(ctx, id, err)
				}
			}
			if err != nil {
				s.logger.Debug("cannot check a partition for deleted text that must be erased from storage", "partition", id, "err", err)
				wait = eraseRetryFactor * s.timing.eraseQuiet
			}
		}
	}
}
