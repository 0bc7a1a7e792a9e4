package jetstreamlog

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"positivity-exchange/resources/ctxtime"
)

// leaderElectedPrefix, followed by a stream's name, is the subject on which NATS announces the stream's new leader.
const leaderElectedPrefix = "$JS.EVENT.ADVISORY.STREAM.LEADER_ELECTED."

// requestCanceler cancels pending requests when the connection is lost, or when their stream elects a new leader. Their
// replies will never arrive, so callers can retry immediately.
type requestCanceler struct {
	timeouts *timeouts

	mu       sync.Mutex
	byStream map[string]pendingRequests
}

// pendingRequests stands for the requests that were sent to one stream since they were last cancelled.
type pendingRequests struct {
	ctx    context.Context
	cancel context.CancelFunc
}

func newRequestCanceler(t *timeouts) *requestCanceler {
	return &requestCanceler{timeouts: t, byStream: map[string]pendingRequests{}}
}

// connectionLost cancels the requests sent so far.
func (a *requestCanceler) connectionLost() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, pending := range a.byStream {
		pending.cancel()
	}
	clear(a.byStream)
}

// leaderChanged cancels the requests sent to one stream so far.
func (a *requestCanceler) leaderChanged(stream string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if pending, ok := a.byStream[stream]; ok {
		pending.cancel()
		delete(a.byStream, stream)
	}
}

// begin returns the context for one request to a stream. It is cancelled after attemptTimeout, when the connection is
// lost, or when the stream's leader changes.
func (a *requestCanceler) begin(ctx context.Context, stream string) (context.Context, context.CancelFunc) {
	a.mu.Lock()
	pending, ok := a.byStream[stream]
	if !ok {
		pending.ctx, pending.cancel = context.WithCancel(context.Background())
		a.byStream[stream] = pending
	}
	a.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, a.timeouts.scale(attemptTimeout))
	stop := context.AfterFunc(pending.ctx, cancel)
	return ctx, func() { stop(); cancel() }
}

// WatchElections makes the log resend pending requests as soon as their stream has a new leader, instead of after
// attemptTimeout. It is optional, because the NATS user needs permission to subscribe to JetStream's advisories.
func (l *Log) WatchElections() error {
	_, err := l.nc.Subscribe(leaderElectedPrefix+"*", func(m *nats.Msg) {
		l.canceler.leaderChanged(strings.TrimPrefix(m.Subject, leaderElectedPrefix))
	})
	if err != nil {
		return fmt.Errorf("cannot subscribe to JetStream's leader election events: %w", err)
	}
	return nil
}

// retry repeats an idempotent request to a stream until it succeeds, JetStream rejects it permanently, or ctx is done.
// NATS drops requests without a reply while it changes leaders, so a single attempt is never enough.
func (l *Log) retry(ctx context.Context, stream string, request func(context.Context) error) error {
	for began := time.Now(); ; {
		attempt, cancel := l.canceler.begin(ctx, stream)
		err := request(attempt)
		cancel()
		if rejection, ok := errors.AsType[*jetstream.APIError](err); err == nil || ok && rejection.Code < 500 {
			return err
		}
		if ctxtime.Backoff(ctx, began, 20*time.Millisecond) != nil {
			return unreachableError(stream, err)
		}
	}
}

// awaitInfo is like fetchInfo, but retries until ctx is done.
func (l *Log) awaitInfo(ctx context.Context, stream, filter string, offset int) (info streamInfo, err error) {
	for began := time.Now(); ; {
		if info, err = l.fetchInfo(ctx, stream, filter, offset); err == nil {
			return info, nil
		}
		if ctxtime.Backoff(ctx, began, 20*time.Millisecond) != nil {
			return info, unreachableError(stream, err)
		}
	}
}
