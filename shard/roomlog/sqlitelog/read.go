package sqlitelog

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"

	sqlite3 "modernc.org/sqlite/lib"

	"positivity-exchange/shard/roomlog"
)

// findRoom returns a room's ID and topic, or ErrNoRoom.
func findRoom(ctx context.Context, q rowQuerier, name string) (id int64, description string, err error) {
	err = q.QueryRowContext(ctx, "SELECT id, description FROM rooms WHERE name = ?", name).Scan(&id, &description)
	if errors.Is(err, sql.ErrNoRows) {
		err = fmt.Errorf("%w: %s", roomlog.ErrNoRoom, name)
	}
	return id, description, err
}

// maxOpenAttempts times lockWait is how long a read waits for a process that is creating or recovering the file. On a busy
// host, that takes longer than a transaction may.
const maxOpenAttempts = 20

// withDB opens the partition's file for reading and calls f, retrying while the file is locked. It returns ErrNoRoom
// if the partition was never used.
func (l *Log) withDB(partition int, f func(db *pool) error) error {
	p, err := l.openFile(partition, false)
	for range maxOpenAttempts - 1 {
		if _, isBlocked := errors.AsType[*roomlog.BlockedError](err); !isBlocked {
			break
		}
		p, err = l.openFile(partition, false)
	}
	if err != nil {
		return markDamaged(err)
	}
	if p == nil {
		return roomlog.ErrNoRoom
	}
	if err := p.withDB(func(db *pool) error { return retryBusy(func() error { return f(db) }) }); err != nil {
		return fmt.Errorf("read partition %d: %w", partition, markDamaged(err))
	}
	return nil
}

// markDamaged wraps err in ErrDamaged if SQLite reports a corrupt file, or rejects a query because the schema is altered.
func markDamaged(err error) error {
	if hasCode(err, sqlite3.SQLITE_CORRUPT) || hasCode(err, sqlite3.SQLITE_NOTADB) || hasCode(err, sqlite3.SQLITE_ERROR) {
		return fmt.Errorf("%w: %w", roomlog.ErrDamaged, err)
	}
	return err
}

// markUnscannable wraps an error of Scan in ErrDamaged if a value has the wrong type, as in a row of zeros.
// database/sql has no type for that error, so it is whatever comes from neither SQLite nor the context.
func markUnscannable(err error) error {
	var fromSQLite interface{ Code() int }
	if err == nil || errors.As(err, &fromSQLite) || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	return fmt.Errorf("%w: %w", roomlog.ErrDamaged, err)
}

// Head returns a room's newest position, topic and settings (facts).
func (l *Log) Head(ctx context.Context, partition int, room string) (at roomlog.Position, info roomlog.RoomInfo, err error) {
	at, info, err = l.head(roomlog.Strictly(ctx), partition, room)
	l.damage.Observe(partition, err, func(ctx context.Context) error {
		_, _, err := l.head(roomlog.Strictly(ctx), partition, room)
		return err
	})
	if errors.Is(err, roomlog.ErrDamaged) && !roomlog.IsStrict(ctx) {
		return l.head(ctx, partition, room)
	}
	return at, info, err
}

func (l *Log) head(ctx context.Context, partition int, room string) (at roomlog.Position, info roomlog.RoomInfo, err error) {
	p := l.fileOf(partition)
	err = l.withDB(partition, func(db *pool) error {
		id, description, err := findRoom(ctx, db, room)
		if err != nil {
			return err
		}
		read := []roomlog.RoomInfo{{Name: room, Description: description}}
		if read[0].First, err = oldestSeq(ctx, db, id); err != nil {
			return err
		}
		if err := p.addFacts(ctx, db, read); err != nil {
			return err
		}
		info = read[0]
		isKnown := true
		if roomlog.IsStrict(ctx) {
			at, err = newestPosition(ctx, db, id, room)
		} else {
			at, isKnown, err = salvageEnd(ctx, db, id, room)
		}
		if err == nil {
			p.setLacksEnd(room, !isKnown)
		}
		return err
	})
	return at, info, err
}

