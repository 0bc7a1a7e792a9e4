package router

import (
	"context"
	"sync"
	"time"
)

// cond is a mutex with a condition variable whose waits support timeouts and cancellation.
type cond struct {
	sync.Mutex
	changed chan struct{} // closed by the next broadcast; nil while no goroutine waits
}

// broadcast wakes all waiters. The caller holds the mutex.
func (g *cond) broadcast() {
	if g.changed != nil {
		close(g.changed)
		g.changed = nil
	}
}

// await blocks until condition, which is called with the mutex held, returns true. It returns false if ctx ends
// first, or if timeout passes without a broadcast.
func (g *cond) await(ctx context.Context, timeout time.Duration, condition func() bool) bool {
	for {
		g.Lock()
		if condition() {
			g.Unlock()
			return true
		}
		if g.changed == nil {
			g.changed = make(chan struct{})
		}
		changed := g.changed
		g.Unlock()
		select {
		case <-changed:
		case <-time.After(timeout):
			return false
		case <-ctx.Done():
			return false
		}
	}
}
