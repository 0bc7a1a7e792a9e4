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

// withDB opens the partition's file for reading and calls f, retrying while the file is locked. It returns ErrNoRoom
// if the partition was never used.
func (l *Log) withDB(partition int, f func(db *sql.DB) error) error {
	p, err := l.openFile(partition, false)
	if err != nil {
		return markDamaged(err)
	}
	if p == nil {
		return roomlog.ErrNoRoom
	}
	if err := p.withDB(func(db *sql.DB) error { return retryBusy(func() error { return f(db) }) }); err != nil {
		return fmt.Errorf("read partition %d: %w", partition, markDamaged(err))
	}
	return nil
}

// markDamaged wraps err in ErrDamaged if SQLite reports a corrupt file.
func markDamaged(err error) error {
	if hasCode(err, sqlite3.SQLITE_CORRUPT) || hasCode(err, sqlite3.SQLITE_NOTADB) {
		return fmt.Errorf("%w: %w", roomlog.ErrDamaged, err)
	}
	return err
}

// Head returns a room's newest position, topic and settings (facts).
func (l *Log) Head(ctx context.Context, partition int, room string) (at roomlog.Position, info roomlog.RoomInfo, err error) {
	err = l.withDB(partition, func(db *sql.DB) error {
		id, description, err := findRoom(ctx, db, room)
		if err != nil {
			return err
		}
		read := []roomlog.RoomInfo{{Name: room, Description: description}}
		if err := db.QueryRowContext(ctx, "SELECT "+firstSeqSQL+" FROM rooms WHERE id = ?", id).Scan(&read[0].First); err != nil {
			return err
		}
		if err := l.fileOf(partition).addFacts(ctx, db, read); err != nil {
			return err
		}
		info = read[0]
		var key int64
		err = db.QueryRowContext(ctx, "SELECT key, epoch FROM records WHERE key BETWEEN ? AND ? ORDER BY key DESC LIMIT 1", id<<roomShift, id<<roomShift|maxSeq).Scan(&key, &at.Epoch)
		at.Seq = uint64(key & maxSeq)
		return err
	})
	return at, info, err
}

// Creation returns the record that created a room.
func (l *Log) Creation(ctx context.Context, partition int, room string) (roomlog.Record, error) {
	records, err := l.readPage(ctx, partition, room, "SELECT * FROM records WHERE key BETWEEN ? AND ? LIMIT ?", 0, 0, 1, 1)
	if err != nil || len(records) == 0 {
		return roomlog.Record{Room: room}, err
	}
	return records[0], nil
}

// Read returns records with Seq >= from in ascending order.
func (l *Log) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	from = max(from, 1) // skip the creation record
	return l.readPage(ctx, partition, room, "SELECT * FROM records WHERE key BETWEEN ? AND ? ORDER BY key ASC LIMIT ?", from, maxSeq, limit, maxBytes)
}

// ReadBack returns the newest records with Seq < before in ascending order.
func (l *Log) ReadBack(ctx context.Context, partition int, room string, before uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	if before <= 1 {
		_, _, err := l.Head(ctx, partition, room)
		return nil, err
	}
	records, err := l.readPage(ctx, partition, room, "SELECT * FROM records WHERE key BETWEEN ? AND ? ORDER BY key DESC LIMIT ?", 1, min(before-1, maxSeq), limit, maxBytes)
	slices.Reverse(records)
	return records, err
}

// readPage runs query, which must select a key range of records, for a room's sequences between from and to. It stops
// after maxBytes of content.
func (l *Log) readPage(ctx context.Context, partition int, room, query string, from, to uint64, limit, maxBytes int) (records []roomlog.Record, err error) {
	err = l.withDB(partition, func(db *sql.DB) error {
		records = nil
		id, _, err := findRoom(ctx, db, room)
		if err != nil || from > maxSeq {
			return err
		}
		rows, err := db.QueryContext(ctx, query, id<<roomShift|int64(from), id<<roomShift|int64(to), limit)
		if err != nil {
			return err
		}
		defer rows.Close()
		for size := 0; size < maxBytes && rows.Next(); {
			r := roomlog.Record{Room: room}
			var key int64
			var kind int64
			if err := rows.Scan(&key, &r.Epoch, &kind, &r.User, &r.ID, &r.Time, &r.Content); err != nil {
				return err
			}
			r.Seq = uint64(key & maxSeq)
			r.Kind, r.Own = decodeKindAndAuth(kind)
			size += len(r.Content)
			records = append(records, r)
		}
		return rows.Err()
	})
	return records, err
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
	err = l.withDB(partition, func(db *sql.DB) error {
		rooms = nil
		rows, err := db.QueryContext(ctx, "SELECT name, description, "+firstSeqSQL+" FROM rooms WHERE name > ? ORDER BY name LIMIT ?", after, limit)
		if err != nil {
			return err
		}
		defer rows.Close()
		for rows.Next() {
			var r roomlog.RoomInfo
			if err := rows.Scan(&r.Name, &r.Description, &r.First); err != nil {
				return err
			}
			rooms = append(rooms, r)
		}
		if err := rows.Err(); err != nil {
			return err
		}
		return l.fileOf(partition).addFacts(ctx, db, rooms)
	})
	if errors.Is(err, roomlog.ErrNoRoom) {
		return nil, nil
	}
	return rooms, err
}
