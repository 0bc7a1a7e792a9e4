package shard

import (
	"context"
	"sync/atomic"
	"time"

	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/internal/ctxsync"
)

// Indexing, room lists and retention compete with chat for storage and CPU time. While appends are slow, all such work
// together takes one step per backgroundInterval. The tasks take turns, so each finishes even if the shard stays slow.
const (
	backgroundInterval = time.Second
	// Chat counts as slow after an append of slowAppend, until an append of fastAppend or for slowMemory.
	slowAppend, fastAppend, slowMemory = 200 * time.Millisecond, 20 * time.Millisecond, 8 * time.Second
)

// backgroundPacer makes a shard's background work yield to chat.
type backgroundPacer struct {
	slowAt atomic.Pointer[time.Time] // end of the last slow append; nil after a fast one
	turn   ctxsync.Mutex
}

func newBackgroundPacer() *backgroundPacer { return &backgroundPacer{turn: ctxsync.NewMutex()} }

// observeAppend records how long a successful append took.
func (b *backgroundPacer) observeAppend(took time.Duration) {
	if took >= slowAppend {
		b.slowAt.Store(new(time.Now()))
	} else if took <= fastAppend {
		b.slowAt.Store(nil)
	}
}

// isChatSlow reports whether appends succeed, but slowly.
func (b *backgroundPacer) isChatSlow() bool {
	at := b.slowAt.Load()
	return at != nil && time.Since(*at) < slowMemory
}

// yield waits until the caller may take its next step, or ctx ends.
func (b *backgroundPacer) yield(ctx context.Context) {
	if b.turn.Lock(ctx) != nil {
		return
	}
	defer b.turn.Unlock()
	if b.isChatSlow() {
		ctxtime.Sleep(ctx, backgroundInterval) //nolint:errcheck // the caller's step fails if ctx has ended
	}
}
