package shard

import (
	"context"
	"errors"

	"positivity-exchange/comms"
	"positivity-exchange/comms/schedule"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// This file stores the changes of scheduled messages, both their authors' and those of package scheduler.

// schedulerHooks adapts the Server to scheduler.Shard.
type schedulerHooks Server

// Served implements scheduler.Shard.
func (h *schedulerHooks) Served() func(partition int) bool { return (*Server)(h).servedPartitions() }

var errEntryChanged = errors.New("the scheduled message has changed since it was read")

// changeScheduled handles a user's request to schedule, change or cancel a message. The caller holds p.mu.
func (req request) changeScheduled(p *partition, r *openRoom, wanted schedule.Entry) {
	a, s := req.actor, p.server
	if a.Key == "" || r.Name() != comms.PersonalRoom(a.User) {
		req.reject(room.NotAllowed("only its author can change a scheduled message"), r.Name())
		return
	}
	now := s.recordTime()
	asked := schedule.Request{Wanted: wanted, Now: now, Device: a.Key, Storage: s.scheduler.StorageOf(a.User)}
	decide := func(stored schedule.Entry) (schedule.Entry, error) {
		return r.DecideScheduled(&a.Person, stored, asked)
	}
	for _, change := range r.ScheduledChanges(wanted.Seq, now, decide, func(err error) { req.replyWithHead(err, r) }) {
		p.queueChange(a, r, roomlog.KindSet, change)
	}
}

// Replace stores the next version of an entry, unless its author or another shard has changed it.
func (h *schedulerHooks) Replace(ctx context.Context, user string, entry, next schedule.Entry) error {
	s := (*Server)(h)
	name := comms.PersonalRoom(user)
	p, err := s.acquirePartition(ctx, membership.Partition(name))
	if err != nil {
		return err
	}
	decide := func(stored schedule.Entry) (schedule.Entry, error) {
		if stored != entry {
			return stored, errEntryChanged
		}
		return next, nil
	}
	_, err = p.storeInRoom(ctx, name, func(r *openRoom, outcome chan<- room.Outcome) {
		answer := func(err error) { outcome <- room.Outcome{Err: err} }
		r.QueueForScheduler(user, r.ScheduledChanges(entry.Seq, s.recordTime(), decide, answer))
	})
	return err
}
