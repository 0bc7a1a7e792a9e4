package jetstreamlog

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats.go"
	"golang.org/x/sync/semaphore"
)

func TestLimitsFollowEvenAbandonedReplies(t *testing.T) {
	for _, test := range []struct {
		replyTime, timeout time.Duration
		inFlight           int
	}{
		{time.Millisecond, time.Second, 100},
		{300 * time.Millisecond, 1200 * time.Millisecond, 100},
		{500 * time.Millisecond, 2 * time.Second, 3},
		{time.Minute, 8 * time.Second, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			limits := &timeouts{factor: 1}
			mux := &replyMux{origin: time.Now().Add(-time.Second), timeouts: limits, waiting: map[string]*replyQueue{}}
			l := &Log{
				calls: newActiveCalls(limits), canceler: newRequestCanceler(limits),
				budgets: map[string]*semaphore.Weighted{"records": semaphore.NewWeighted(int64(streamBudget))},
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
