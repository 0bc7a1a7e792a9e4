package sqlitelog

import (
	"context"
	"errors"
	"fmt"
	"time"

	"positivity-exchange/shard/failpoint"
	"positivity-exchange/shard/roomlog"
)

// Expressions for a query on the rooms table. They ignore a room's creation record. SQLite trusts the order of keys,
// so it can return a row whose damaged key is in another room, or above the next row's. "+key" makes it compare instead.
const (
	inRoomSQL    = " FROM records WHERE key > rooms.id << 40 AND key < (rooms.id + 1) << 40 AND +key >> 40 = rooms.id"
	newestKeySQL = "(SELECT max(key)" + inRoomSQL + ")"
	oldestKeySQL = "(SELECT min(+key) FROM (SELECT key" + inRoomSQL + " ORDER BY key LIMIT 2))"

	// firstSeqSQL yields the sequence of a truncated room's oldest record, and otherwise 0. Truncation is not recorded
	// anywhere else.
	firstSeqSQL = "coalesce(nullif(" + oldestKeySQL + " & 0xFFFFFFFFFF, 1), 0)"
)

// Limits for each of the transactions in which Cut removes records.
const (
	truncateMaxRows     = 2000                  // maximum number of rows
	truncateInitialRows = 50                    // rows in the first transaction; few, since they may be large
	truncateTxTarget    = 10 * time.Millisecond // target transaction time, since appends wait; if exceeded, the next has fewer rows
)

// Cut removes the oldest records of a room.
func (l *Log) Cut(ctx context.Context, partition int, epoch uint64, room string, before uint64) error {
	if err := roomlog.CheckCut(room); err != nil {
		return err
	}
	p := l.fileOf(partition)
	for rows, more := int64(truncateInitialRows), true; more; {
		if err := ctx.Err(); err != nil {
			return fmt.Errorf("%w: %w", roomlog.ErrRefused, err)
		}
		var began time.Time
		known, err := p.appendTx(false, func(w *writer) (err error) {
			began = time.Now()
			more, err = w.truncate(epoch, room, min(before, maxSeq), rows)
			return err
		})
		if rows = min(2*rows, truncateMaxRows); time.Since(began) > truncateTxTarget {
			rows = max(rows/4, 1)
		}
		if err == nil && p.walSize() > maxWAL { // otherwise an append would have to checkpoint a large WAL
			err = p.checkpoint(ctx)
		}
		if err != nil {
			return l.writeError("cannot remove old records of", partition, known, err)
		}
	}
	return nil
}

// truncate removes up to rows of a room's oldest records with sequences below before. It reports whether more remain.
func (w *writer) truncate(epoch uint64, room string, before uint64, rows int64) (more bool, err error) {
	if err := w.checkOwner(epoch); err != nil {
		return false, err
	}
	id, err := w.roomID(room)
	if err != nil {
		return false, err
	}
	if id == 0 {
		return false, fmt.Errorf("%w: %s", roomlog.ErrNoRoom, room)
	}
	oldest, newest, err := w.keyRange(id)
	end := min(id<<roomShift|int64(before), newest)
	if err != nil || oldest >= end {
		return false, err
	}
	to := min(end, oldest+rows)
	if err := w.conn.Exec(fmt.Sprintf("DELETE FROM records WHERE key >= %d AND key < %d", oldest, to)); err != nil {
		return false, err
	}
	failpoint.Hit("roomlog.cut.inTx")
	return to < end, nil
}

// keyRange returns the keys of a room's oldest and newest records, or zeros if it has none.
func (w *writer) keyRange(room int64) (oldest, newest int64, err error) {
	s, err := w.conn.Prepare(`SELECT
		(SELECT key FROM records WHERE key > ?1 AND key <= ?2 ORDER BY key LIMIT 1),
		(SELECT key FROM records WHERE key > ?1 AND key <= ?2 ORDER BY key DESC LIMIT 1)`)
	if err != nil {
		return 0, 0, err
	}
	if err = errors.Join(s.BindInt(1, room<<roomShift), s.BindInt(2, room<<roomShift|maxSeq)); err == nil {
		if _, err = s.Step(); err == nil {
			oldest, newest = s.Int(0), s.Int(1)
		}
		s.Reset()
	}
	return oldest, newest, errors.Join(err, s.Close())
}
