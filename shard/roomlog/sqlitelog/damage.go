package sqlitelog

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"sync"
	"time"

	"positivity-exchange/shard/roomlog"
)

// damageRemedy is the fix for a damaged partition file.
const damageRemedy = "check the disk; stop px, and run px repair with a backup (see px help repair.md)"

// zeroedText marks a zeroed sector within a long text, for records without a checksum. Users cannot send this character.
const zeroedText = "\x00\x00\x00\x00\x00\x00\x00\x00"

// pageQuery selects a page of a room's records: the oldest or the newest with sequences between from and to.
type pageQuery struct {
	room            string
	from, to        uint64
	backward        bool
	limit, maxBytes int
	onlySettings    bool // skip the records that set neither the topic nor a setting; only for run
}

// checkComplete returns an error if records are missing from a page, which is in the order in which it was read. SQLite
// does not notice rows that were overwritten with zeros: it skips them, or ends the page there.
func (q pageQuery) checkComplete(ctx context.Context, db *pool, roomID int64, page []roomlog.Record, isFull bool) error {
	start, step := q.from, uint64(1)
	if q.backward {
		start, step = q.to, ^uint64(0) // adding it subtracts 1
	}
	if len(page) == 0 || page[0].Seq != start {
		mayBeNew := q.backward || len(page) == 0
		if err := q.checkAbsent(ctx, db, roomID, start, mayBeNew); err != nil || len(page) == 0 {
			return err
		}
	}
	next := page[0].Seq
	for _, r := range page {
		switch {
		case r.Seq == next:
			next += step
		case q.backward && r.Seq < next:
			return &roomlog.GapError{Room: q.room, From: r.Seq + 1, To: next}
		case !q.backward && r.Seq > next:
			return &roomlog.GapError{Room: q.room, From: next, To: r.Seq - 1}
		default:
			return fmt.Errorf("%w: the records of room %s are out of order at %d", roomlog.ErrDamaged, q.room, next)
		}
	}
	if isFull || next < q.from || next > q.to {
		return nil
	}
	return q.checkAbsent(ctx, db, roomID, next, !q.backward)
}

// checkAbsent returns an error if a record that a page lacks lies between the room's oldest and newest records. With
// mayBeNew, it may have been appended since. One statement reads both ends, because Cut and Append move them.
func (q pageQuery) checkAbsent(ctx context.Context, db *pool, roomID int64, seq uint64, mayBeNew bool) error {
	if seq == 0 || seq >= maxSeq {
		return nil
	}
	base := roomID << roomShift
	key := base | int64(seq)
	var oldest, next sql.NullInt64
	err := db.QueryRowContext(ctx, `SELECT (SELECT min(key) FROM records WHERE key BETWEEN ?1 AND ?3),
		(SELECT min(key) FROM records WHERE key BETWEEN ?2 AND ?3)`, base|1, key, base|maxSeq).Scan(&oldest, &next)
	if err != nil || !next.Valid || oldest.Int64 > key || next.Int64 == key && mayBeNew {
		return err
	}
	return &roomlog.GapError{Room: q.room, From: seq, To: uint64(max(next.Int64-1, key) - base)}
}

// countStraysSQL subtracts from the number of rows those that reads can reach: each room's creation record, and the
// range from its oldest to its newest record. One statement reads both, because Cut and Append change them.
const countStraysSQL = "SELECT (SELECT count(*) FROM records) - count(*) - " +
	"coalesce(sum(" + newestKeySQL + " - " + oldestKeySQL + " + 1), 0) FROM rooms"

