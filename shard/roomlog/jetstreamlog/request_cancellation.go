package jetstreamlog

import (
	"context"
	"sync"
	"time"
)

// attemptTimeout limits the wait for the reply to one request.
const attemptTimeout = time.Second

// requestCanceler cancels pending requests when the connection is lost. Their replies will never arrive, so callers can
// retry on the next server immediately.
type requestCanceler struct {
	mu        sync.Mutex
	ctx       context.Context // cancelled when the current connection is lost
	cancelAll context.CancelFunc
}

func newRequestCanceler() *requestCanceler {
	a := &requestCanceler{}
	a.ctx, a.cancelAll = context.WithCancel(context.Background())
	return a
}

// connectionLost cancels the requests sent so far.
func (a *requestCanceler) connectionLost() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.cancelAll()
	a.ctx, a.cancelAll = context.WithCancel(context.Background())
}

// begin returns the context for one request. It is cancelled after attemptTimeout, or when the connection is lost.
func (a *requestCanceler) begin(ctx context.Context) (context.Context, context.CancelFunc) {
	a.mu.Lock()
	connected := a.ctx
	a.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	stop := context.AfterFunc(connected, cancel)
	return ctx, func() { stop(); cancel() }
}
