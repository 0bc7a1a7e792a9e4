package chat

import (
	"context"
	"time"

	"positivity-exchange/client"
)

// The result of an ordinary effect can overtake the records that it has caused, and the next command would then choose
// from outdated messages. This file reports changes through the session's events instead.

// Changes tracks a client's queued changes. The zero value is ready to use.
type Changes struct {
	then map[*client.Change]func(error)
}

// Queue calls change in the background, after the room's earlier messages and changes. It calls then in the event loop,
// once the state shows the result. change may be nil.
func (c *Changes) Queue(
	effects *Effects, s *client.Session, room string, timeout time.Duration, change func(context.Context) error, then func(error),
) {
	queued := c.track(s.QueueChange(room), then)
	effects.RequestWithTimeout(timeout, func(ctx context.Context) func() {
		queued.Apply(ctx, change)
		return nil
	})
}

func (c *Changes) track(change *client.Change, then func(error)) *client.Change {
	if c.then == nil {
		c.then = map[*client.Change]func(error){}
	}
	c.then[change] = then
	return change
}

// Apply reports whether an event has ended a change.
func (c *Changes) Apply(e client.Event) bool {
	ended, isChange := e.(client.Changed)
	if then := c.then[ended.Change]; then != nil {
		delete(c.then, ended.Change)
		then(ended.Err)
	}
	return isChange
}

// abandon fails the changes of a session that has ended.
func (c *Changes) abandon() {
	for change := range c.then {
		c.Apply(client.Changed{Change: change, Err: client.ErrClosed})
	}
}