// newestPosition returns the verified position of a room's newest record. It does not read that record's content.
func newestPosition(ctx context.Context, db *pool, roomID int64, room string) (roomlog.Position, error) {
	const query = "SELECT key, epoch, kind, user, id, time FROM records WHERE key BETWEEN ? AND ? ORDER BY key DESC LIMIT 1"
	r := roomlog.Record{Room: room}
	var key, kind int64
	err := db.QueryRowContext(ctx, query, roomID<<roomShift, roomID<<roomShift|maxSeq).Scan(&key, &r.Epoch, &kind, &r.User, &r.ID, &r.Time)
	r.Seq = uint64(key & maxSeq)
	r.Kind, r.Own = decodeKind(kind)
	isAltered := err == nil && !isIntact(&r, kind&^contentSumBits)
	if isAltered || errors.Is(err, sql.ErrNoRows) { // Even an empty room has its creation record.
		return roomlog.Position{}, fmt.Errorf("%w: the newest record of room %s is unreadable", roomlog.ErrDamaged, room)
	}
	return roomlog.Position{Seq: r.Seq, Epoch: r.Epoch}, markUnscannable(err)
}

// Creation returns the record that created a room.
func (l *Log) Creation(ctx context.Context, partition int, room string) (roomlog.Record, error) {
	records, err := l.readPage(ctx, partition, pageQuery{room: room, limit: 1, maxBytes: 1})
	if err != nil || len(records) == 0 {
		return roomlog.Record{Room: room}, err
	}
	return records[0], nil
}

// Read returns records with Seq >= from in ascending order.
func (l *Log) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	from = max(from, 1) // skip the creation record
	return l.readPage(ctx, partition, pageQuery{room: room, from: from, to: maxSeq, limit: limit, maxBytes: maxBytes})
}

// ReadBack returns the newest records with Seq < before in ascending order.
func (l *Log) ReadBack(ctx context.Context, partition int, room string, before uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	if before <= 1 {
		_, _, err := l.Head(ctx, partition, room)
		return nil, err
	}
	q := pageQuery{room: room, from: 1, to: min(before-1, maxSeq), backward: true, limit: limit, maxBytes: maxBytes}
	records, err := l.readPage(ctx, partition, q)
	slices.Reverse(records)
	return records, err
}

// readPage returns a page of records in the order in which they were read. It stops after q.maxBytes of content.
func (l *Log) readPage(ctx context.Context, partition int, q pageQuery) (records []roomlog.Record, err error) {
	records, err = l.readPageWith(ctx, partition, q, pageQuery.runVerified)
	if !errors.Is(err, roomlog.ErrDamaged) {
		return records, err
	}
	l.damage.Observe(partition, err, func(ctx context.Context) error {
		_, err := l.readPageWith(ctx, partition, q, pageQuery.runVerified)
		return err
	})
	if roomlog.IsStrict(ctx) {
		return nil, err
	}
	return l.readPageWith(ctx, partition, q, pageQuery.salvage)
}

// pageReader is a way to read a page of the room with the given ID.
type pageReader func(q pageQuery, ctx context.Context, db *pool, roomID int64) ([]roomlog.Record, error)

