package jetstreamlog

import (
	"time"

	"positivity-exchange/shard/internal/latency"
)

// NATS drops requests silently while it changes leaders, so a request without a reply must be resent soon. Servers that
// are merely slow would receive every request several times, however, and become slower still. The time limits therefore
// grow with the delay of recent replies, including those that arrived too late. Dead servers send no replies, so they
// do not extend the limits. No guarantee depends on these limits: they only decide when to retry or give up.
const (
	// attemptTimeout limits the wait for the reply to one request, while the servers are fast.
	attemptTimeout = time.Second
	// normalReplyTime is the longest delay that extends no limit.
	normalReplyTime = attemptTimeout / 4
	// maxReplyTime limits the extension, to eight times the normal limits.
	maxReplyTime = 8 * normalReplyTime
)

// timeouts adapts time limits to the speed of the servers.
type timeouts struct {
	factor  int // see Options.TimeoutFactor
	replies latency.Peak
}

// observe records how long a reply took.
func (t *timeouts) observe(took time.Duration) {
	if took > normalReplyTime {
		t.replies.Observe(min(took, maxReplyTime))
	}
}

// isSlow reports whether the limits are extended.
func (t *timeouts) isSlow() bool { return t.replies.Get() > normalReplyTime }

// scale returns the current value of a limit that was chosen for fast servers.
func (t *timeouts) scale(limit time.Duration) time.Duration {
	slowness := float64(t.replies.Get()) / float64(normalReplyTime)
	return time.Duration(float64(limit) * max(float64(t.factor), slowness))
}
