package jetstreamlog

import (
	"context"
	"time"
)

// Requests that a slow server cannot handle yet queue up in its connections, in front of Raft's heartbeats and the pings
// between servers. The servers then drop their connections and leaders, which costs more than the requests did. While
// replies are slow, requests therefore wait in this process instead, where the records of waiting appends are combined
// into fewer writes.
//
// Each record stream has a budget of its own, so that a stream without a leader does not delay the others. A request
// takes a share that grows with the reply time. Heartbeats and files never wait.
const (
	// congestedReplyTime is the reply time from which requests are limited, to four per stream.
	congestedReplyTime = 400 * time.Millisecond
	streamBudget       = 4 * congestedReplyTime
)

// beginRequest waits until a request may be sent to a stream, and then calls requestCanceler.begin. The context that it
// returns has ended if ctx ends first.
func (l *Log) beginRequest(ctx context.Context, stream string) (context.Context, context.CancelFunc) {
	budget, share := l.budgets[stream], min(l.calls.replies.Get(), streamBudget)
	if budget == nil || share < congestedReplyTime || budget.Acquire(ctx, int64(share)) != nil {
		return l.canceler.begin(ctx, stream)
	}
	ctx, cancel := l.canceler.begin(ctx, stream)
	return ctx, func() {
		cancel()
		budget.Release(int64(share))
	}
}
