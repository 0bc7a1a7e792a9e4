package jetstreamlog

import (
	"context"
	"strconv"
	"strings"
	"sync"

	"github.com/nats-io/nats.go"
)

// replyMux receives the replies to multi-reply requests over one shared subscription, because every new subscription
// is propagated to all servers of a NATS cluster.
type replyMux struct {
	prefix string // prefix of the reply subjects

	mu       sync.Mutex
	requests uint64                 // request counter, used to number the subjects
	waiting  map[string]*replyQueue // pending requests, by the last token of their reply subject
}

// replyQueue holds the replies to one request, in order of arrival.
type replyQueue struct {
	mux     *replyMux
	subject string // the reply subject

	mu      sync.Mutex
	queue   []*nats.Msg   // received, not yet returned by next
	arrived chan struct{} // capacity 1; signals that queue is not empty
}

// newReplyMux subscribes to the replies of all future requests.
func newReplyMux(nc *nats.Conn) (*replyMux, error) {
	r := &replyMux{prefix: nc.NewInbox() + ".", waiting: map[string]*replyQueue{}}
	sub, err := nc.Subscribe(r.prefix+"*", r.deliver)
	if err != nil {
		return nil, err
	}
	// Pending limits are unnecessary, because each request limits its replies.
	return r, sub.SetPendingLimits(-1, -1)
}

// deliver queues a reply for its request.
func (r *replyMux) deliver(m *nats.Msg) {
	r.mu.Lock()
	a := r.waiting[strings.TrimPrefix(m.Subject, r.prefix)]
	r.mu.Unlock()
	if a == nil {
		return // the caller has stopped waiting
	}
	a.mu.Lock()
	a.queue = append(a.queue, m)
	a.mu.Unlock()
	select {
	case a.arrived <- struct{}{}:
	default:
	}
}

// newRequest returns the queue for one request's replies. The caller must call unregister.
func (r *replyMux) newRequest() *replyQueue {
	a := &replyQueue{mux: r, arrived: make(chan struct{}, 1)}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.requests++
	token := strconv.FormatUint(r.requests, 36)
	a.subject = r.prefix + token
	r.waiting[token] = a
	return a
}

// unregister removes the queue, so that later replies are dropped.
func (a *replyQueue) unregister() {
	a.mux.mu.Lock()
	defer a.mux.mu.Unlock()
	delete(a.mux.waiting, strings.TrimPrefix(a.subject, a.mux.prefix))
}

// next waits for the next reply.
func (a *replyQueue) next(ctx context.Context) (*nats.Msg, error) {
	for {
		a.mu.Lock()
		if len(a.queue) > 0 {
			m := a.queue[0]
			a.queue = a.queue[1:]
			a.mu.Unlock()
			return m, nil
		}
		a.mu.Unlock()
		select {
		case <-a.arrived:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}
