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

// purgeEvery is the number of read positions after which eraseNextText purges, so that it need not start over after a
// failure.
const purgeEvery = 5000

// eraseTrimmed overwrites the records of a personal room that precede first and may hold private text.
func (e *erasure) eraseTrimmed(ctx context.Context, room string, first uint64) error {
	if !comms.IsPersonal(room) || e.p.denyDelete {
		return nil
	}
	var singles []uint64
	err := e.inTurn(ctx, func(ctx context.Context) (err error) {
		singles, err = e.singlesBefore(ctx, e.p, room, first)
		return err
	})
	var subjects []string
	for _, seq := range singles {
		subjects = append(subjects, singleSubject(e.p, room, seq))
	}
	for _, subject := range append(subjects, roomSubject(e.p, room)) {
		for from := uint64(1); from > 0 && err == nil; {
			err = e.inTurn(ctx, func(ctx context.Context) (err error) {
				from, err = e.eraseNextText(ctx, room, subject, from, first)
				return err
			})
			if err == nil && e.p.urgent.isWaiting() {
				err = e.eraseListed(ctx)
			}
		}
	}
	return err
}

// eraseNextText erases the next message of a subject that may hold private text, if all its records precede first. It starts
// at the stream sequence from, and returns the one at which to continue, or 0 at the end.
func (e *erasure) eraseNextText(ctx context.Context, room, subject string, from, first uint64) (next uint64, err error) {
	for range purgeEvery {
		m, err := e.getFromLeader(ctx, e.p.stream, getMessageRequest{Seq: from, NextFor: subject})
		if errors.Is(err, errNoMessage) {
			return 0, nil
		}
		if err != nil {
			return 0, err
		}
		records, err := decodeRecords(room, m)
		if err != nil || records[len(records)-1].Seq >= first {
			return 0, err
		}
		from = m.streamSeq + 1
		if slices.ContainsFunc(records, mayHoldText) {
			return from, e.onAllReplicas(ctx, func(ctx context.Context) error { return e.overwrite(ctx, m.streamSeq) })
		}
	}
	return from, e.purge(ctx, e.p.stream, subject, from)
}

func mayHoldText(r roomlog.Record) bool {
	fact, _ := r.Fact()
	return r.Content != "" && !r.IsDeleted() && !roomlog.IsReadPosition(fact)
}
