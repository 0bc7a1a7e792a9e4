package jetstreamlog

import (
	"context"
	"errors"
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// Deleting an account must erase its former settings, such as statuses, but a purged message can no longer be
// overwritten. The records that Cut has removed from a personal room are therefore erased before the purge. Read
// positions are only purged: they hold no text, they are most of the records, and each erasure rewrites a block file.

// purgeEvery is the number of NATS messages after which eraseTrimmed purges, so that it need not start over after a
// timeout.
const purgeEvery = 5000

// eraseTrimmed overwrites the removed records of a personal room that may hold private text.
func (l *Log) eraseTrimmed(ctx context.Context, p *partitionState, epoch uint64, room string) error {
	if !comms.IsPersonal(room) || p.denyDelete {
		return nil
	}
	first, err := l.readFirstSeq(ctx, p, room)
	if err != nil {
		return err
	}
	singles, err := l.singlesBefore(ctx, p, room, first)
	if err != nil {
		return err
	}
	for _, seq := range singles {
		if err := l.eraseTextBefore(ctx, p, epoch, room, singleSubject(p, room, seq), first); err != nil {
			return err
		}
	}
	return l.eraseTextBefore(ctx, p, epoch, room, roomSubject(p, room), first)
}

// eraseTextBefore erases the messages of a subject that may hold private text, and whose records all precede first.
func (l *Log) eraseTextBefore(ctx context.Context, p *partitionState, epoch uint64, room, subject string, first uint64) error {
	for from, count := uint64(1), 1; ; count++ {
		m, err := l.getFromLeader(ctx, p.stream, getMessageRequest{Seq: from, NextFor: subject})
		if errors.Is(err, errNoMessage) {
			return nil
		}
		if err != nil {
			return err
		}
		records, err := decodeRecords(room, m)
		if err != nil || records[len(records)-1].Seq >= first {
			return err
		}
		from = m.streamSeq + 1
		if slices.ContainsFunc(records, mayHoldText) {
			err = l.eraseOnAllReplicas(ctx, p, epoch, m.streamSeq)
		}
		if err == nil && count%purgeEvery == 0 {
			err = l.purge(ctx, p.stream, subject, from)
		}
		if err != nil {
			return err
		}
	}
}

func mayHoldText(r roomlog.Record) bool {
	fact, _ := r.Fact()
	return r.Content != "" && !r.IsDeleted() && !roomlog.IsReadPosition(fact)
}

// eraseOnAllReplicas erases a message, provided that no replica would miss that.
func (l *Log) eraseOnAllReplicas(ctx context.Context, p *partitionState, epoch, streamSeq uint64) error {
	ctx, done, err := l.beginErasing(ctx, p, epoch)
	if err != nil {
		return err
	}
	defer done()
	return l.eraseMessage(ctx, p.stream, streamSeq)
}
