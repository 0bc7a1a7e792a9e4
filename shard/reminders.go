package shard

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// Clients derive reminders from the user's personal room by themselves; see package later. The shard only pushes them.

// reminderRescan limits the delay of a reminder that another shard stored while this one was frozen or cut off.
const reminderRescan = time.Hour

// reminderTimes holds when each partition's reminders must next be read from storage, in Unix milliseconds. Storing 0
// requests that at once. Pending reminders cost nothing else, and keep no partition open.
type reminderTimes [membership.Partitions]atomic.Int64

// pushReminders pushes the reminders of this shard's partitions when they are due, until ctx ends. The same reads find
// the scheduled messages that are due.
func (s *Server) pushReminders(ctx context.Context) {
	hadTargets := false
	for ctxtime.Tick(ctx, time.Second) == nil {
		if !s.opts.Accounts.Enabled() || s.doubtsClock() {
			continue
		}
		hasTargets := s.opts.Accounts.HasPushTargets()
		hasFirstTarget := hasTargets && !hadTargets // The earlier reads have ignored the reminders.
		hadTargets = hasTargets
		isServed := s.servedPartitions()
		for id := range s.reminders {
			readAt, now := &s.reminders[id], time.Now()
			if !isServed(id) {
				readAt.Store(0)
				continue
			}
			if now.UnixMilli() < readAt.Load() && !hasFirstTarget {
				continue
			}
			latest := now.Add(reminderRescan).UnixMilli()
			readAt.Store(latest)
			next, err := s.pushDueReminders(ctx, id, latest)
			if err != nil {
				s.logger.Debug("cannot push the reminders of a partition; retrying", "partition", id, "err", err)
				next = min(next, time.Now().Add(revalidateRetryDelay).UnixMilli())
			}
			readAt.CompareAndSwap(latest, next) // A reminder that was stored meanwhile has requested another read.
		}
	}
}

// pushDueReminders pushes a partition's due reminders, and starts its due scheduled messages. It returns when the next
// of either is due, or latest if that is earlier.
func (s *Server) pushDueReminders(ctx context.Context, id int, latest int64) (next int64, firstErr error) {
	ctx, cancel := context.WithTimeout(ctx, revalidateTimeout)
	defer cancel()
	next = latest
	for info, err := range roomlog.EachRoom(ctx, s.opts.Log, id, "") {
		if err != nil {
			return next, err
		}
		if !comms.IsPersonal(info.Name) || info.Facts[comms.FactClosed] != "" {
			continue
		}
		next = s.startDueMessages(info, next)
		if !s.opts.Accounts.HasPushTargets() {
			continue
		}
		var due []later.Entry
		for key, value := range info.Facts {
			switch entry, _ := later.Parse(key, value); {
			case entry.Due == 0 || entry.Stage != later.Waiting:
			case entry.IsBack(time.Now()):
				due = append(due, entry)
			default:
				next = min(next, entry.Due)
			}
		}
		if due != nil {
			firstErr = cmp.Or(firstErr, s.remind(ctx, comms.RoomPeople(info.Name)[0], due))
		}
	}
	return next, firstErr
}

// remind posts one notification for a user's due reminders. It first stores that it does so, and therefore no later
// owner of the partition pushes them again.
func (s *Server) remind(ctx context.Context, user string, due []later.Entry) (firstErr error) {
	p, err := s.acquirePartition(ctx, membership.Partition(comms.PersonalRoom(user)))
	if err != nil {
		return err
	}
	var calls []comms.Call
	for _, entry := range due {
		isMarked := false
		message, err := s.readRecord(ctx, entry.Room, entry.Seq)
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
	if calls != nil && s.hasPush(user) {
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
