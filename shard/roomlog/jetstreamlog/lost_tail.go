package jetstreamlog

import (
	"context"
	"time"

	"positivity-exchange/resources/ctxtime"
)

// A stream seems to have lost acknowledged messages in two harmless situations. A leader that was cut off still
// replies for a moment when it returns, from the state that it had before. And a newly elected leader replies before
// it has caught up. Reporting ErrLostTail disconnects the partition's users, so the loss is confirmed first.

// tailCheckInterval is the time between the checks of endsBefore.
const tailCheckInterval = 50 * time.Millisecond

// endsBefore reports whether the partition's newest message has a stream sequence below seq, according to a leader that
// hears from a majority. In a replicated stream that must hold for the duration settle, during which no leader without
// a majority replies. The caller holds p.mu.
func (l *Log) endsBefore(ctx context.Context, p *partitionState, seq uint64, settle time.Duration) (bool, error) {
	for since := time.Now(); ; {
		newest, err := l.newestSeq(ctx, p, p.narrow)
		if err != nil || newest >= seq {
			return false, err
		}
		asked := time.Now()
		info, err := l.fetchInfo(ctx, p.stream, "", 0)
		if err == nil && !l.trustsLeader(info) {
			err = errNoMajority
		}
		switch {
		case err != nil:
			since = time.Now()
		case info.Config.Replicas <= 1 || asked.Sub(since) >= settle:
			return true, nil
		}
		if ctxtime.Sleep(ctx, tailCheckInterval) != nil {
			return false, unreachableError(p.stream, ctx.Err())
		}
	}
}
