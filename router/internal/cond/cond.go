// Package cond provides a condition variable for waits that must end, which sync.Cond cannot do.
package cond

import (
	"context"
	"time"

	"positivity-exchange/resources/contain"
)

// Mutex is a mutex with a condition variable whose waits support timeouts and cancellation.
type Mutex struct {
	contain.Mutex
	changed chan struct{} // closed by the next Broadcast; nil while no goroutine waits
}

// Broadcast wakes all waiters. The caller holds the mutex.
func (m *Mutex) Broadcast() {
	if m.changed != nil {
		close(m.changed)
		m.changed = nil
	}
}

// Await blocks until condition, which is called with the mutex held, returns true. It returns false if ctx ends
// first, or if timeout passes without a Broadcast.
func (m *Mutex) Await(ctx context.Context, timeout time.Duration, condition func() bool) bool {
	defer contain.Crash()
	for {
		m.Lock()
		if condition() {
			m.Unlock()
			return true
		}
		if m.changed == nil {
			m.changed = make(chan struct{})
		}
		changed := m.changed
		m.Unlock()
		select {
		case <-changed:
		case <-time.After(timeout):
			return false
		case <-ctx.Done():
			return false
		}
	}
}
