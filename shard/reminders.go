package shard

import (
	"cmp"
	"context"

	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/shard/room"
)

// Clients derive reminders from the user's personal room by themselves; see package later. The shard only pushes them.

// Remind advances a user's due reminders to later.Pushed, from which package notify derives their notification.
func (h *schedulerHooks) Remind(ctx context.Context, user string, due []later.Entry) (firstErr error) {
	s := (*Server)(h)
	for _, entry := range due { // An entry that has changed since it was read stays as it is; see later.IsOutdated.
		entry.Stage = later.Pushed
		firstErr = cmp.Or(firstErr, (*notifyHooks)(s).Store(ctx, user, comms.Fact{Key: entry.Key(), Value: entry.Value()}))
		s.checker.Remind(user, entry)
	}
	return firstErr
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
