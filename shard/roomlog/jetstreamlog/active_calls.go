package jetstreamlog

import (
	"context"
	"fmt"
	"sync"
	"time"

	"positivity-exchange/shard/roomlog"
)

// activeCalls tracks the calls in progress on a Log, so that Close can wait for them.
type activeCalls struct {
	ctx    context.Context // cancelling it cancels all calls
	cancel context.CancelFunc
	*timeouts

	mu     sync.Mutex
	closed bool
	wg     sync.WaitGroup
}

func newActiveCalls(t *timeouts) *activeCalls {
	c := &activeCalls{timeouts: t}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	return c
}

// begin registers a call and returns its context, which expires after timeout. The caller must call done. After close,
// begin returns an error.
func (c *activeCalls) begin(ctx context.Context, timeout time.Duration) (_ context.Context, done func(), err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, nil, fmt.Errorf("%w: the log is closed", roomlog.ErrRefused)
	}
	c.wg.Add(1)
	ctx, cancel := context.WithTimeout(ctx, c.scale(timeout))
	stop := context.AfterFunc(c.ctx, cancel)
	return ctx, func() {
		stop()
		cancel()
		c.wg.Done()
	}, nil
}

// close rejects new calls and waits for those in progress, cancelling them after closeTimeout. It returns false if it
// was already called.
func (c *activeCalls) close() bool {
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		return false
	}
	c.closed = true
	c.mu.Unlock()
	hurry := time.AfterFunc(closeTimeout, c.cancel)
	c.wg.Wait()
	hurry.Stop()
	c.cancel()
	return true
}
