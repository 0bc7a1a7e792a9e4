package shard

import (
	"sync"
	"time"

	"positivity-exchange/comms/server/clocks"
)

// A replicated append costs three syncs and several network writes, however few records it has. Busy partitions
// therefore append in rounds: together, once the previous round has ended. Each append then has more records, and the
// appends of a round share network writes and syncs.

const (
	// busyPartitionGap is the longest time since a partition's last append at which it waits for a round. Any other
	// partition appends at once, so that ordinary chat is never delayed.
	busyPartitionGap = 100 * time.Millisecond
	// maxRoundWait limits the wait for a round, so that a slow or stalled stream does not slow the others.
	maxRoundWait = 10 * time.Millisecond
)

// appendRounds schedules the appends of a shard's busy partitions.
type appendRounds struct {
	mu      sync.Mutex
	current *appendRound // nil if no round is in progress
	next    *appendRound // nil if no append is waiting
}

type appendRound struct {
	appends int // those that have not returned; guarded by appendRounds.mu
	started chan struct{}
	timeout *time.Timer
}

// join waits for the next round. The caller must call leave when its append has returned.
func (a *appendRounds) join() *appendRound {
	a.mu.Lock()
	if a.current == nil {
		defer a.mu.Unlock()
		a.current = &appendRound{appends: 1}
		return a.current
	}
	if a.next == nil {
		next := &appendRound{started: make(chan struct{})}
		next.timeout = time.AfterFunc(maxRoundWait, func() { a.startOverdue(next) })
		a.next = next
	}
	round := a.next
	round.appends++
	a.mu.Unlock()
	<-round.started
	return round
}

// leave ends an append of a round, which may be nil.
func (a *appendRounds) leave(round *appendRound) {
	if round == nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	round.appends--
	if round == a.current && round.appends == 0 {
		a.advance()
	}
}

func (a *appendRounds) startOverdue(round *appendRound) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if round == a.next {
		a.advance()
	}
}

// advance starts the next round, if there is one. The caller holds mu.
func (a *appendRounds) advance() {
	a.current, a.next = a.next, nil
	if a.current != nil {
		a.current.timeout.Stop()
		close(a.current.started)
	}
}

// awaitRound waits until a busy partition may append to remote storage. It returns nil if the append belongs to no
// round. Only the partition's committer may call it.
func (p *partition) awaitRound() *appendRound {
	if !p.server.isStorageRemote {
		return nil
	}
	p.mu.Lock()
	isBusy := len(p.commits.waiting) > 0 && time.Since(clocks.FromMonotonic(p.commits.endedAt)) < busyPartitionGap
	p.mu.Unlock()
	if !isBusy {
		return nil
	}
	return p.server.rounds.join()
}
