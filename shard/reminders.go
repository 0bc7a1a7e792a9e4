package shard

import (
	"cmp"
	"context"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/stored"
)

// Clients derive reminders from the user's personal room by themselves; see package later. The shard only pushes them.

// Remind posts one notification for a user's due reminders. It first stores that it does so, and therefore no later
// owner of the partition pushes them again.
func (h *schedulerHooks) Remind(ctx context.Context, user string, due []later.Entry) (firstErr error) {
	s := (*Server)(h)
	p, err := s.acquirePartition(ctx, membership.Partition(comms.PersonalRoom(user)))
	if err != nil {
		return err
	}
	var calls []comms.Call
	for _, entry := range due {
		isMarked := false
		message, err := stored.Record(ctx, s.opts.Log, entry.Room, entry.Seq)
		if err == nil {
			isMarked, err = p.markPushed(ctx, user, entry)
		}
		if isMarked && message.Seq != 0 && message.Time == entry.Sent {
			calls = append(calls, comms.Call{
				User: user, Room: entry.Room, Seq: entry.Seq, By: message.User, Time: time.Now().UnixMilli(), Reason: later.Reason,
			})
		}
		firstErr = cmp.Or(firstErr, err)
	}
	if calls != nil && s.notifier.HasTargets(user) {
		s.wg.Go(func() { p.deliverPush(user, calls) }) // This checks that the user may read the messages.
	}
	return firstErr
}

// markPushed advances a reminder to later.Pushed. It returns false if the reminder has changed since it was read.
func (p *partition) markPushed(ctx context.Context, user string, entry later.Entry) (bool, error) {
	entry.Stage = later.Pushed
	return p.storeInRoom(ctx, comms.PersonalRoom(user), func(r *openRoom, outcome chan<- room.Outcome) {
		r.SetForOwner(user, comms.Fact{Key: entry.Key(), Value: entry.Value()}, outcome)
	})
}

// storeInRoom calls queue with mu held, and reports whether the record that it has queued was stored.
func (p *partition) storeInRoom(ctx context.Context, name string, queue func(*openRoom, chan<- room.Outcome)) (bool, error) {
	r, err := p.openRoom(ctx, name)
	if err != nil {
		return false, err
	}
	outcome := make(chan room.Outcome, 1)
	queue(r, outcome)
	p.scheduleRoom(r)
	p.ensureCommitter()
	p.mu.Unlock()
	select {
	case result := <-outcome:
		return result.IsStored, result.Err
	case <-p.server.ctx.Done(): // After a mere timeout, the record could still be stored unnoticed.
		return false, errStopping
	}
}
