package membership

import (
	"context"
	"log/slog"
	"time"

	"github.com/hashicorp/memberlist"

	"positivity-exchange/resources/ctxtime"
)

// announcer broadcasts this node's state, which memberlist reads from delegate.NodeMeta.
//
// It serialises its calls to memberlist, which reads the new state first and assigns the incarnation number
// afterwards. Of two concurrent calls, the one with the older state could get the higher number, and other nodes
// would keep that state.
type announcer struct {
	list     *memberlist.Memberlist
	again    chan struct{} // capacity 1: tells repeatLoop to announce the state again
	callLock chan struct{} // acts as a lock; a mutex would stop the clock of a testing/synctest bubble
	closed   bool          // memberlist is shut down, and calling it would panic; guarded by callLock
}

// propagationDelay is how long an update takes to reach other nodes: a little over two gossip rounds. memberlist
// keeps retransmitting it for longer, but callers need not wait for that.
const propagationDelay = 250 * time.Millisecond

func newAnnouncer(list *memberlist.Memberlist) *announcer {
	return &announcer{list: list, again: make(chan struct{}, 1), callLock: make(chan struct{}, 1)}
}

// withMemberlist runs f, which calls memberlist, unless memberlist is shut down.
func (a *announcer) withMemberlist(f func()) {
	a.callLock <- struct{}{}
	defer func() { <-a.callLock }()
	if !a.closed {
		f()
	}
}

// announce gossips a changed state, and waits up to propagationDelay for it to spread.
func (a *announcer) announce() {
	a.update(propagationDelay)
	signalChan(a.again)
}

func (a *announcer) update(wait time.Duration) {
	a.withMemberlist(func() {
		a.list.UpdateNode(wait) //nolint:errcheck // the only possible error is a timeout
	})
}

// repeatLoop announces each state change again after half a second, because the first announcement may have had no
// effect. Its packets may have been lost. Or memberlist may have refuted a suspicion about this node at the same time,
// with a higher incarnation number (memberlist's version of a node's state) than the announcement had.
func (a *announcer) repeatLoop(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-a.again:
		}
		if ctxtime.Sleep(ctx, 500*time.Millisecond) != nil {
			return
		}
		a.update(time.Millisecond) // wait only briefly, because this call blocks the next announcement
	}
}

// leave announces that this node is leaving, and waits up to propagationDelay for that to spread.
func (a *announcer) leave() {
	a.withMemberlist(func() {
		a.list.Leave(propagationDelay) //nolint:errcheck // the only possible error is a timeout
	})
}

func (a *announcer) shutdown(logger *slog.Logger) {
	a.withMemberlist(func() {
		a.closed = true
		if err := a.list.Shutdown(); err != nil {
			logger.Debug("cannot shut down gossip", "err", err)
		}
	})
}
