package jetstreamlog

import (
	"context"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
)

// replyMux receives the replies to requests over one shared subscription, because every new subscription
// is propagated to all servers of a NATS cluster. A reply subject ends with the time of its request, so that the delay
// can be measured even if the caller has stopped waiting.
type replyMux struct {
	prefix   string // prefix of the reply subjects
	origin   time.Time
	timeouts *timeouts

	mu       sync.Mutex
	lastSent time.Duration          // since origin; differs for every request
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
func newReplyMux(nc *nats.Conn, t *timeouts) (*replyMux, error) {
	r := &replyMux{prefix: nc.NewInbox() + ".", origin: time.Now(), timeouts: t, waiting: map[string]*replyQueue{}}
	sub, err := nc.Subscribe(r.prefix+"*", r.deliver)
	if err != nil {
		return nil, err
	}
	// Pending limits are unnecessary, because each request limits its replies.
	return r, sub.SetPendingLimits(-1, -1)
}

// deliver queues a reply for its request.
func (r *replyMux) deliver(m *nats.Msg) {
	token := strings.TrimPrefix(m.Subject, r.prefix)
	if sent, err := strconv.ParseInt(token, 36, 64); err == nil {
		r.timeouts.observe(time.Since(r.origin) - time.Duration(sent))
	}
	r.mu.Lock()
	a := r.waiting[token]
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
	r.lastSent = max(r.lastSent+1, time.Since(r.origin))
	token := strconv.FormatInt(int64(r.lastSent), 36)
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

// request sends a message and waits for its only reply.
func (l *Log) request(ctx context.Context, m *nats.Msg) (*nats.Msg, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	replies := l.replies.newRequest()
	defer replies.unregister()
	m.Reply = replies.subject
	if err := l.nc.PublishMsg(m); err != nil {
		return nil, err
	}
	reply, err := replies.next(ctx)
	if err == nil && len(reply.Data) == 0 && reply.Header.Get("Status") == "503" {
		return nil, nats.ErrNoResponders
	}
	return reply, err
}
