package shard

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"positivity-exchange/shard/roomlog"
)

// appendState tracks the failures of a partition's appends.
type appendState struct {
	rejections  *roomlog.Outage // logs why appends are rejected; users get only a generic error
	reacquiring atomic.Bool     // the partition is being reacquired after data loss
	confirmedAt time.Time       // start of the last write of confirmOwnership that succeeded; guarded by the load lock
}

// append stores records in the partition's log. Every record that gets a sequence number must go through it, because it
// tracks storage failures and reacquires the partition after data loss.
func (p *partition) append(ctx context.Context, epoch uint64, records []roomlog.Record) error {
	s, began := p.server, time.Now()
	err := s.opts.Log.Append(ctx, p.id, epoch, records)
	if err == nil {
		s.background.observeAppend(time.Since(began))
	}
	s.manager.HandleWriteError(err)
	hasLostTail := errors.Is(err, roomlog.ErrLostTail)
	isRejected := errors.Is(err, roomlog.ErrRefused) && !hasLostTail // for example, because the disk is full
	isCancelled := ctx.Err() != nil || s.ctx.Err() != nil            // The result then says nothing about storage.
	if (err == nil || isRejected) && !isCancelled {
		p.appends.rejections.Observe(err) // logs when the rejections begin, and when they end
	}
	hasLostRoom := errors.Is(err, roomlog.ErrNoRoom) // Records are appended only to rooms that were in the log.
	if hasLostTail || hasLostRoom {
		p.reloadAfterLoss(epoch, err)
	}
	return err
}

// confirmOwnership returns nil if this shard has owned the partition at some time since the call. Later reads then
// include every record that was stored before. Reading the owner record would not prove that, because a replica that
// has lost its leadership may answer. Callers that wait together share one write, so that clients cannot flood the log.
func (p *partition) confirmOwnership(ctx context.Context) error {
	s, called := p.server, time.Now()
	if err := p.loadLock.acquireWithin(ctx, s.timing.commandTimeout); err != nil {
		return err
	}
	defer p.loadLock.release()
	if p.appends.confirmedAt.After(called) {
		return nil
	}
	p.mu.Lock()
	epoch := p.epoch
	p.mu.Unlock()
	began := time.Now()
	// An append without records only checks the epoch. It bypasses p.append, because it succeeds even on a full disk.
	err := s.opts.Log.Append(ctx, p.id, epoch, nil)
	switch {
	case err == nil:
		p.appends.confirmedAt = began
	case errors.Is(err, roomlog.ErrFenced):
		s.manager.Recheck(p.id)
	case errors.Is(err, roomlog.ErrLostTail):
		p.reloadAfterLoss(epoch, err)
	}
	return err
}

// reloadAfterLoss acquires the partition again after the log has lost its newest records, because the state in memory
// may no longer match storage. All sessions are redirected. When they rejoin, the rooms are reloaded under the next epoch
// and clients are told what was lost.
//
// It returns without waiting. A move in progress may be waiting for the caller, and the ownership manager runs only
// one operation per partition at a time.
func (p *partition) reloadAfterLoss(epoch uint64, lost error) {
	if p.appends.reacquiring.Swap(true) {
		return
	}
	s := p.server
	s.logger.Warn("storage has lost its newest records. The shard reloads the partition's rooms and notifies clients of "+
		"the loss. Look for a disk failure, or for a crash in the NATS servers' logs", "partition", p.id, "epoch", epoch, "err", lost)
	s.wg.Go(func() {
		_, err := s.manager.Reacquire(s.ctx, p.id, epoch)
		if err != nil {
			p.appends.reacquiring.Store(false) // The next append that detects the loss tries again.
		}
		if err != nil && !errors.Is(err, roomlog.ErrFenced) {
			s.logger.Warn("cannot reacquire a partition to reload its rooms after storage lost records", "partition", p.id, "err", err)
			return
		}
		// Fenced only serves to close the rooms here, whichever shard owns the partition now. Unlike in readOutcome, p.epoch
		// must stay the old one, or partition.end would keep them open.
		s.manager.Fenced(p.id, epoch)
	})
}

// reportFenced tells the ownership manager that the log rejected an append because the partition has another owner.
func (p *partition) reportFenced(epoch uint64, records int) {
	p.server.logger.Warn("append refused: the partition has another owner. No acknowledged messages are lost. Clients "+
		"resend unacknowledged messages to the new owner automatically", "partition", p.id, "epoch", epoch, "records", records)
	p.server.manager.Fenced(p.id, epoch)
}

// resolveInterval is the time between attempts to determine whether an append was stored.
const resolveInterval = 100 * time.Millisecond

// resolveOutcome determines which records of a batch were stored, after an append with an unknown outcome. It returns
// nil if the partition has another owner or the shard is stopping. No sequence numbers are assigned until it returns,
// because the log may contain more than this shard knows.
//
// It first reacquires the partition, so that a delayed copy of the append is fenced off. The ownership manager may be
// busy with a move that is waiting for this batch. To avoid a deadlock, ownershipHooks.Stop gives up when it sees
// commits.resolving.
func (p *partition) resolveOutcome(records []roomlog.Record, epoch uint64) (stored []bool) {
	s := p.server
	p.mu.Lock()
	p.commits.resolving = true
	p.commits.storingChanged.Broadcast()
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		p.commits.resolving = false
		p.mu.Unlock()
	}()
	for {
		stored, err := p.readOutcome(records, epoch)
		if err == nil {
			return stored
		}
		if errors.Is(err, roomlog.ErrFenced) || s.ctx.Err() != nil || p.hasEnded() {
			s.manager.Fenced(p.id, epoch) // closes the rooms, whose state is unknown
			return nil
		}
		s.outages.outcomes.Observe(err, "partition", p.id)
		select {
		case <-s.ctx.Done():
		case <-time.After(resolveInterval):
		}
	}
}

// readOutcome reacquires the partition, unless an earlier attempt did, and reads which of the records were stored. It
// overwrites those entries of records with the stored versions.
func (p *partition) readOutcome(records []roomlog.Record, epoch uint64) (stored []bool, err error) {
	s := p.server
	p.mu.Lock()
	reacquired := p.epoch != epoch
	p.mu.Unlock()
	if !reacquired {
		h, err := s.manager.Reacquire(s.ctx, p.id, epoch)
		if err != nil {
			return nil, err
		}
		p.mu.Lock()
		p.epoch = h.Epoch
		p.mu.Unlock()
	}
	stored = make([]bool, len(records))
	for i := range records {
		found, err := s.opts.Log.Read(roomlog.Strictly(s.ctx), p.id, records[i].Room, records[i].Seq, 1, 1)
		if err != nil {
			return nil, err
		}
		stored[i] = len(found) == 1 && found[0].ID == records[i].ID && found[0].User == records[i].User
		if stored[i] {
			records[i] = found[0]
		}
	}
	return stored, nil
}
