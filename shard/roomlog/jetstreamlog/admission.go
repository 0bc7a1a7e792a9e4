package jetstreamlog

import (
	"context"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
)

// Requests that a slow server cannot handle yet queue up in its connections, in front of Raft's heartbeats and the pings
// between servers. The servers then drop their connections and leaders, which costs more than the requests did. While
// replies are slow, requests therefore wait in this process instead, where the records of waiting appends are combined
// into fewer writes.
//
// Each record stream has a budget of its own, so that a stream without a leader does not delay the others. A request
// takes a share that grows with its stream's reply time. Heartbeats and files never wait.
const (
	// congestedReplyTime is the reply time from which requests are limited, to four per stream.
	congestedReplyTime = 400 * time.Millisecond
	streamBudget       = 4 * congestedReplyTime
)

// budget limits the requests to one stream.
type budget struct {
	shares *semaphore.Weighted
	// usualTime is a moving average of the limited requests' durations. The slowest reply alone would reduce a busy stream
	// to one request at a time, which cannot keep up with its rooms.
	usualTime atomic.Int64
}

func newBudget() *budget { return &budget{shares: semaphore.NewWeighted(int64(streamBudget))} }

// beginRequest waits until a request may be sent to a stream, and then calls requestCanceler.begin. The context that it
// returns has ended if ctx ends first.
func (l *Log) beginRequest(ctx context.Context, stream string) (context.Context, context.CancelFunc) {
	b := l.budgets[stream]
	if b == nil || l.calls.replies.Get() < congestedReplyTime {
		return l.canceler.begin(ctx, stream)
	}
	share := min(max(b.usualTime.Load(), int64(congestedReplyTime)), int64(streamBudget))
	if b.shares.Acquire(ctx, share) != nil {
		return l.canceler.begin(ctx, stream)
	}
	began := time.Now()
	ctx, cancel := l.canceler.begin(ctx, stream)
	return ctx, func() {
		cancel()
		b.usualTime.Store((3*b.usualTime.Load() + int64(time.Since(began))) / 4)
		b.shares.Release(share)
	}
}
