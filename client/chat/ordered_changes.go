package chat

import (
	"context"
	"time"

	"positivity-exchange/client"
)

// The result of an ordinary effect can overtake the records that it has caused, and the next command would then choose
// from outdated messages. This file reports changes through the session's events instead.

// queueChange calls change in the background, after the room's earlier messages and changes. It calls then in the event
// loop, once the state shows the result. change may be nil.
func (q *Queue) queueChange(room string, timeout time.Duration, change func(context.Context) error, then func(error)) {
	queued := q.session.QueueChange(room)
	q.changes[queued] = then
	q.effects.RequestWithTimeout(timeout, func(ctx context.Context) func() {
		queued.Apply(ctx, change)
		return nil
	})
}

// endChange reports the result of a change, unless it has ended already.
func (q *Queue) endChange(change *client.Change, err error) {
	if then := q.changes[change]; then != nil {
		delete(q.changes, change)
		then(err)
	}
}