func (l *Log) readPageWith(ctx context.Context, partition int, q pageQuery, read pageReader) (records []roomlog.Record, err error) {
	err = l.withDB(partition, func(db *pool) error {
		id, _, err := findRoom(ctx, db, q.room)
		if err == nil && q.from <= maxSeq {
			records, err = read(q, ctx, db, id)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return records, nil
}

// runVerified reads the page, and returns an error if any of its records is damaged or missing.
func (q pageQuery) runVerified(ctx context.Context, db *pool, roomID int64) ([]roomlog.Record, error) {
	records, isFull, err := q.run(ctx, db, roomID)
	if err != nil || q.limit < 1 || q.maxBytes < 1 {
		return records, err
	}
	if q.to == 0 && len(records) == 0 {
		return nil, fmt.Errorf("%w: room %s lacks the record of its creation", roomlog.ErrDamaged, q.room)
	}
	return records, q.checkComplete(ctx, db, roomID, records, isFull)
}

// run reads the page. isFull reports whether it has reached one of its limits.
func (q pageQuery) run(ctx context.Context, db *pool, roomID int64) (records []roomlog.Record, isFull bool, err error) {
	query := "SELECT * FROM records WHERE key BETWEEN ? AND ? ORDER BY key ASC LIMIT ?"
	run := db.QueryContext
	if q.backward {
		query = "SELECT * FROM records WHERE key BETWEEN ? AND ? ORDER BY key DESC LIMIT ?"
	} else if q.onlySettings {
		query = fmt.Sprintf("SELECT * FROM records WHERE key BETWEEN ? AND ? AND kind & %d IN (%d, %d, %d) ORDER BY key LIMIT ?",
			kindBits, roomlog.KindCreated, roomlog.KindTopic, roomlog.KindSet)
		run = db.DB.QueryContext // It may pass all of the room's messages.
	}
	rows, err := run(ctx, query, roomID<<roomShift|int64(q.from), roomID<<roomShift|int64(q.to), q.limit)
	if err != nil {
		return nil, false, err
	}
	defer rows.Close()
	size := 0
	for size < q.maxBytes && rows.Next() {
		found, err := scanRow(rows)
		if err != nil {
			return nil, false, err
		}
		r, ok := found.record(q.room)
		if !ok {
			return nil, false, &roomlog.GapError{Room: q.room, From: r.Seq, To: r.Seq}
		}
		size += len(r.Content)
		records = append(records, r)
	}
	return records, size >= q.maxBytes || len(records) == q.limit, rows.Err()
}

// closeAfterRead returns a function to call after a read. If the partition's file was closed before the read, that
// function closes it again, so that callers that scan all partitions do not keep every file open. A file that still
// has a write-ahead log, as after a crash, is left for the checkpointer to close: closing it writes a checkpoint, and
// the caller would have to wait for every file to sync.
func (l *Log) closeAfterRead(partition int) func() {
	p := l.fileOf(partition)
	if p.isOpen() || !p.hasEmptyWAL() {
		return func() {}
	}
	return func() { l.logClose(p, p.closeIfNoWrites()) }
}

// Rooms lists rooms by name.
func (l *Log) Rooms(ctx context.Context, partition int, after string, limit int) (rooms []roomlog.RoomInfo, err error) {
	defer l.closeAfterRead(partition)()
	err = l.withDB(partition, func(db *pool) error {
		rooms, err = listRooms(ctx, db, after, limit)
		if err != nil {
			return err
		}
		return l.fileOf(partition).addFacts(ctx, db, rooms)
	})
	if errors.Is(err, roomlog.ErrNoRoom) {
		return nil, nil
	}
	l.damage.Observe(partition, err, func(ctx context.Context) error {
		_, err := l.Rooms(ctx, partition, after, limit)
		return err
	})
	return rooms, err
}

// listRooms is Rooms without the settings.
func listRooms(ctx context.Context, db *pool, after string, limit int) (rooms []roomlog.RoomInfo, err error) {
	rooms, err = queryRooms(ctx, db, firstSeqSQL, after, limit)
	if !errors.Is(markDamaged(err), roomlog.ErrDamaged) {
		return rooms, err
	}
	// The damage may be in one room's oldest records, which must not hide the other rooms.
	rooms, err = queryRooms(ctx, db, "id", after, limit)
	for i := 0; i < len(rooms) && err == nil; i++ {
		rooms[i].First, err = oldestSeq(ctx, db, int64(rooms[i].First))
	}
	return rooms, err
}

// queryRooms reads the table of rooms, and sets RoomInfo.First to an SQL expression.
func queryRooms(ctx context.Context, db *pool, firstSQL, after string, limit int) (rooms []roomlog.RoomInfo, err error) {
	rows, err := db.QueryContext(ctx, "SELECT name, description, "+firstSQL+" FROM rooms WHERE name > ? ORDER BY name LIMIT ?", after, limit)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var r roomlog.RoomInfo
		if err := rows.Scan(&r.Name, &r.Description, &r.First); err != nil {
			return nil, markUnscannable(err)
		}
		rooms = append(rooms, r)
	}
	return rooms, rows.Err()
}
