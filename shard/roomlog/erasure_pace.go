package roomlog

import (
	"context"
	"time"
)

// On NATS, each erased message makes every replica rewrite a block of megabytes. Such a log therefore erases in turns,
// and its caller decides when each turn begins.

// Backlog describes the erasure that remains in a partition, or of a file.
type Backlog struct {
	Count int       // records or chunks; an estimate
	Since time.Time // when the oldest of them was deleted

	// IsUrgent reports whether a message that was deleted on its own is waiting. It may be nil.
	IsUrgent func() bool
	// LacksSpace means that storage is nearly full, so erasure must not be slowed down.
	LacksSpace bool
}

// Pacer waits for the next turn. After the turn, the log calls end with the number of blocks that it has rewritten.
type Pacer func(context.Context, Backlog) (end func(blocks int), err error)

type pacerKey struct{}

// WithPacer returns a context for Log.Erase, or for the deletion of a file. Logs that do not rewrite blocks ignore it.
func WithPacer(ctx context.Context, pacer Pacer) context.Context {
	return context.WithValue(ctx, pacerKey{}, pacer)
}

// AwaitTurn calls the Pacer of ctx. Without one, the turn begins at once.
func AwaitTurn(ctx context.Context, backlog Backlog) (end func(blocks int), err error) {
	if pacer, ok := ctx.Value(pacerKey{}).(Pacer); ok {
		return pacer(ctx, backlog)
	}
	return func(int) {}, nil
}

// Blanker is implemented by logs with read caches, which keep the text of a closed room until it is replaced.
type Blanker interface {
	// Blank replaces the text of a closed room without waiting for a turn. Erase also does that first.
	Blank(ctx context.Context, partition int, epoch uint64, room string) error
}

// Rewriter is implemented by logs in which Erase rewrites the whole partition.
type Rewriter interface {
	// RewriteSize returns how many bytes Erase would rewrite now, or 0 if that is unknown.
	RewriteSize(ctx context.Context, partition int) int64
}