// FindStrays implements roomlog.StrayFinder.
func (l *Log) FindStrays(ctx context.Context, partition int) error {
	defer l.closeAfterRead(partition)()
	var strays int64
	err := l.withDB(partition, func(db *pool) error { return db.DB.QueryRowContext(ctx, countStraysSQL).Scan(&strays) })
	if err == nil && strays > 0 {
		err = fmt.Errorf("%w: a record's room or sequence is unreadable", roomlog.ErrDamaged)
	}
	if err == nil { // This compares each room's name with its copy in the index.
		err = l.withDB(partition, func(db *pool) error { return checkIntegrity(ctx, db, "rooms") })
	}
	l.damage.Observe(partition, err, func(ctx context.Context) error { return l.FindStrays(ctx, partition) })
	return err
}

// checkIntegrity makes SQLite verify a table with its indexes, or the whole file if scope is a number of errors.
func checkIntegrity(ctx context.Context, db *pool, scope string) error {
	var result string
	err := db.DB.QueryRowContext(ctx, "PRAGMA integrity_check("+scope+")").Scan(&result)
	if err == nil && result != "ok" {
		return fmt.Errorf("%w: SQLite has found an inconsistent table", roomlog.ErrDamaged)
	}
	return err
}

// The scrub reads all records once a day, so that damage is found in rooms that no user reads. Each health check
// continues it for scrubSlice, in pages, so that it never holds up a checkpoint for long.
const (
	scrubInterval = 24 * time.Hour
	scrubSlice    = 20 * time.Millisecond
	scrubRecords  = 1000
)

// scrubCursor is the position of the scrub.
type scrubCursor struct {
	mu        sync.Mutex // held while scrubbing
	finished  time.Time  // when the last pass ended
	partition int
	room      string          // the room being read, or the previous one if replay is nil
	replay    *roomlog.Replay // of the records that have been read
}

// scrub continues to read the given partitions, which are sorted. The reads themselves record any damage.
func (l *Log) scrub(ctx context.Context, partitions []int) {
	c := &l.scrubbed
	if !c.mu.TryLock() {
		return
	}
	defer c.mu.Unlock()
	if !c.finished.IsZero() && time.Since(c.finished) < scrubInterval {
		return
	}
	deadline := time.Now().Add(scrubSlice)
	for _, partition := range partitions {
		if partition < c.partition {
			continue
		}
		if partition > c.partition {
			c.partition, c.room, c.replay = partition, "", nil
		}
		if !l.scrubPartition(ctx, c, deadline) {
			return
		}
	}
	c.finished, c.partition, c.room, c.replay = time.Now(), 0, "", nil
}

// scrubPartition reads from the cursor until the deadline, and reports whether it has finished the partition. An error
// ends only its room.
func (l *Log) scrubPartition(ctx context.Context, c *scrubCursor, deadline time.Time) (finished bool) {
	defer l.closeAfterRead(c.partition)()
	for time.Now().Before(deadline) {
		if c.replay == nil {
			rooms, err := l.Rooms(ctx, c.partition, c.room, 1)
			if err != nil || len(rooms) == 0 || rooms[0].Name <= c.room {
				l.FindStrays(ctx, c.partition) //nolint:errcheck // it records any damage
				return true
			}
			c.room, c.replay = rooms[0].Name, &roomlog.Replay{}
		}
		corrections, isDone, err := l.continueReplay(ctx, c.partition, c.room, c.replay)
		if err == nil && !corrections.IsEmpty() {
			err = l.correctSettings(c.partition, c.room, c.replay.Next()-1, corrections)
			if errors.Is(err, errRoomChanged) {
				continue
			}
			if err != nil {
				l.observeWrongSettings(c.partition, c.room)
			}
		}
		if isDone || err != nil {
			c.replay = nil
		}
	}
	return false
}

// observeWrongSettings reports a fault for as long as a room's settings differ from its records.
func (l *Log) observeWrongSettings(partition int, room string) {
	wrong := fmt.Errorf("%w: the settings of room %s differ from its records", roomlog.ErrDamaged, room)
	l.damage.Observe(partition, wrong, func(ctx context.Context) error {
		corrections, err := l.CheckSettings(ctx, partition, room)
		if err == nil && !corrections.IsEmpty() {
			return wrong
		}
		return err
	})
}
