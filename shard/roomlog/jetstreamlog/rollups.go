package jetstreamlog

import (
	"context"
	"fmt"
	"strconv"

	"github.com/nats-io/nats.go"
)

// Settings, owner records and erasure lists replace their predecessors, normally with a rollup: a header that makes
// NATS purge the subject's earlier messages. For a rollup, every replica loads all blocks since the subject's previous
// rollup, and accepts no write meanwhile. If those would be many, the new message is stored without one, and its
// predecessor is deleted afterwards, which loads one block. Reads use a subject's newest message, so a predecessor that
// is left behind costs only its space.

const (
	// rollupRange is the largest distance, in stream sequences, that a rollup may cover. It is about half a block.
	rollupRange = 10_000
	// headerReplaces has the stream sequence of the predecessor that is deleted once the message is stored.
	headerReplaces = "Px-Replaces"
)

// mayRollUp reports whether to use a rollup that reaches back to a stream sequence.
func (l *Log) mayRollUp(p *partitionState, since uint64) bool {
	return p.denyDelete || l.isRecent(p.stream, since)
}

// isRecent reports whether a message is probably in one of its stream's two newest blocks.
func (l *Log) isRecent(stream string, streamSeq uint64) bool {
	return l.streamEnds[stream].Load() < streamSeq+l.rollupRange
}

// limitRollup replaces the rollup of m by the deletion of former, its subject's newest message, if that costs less.
func (l *Log) limitRollup(p *partitionState, m *nats.Msg, former message) {
	var previousRollup uint64
	if former.header.Get(headerRollup) != "" {
		previousRollup = former.streamSeq
	}
	if former.streamSeq > 0 && !l.mayRollUp(p, previousRollup) {
		replaceOnly(m, former)
	}
}

// replaceOnly makes m replace former, but no earlier message of its subject.
func replaceOnly(m *nats.Msg, former message) {
	m.Header.Del(headerRollup)
	m.Header.Set(headerReplaces, strconv.FormatUint(former.streamSeq, 10))
}

// omitCostlyRollup is for rare, small messages whose predecessors are not worth finding.
func (l *Log) omitCostlyRollup(p *partitionState, m *nats.Msg) {
	if !l.mayRollUp(p, 0) {
		m.Header.Del(headerRollup)
	}
}

// observeEnd records a recent stream sequence of a stream.
func (l *Log) observeEnd(stream string, streamSeq uint64) {
	if end := l.streamEnds[stream]; end != nil {
		end.Store(streamSeq)
	}
}

// deleteReplaced deletes the predecessors that a stored write names, in the background. Close waits for that.
func (l *Log) deleteReplaced(w write) {
	for _, m := range w.msgs {
		header := m.Header.Get(headerReplaces)
		if header == "" {
			continue
		}
		ctx, done, err := l.calls.begin(context.Background(), readTimeout)
		if err != nil {
			return
		}
		go func() {
			defer done()
			if err := l.deleteFormer(ctx, w.stream, m.Subject, header); err != nil {
				l.logger.Debug("cannot delete a replaced message; it stays in the stream", "subject", m.Subject, "err", err)
			}
		}()
	}
}

// deleteFormer deletes a message if the leader confirms that its subject has a newer one. It does not retry, because the
// sequence may belong to another message after an outage.
func (l *Log) deleteFormer(ctx context.Context, stream, subject, streamSeq string) error {
	former, err := l.getFromLeaderOnce(ctx, stream, fmt.Appendf(nil, `{"seq":%s}`, streamSeq))
	if err != nil || former.subject != subject {
		return err
	}
	newest, err := l.getFromLeaderOnce(ctx, stream, fmt.Appendf(nil, `{"last_by_subj":%q}`, subject))
	if err != nil || newest.streamSeq <= former.streamSeq {
		return err
	}
	return l.requestRemoval(ctx, stream, l.eraseSubject(stream), fmt.Sprintf(`{"seq":%d,"no_erase":true}`, former.streamSeq))
}
