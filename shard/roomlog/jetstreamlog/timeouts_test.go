package jetstreamlog

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats.go"
)

func TestLimitsFollowEvenAbandonedReplies(t *testing.T) {
	for _, test := range []struct {
		replyTime, timeout time.Duration
		inFlight           int
	}{
		{time.Millisecond, time.Second, 100},
		{300 * time.Millisecond, 1200 * time.Millisecond, 100},
		{500 * time.Millisecond, 2 * time.Second, 4},
		{time.Minute, 8 * time.Second, 4},
	} {
		synctest.Test(t, func(t *testing.T) {
			limits := &timeouts{factor: 1}
			mux := &replyMux{origin: time.Now().Add(-time.Second), timeouts: limits, waiting: map[string]*replyQueue{}}
			l := &Log{
				calls: newActiveCalls(limits), canceler: newRequestCanceler(limits),
				budgets: map[string]*budget{"records": newBudget()},
			}
			request := mux.newRequest()
			request.unregister()
			time.Sleep(test.replyTime)
			mux.deliver(&nats.Msg{Subject: request.subject})
			if got := limits.scale(attemptTimeout); got != test.timeout {
				t.Errorf("after a reply in %s, the timeout is %s, want %s", test.replyTime, got, test.timeout)
			}
			if got := countAdmitted(l, "records"); got != test.inFlight {
				t.Errorf("after a reply in %s, %d requests were admitted, want %d", test.replyTime, got, test.inFlight)
			}
			if got := countAdmitted(l, "heartbeats"); got != 100 {
				t.Errorf("only %d heartbeats were admitted", got)
			}
			time.Sleep(10 * time.Second)
			if got := limits.scale(attemptTimeout); got != attemptTimeout {
				t.Errorf("after 10 s of silence, the timeout is %s, want %s", got, attemptTimeout)
			}
		})
	}
}

func TestOnlyAStreamWithManySlowRepliesGetsOneRequestAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limits := &timeouts{factor: 1}
		l := &Log{
			calls: newActiveCalls(limits), canceler: newRequestCanceler(limits),
			budgets: map[string]*budget{"slow": newBudget(), "other": newBudget()},
		}
		for range 5 {
			limits.observe(2 * time.Second)
			_, done := l.beginRequest(t.Context(), "slow")
			time.Sleep(2 * time.Second)
			done()
		}
		for stream, want := range map[string]int{"slow": 1, "other": 4} {
			if got := countAdmitted(l, stream); got != want {
				t.Errorf("stream %s admitted %d requests, want %d", stream, got, want)
			}
		}
	})
}

// countAdmitted returns how many of 100 requests may be in flight together.
func countAdmitted(l *Log, stream string) (admitted int) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Millisecond)
	defer cancel()
	for range 100 {
		request, done := l.beginRequest(ctx, stream)
		defer done()
		if request.Err() == nil {
			admitted++
		}
	}
	return admitted
}
