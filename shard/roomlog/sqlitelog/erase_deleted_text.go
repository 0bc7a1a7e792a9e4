package sqlitelog

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// createUnerased creates the table that tracks pending erasure, with one row per replaced record. It is created on
// first use, so that older files need no migration.
const createUnerased = "CREATE TABLE IF NOT EXISTS unerased (change INTEGER PRIMARY KEY)"

// insertUnerased marks the file as needing erasure.
const insertUnerased = "INSERT INTO unerased DEFAULT VALUES"

// replaceRecord stores a changed message in place of the record with the same sequence. If erase is true, old text
// that disappears is marked for erasure. Changes are rare, so the statements are prepared on each call.
func (w *writer) replaceRecord(room int64, epoch uint64, r *roomlog.Record, erase bool) error {
	if r.Epoch != 0 {
		epoch = r.Epoch
	}
	stored, found, err := w.firstRecordFrom(room, r.Seq)
	if err != nil {
		return err
	}
	if !found {
		// An import or a migration adds a message that was changed elsewhere. There is no old text, and marking the
		// file would make Erase rewrite all of it.
		return w.insertRecord(room, epoch, r)
	}
	isTruncated := stored.Seq != r.Seq
	if erase && (isTruncated || !r.Retains(&stored)) {
		for _, query := range []string{createUnerased, insertUnerased} {
			if err := w.conn.Exec(query); err != nil {
				return err
			}
		}
	}
	if isTruncated { // Do not restore a record that truncation has removed.
		return nil
	}
	replace, err := w.conn.Prepare("REPLACE INTO records VALUES (?, ?, ?, ?, ?, ?, ?)")
	if err != nil {
		return err
	}
	return errors.Join(runWithRecord(replace, room, epoch, r), replace.Close())
}

// firstRecordFrom returns the sequence, kind and content of a room's first record whose sequence is at least from.
func (w *writer) firstRecordFrom(room int64, from uint64) (r roomlog.Record, found bool, err error) {
	s, err := w.conn.Prepare("SELECT key, kind, content FROM records WHERE key BETWEEN ? AND ? ORDER BY key LIMIT 1")
	if err != nil {
		return r, false, err
	}
	err = errors.Join(s.BindInt(1, room<<roomShift|int64(from)), s.BindInt(2, room<<roomShift|maxSeq))
	if err == nil {
		found, err = s.Step()
	}
	if found {
		r.Seq, r.Content = uint64(s.Int(0)&maxSeq), strings.Clone(s.Text(2))
		r.Kind, r.Own = decodeKind(s.Int(1))
	}
	return r, found, errors.Join(err, s.Close())
}

// Erase overwrites the text of replaced records and closed rooms in the partition's files. This requires VACUUM,
// because SQLite leaves copies behind when it moves records between pages.
func (l *Log) Erase(ctx context.Context, partition int, epoch uint64) error {
	p := l.fileOf(partition)
	err := p.withDB(func(db *pool) error {
		p.writeMu.Lock()
		defer p.writeMu.Unlock()
		conn, err := db.Conn(ctx)
		if err != nil {
			return err
		}
		defer conn.Close()
		return p.erase(ctx, conn, epoch)
	})
	p.noteFailedSync(err)
	return l.writeError("cannot erase the text of deleted messages in", partition, true, err)
}

// HasUnerased reports whether the partition's files may contain text that should be erased.
func (l *Log) HasUnerased(ctx context.Context, partition int) (has bool, err error) {
	defer l.closeAfterRead(partition)()
	err = l.withDB(partition, func(db *pool) error {
		found, err := findUnerased(ctx, db)
		has = found.any()
		return err
	})
	if errors.Is(err, roomlog.ErrNoRoom) {
		return false, nil
	}
	return has, err
}

// RewriteSize implements roomlog.Rewriter.
func (l *Log) RewriteSize(ctx context.Context, partition int) (size int64) {
	if has, _ := l.HasUnerased(ctx, partition); has { // Erase reports any error.
		l.withDB(partition, func(db *pool) error { //nolint:errcheck // as above
			return db.QueryRowContext(ctx, selectUsedBytes).Scan(&size)
		})
	}
	return size
}

const selectUsedBytes = "SELECT (page_count - freelist_count) * page_size FROM pragma_page_count, pragma_freelist_count, pragma_page_size"

// pendingErasure is the erasure work pending in a partition file.
type pendingErasure struct {
	newestChange int64 // highest row of the unerased table, or 0; later rows wait for the next Erase
	closedRoom   int64 // ID of a closed room that still has its text, or 0
	mostlyFree   bool  // most pages are free, so VACUUM would shrink the file
}

func (u pendingErasure) any() bool { return u != pendingErasure{} }

// findUnerased reads the pending erasure work. The tables that it queries may not exist yet.
func findUnerased(ctx context.Context, q rowQuerier) (found pendingErasure, err error) {
	if err := q.QueryRowContext(ctx, "SELECT 2 * freelist_count > page_count FROM pragma_freelist_count, pragma_page_count").Scan(&found.mostlyFree); err != nil {
		return found, err
	}
	for _, look := range []struct {
		table, query string
		into         *int64
	}{
		{"unerased", "SELECT coalesce(max(change), 0) FROM unerased", &found.newestChange},
		{"facts", "SELECT coalesce(max(room), 0) FROM facts WHERE key = '" + comms.FactClosed + "' AND value <> '" + roomlog.ClosedErased + "'", &found.closedRoom},
	} {
		var has bool
		if err := q.QueryRowContext(ctx, "SELECT EXISTS (SELECT 1 FROM sqlite_master WHERE name = ?)", look.table).Scan(&has); err != nil {
			return found, err
		}
		if !has {
			continue
		}
		if err := q.QueryRowContext(ctx, look.query).Scan(look.into); err != nil {
			return found, err
		}
	}
	return found, nil
}

// erase implements Log.Erase on conn.
func (p *partitionFile) erase(ctx context.Context, conn *sql.Conn, epoch uint64) error {
	found, err := findUnerased(ctx, conn)
	if err != nil || !found.any() {
		return err
	}
	switch now, err := readOwner(ctx, conn); {
	case err != nil:
		return err
	case now.Epoch != epoch || now.Released:
		return fmt.Errorf("%w: epoch %d of %s", roomlog.ErrFenced, now.Epoch, now.Name)
	}
	for found.closedRoom != 0 {
		if err := deleteClosedRoomText(ctx, conn, found.closedRoom); err != nil {
			return err
		}
		if found, err = findUnerased(ctx, conn); err != nil {
			return err
		}
	}
	if err := p.log.vacuum(ctx, conn); err != nil {
		return err
	}
	if err := p.emptyWAL(ctx, conn); err != nil {
		return err
	}
	if found.newestChange == 0 {
		return nil
	}
	_, err = conn.ExecContext(ctx, "DELETE FROM unerased WHERE change <= ?", found.newestChange)
	return err
}

// deleteClosedRoomText deletes a closed room's topic and messages, as Record.WithoutText does. The same transaction marks the
// file for erasure.
func deleteClosedRoomText(ctx context.Context, conn *sql.Conn, room int64) error {
	tx, err := conn.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback() //nolint:errcheck // no effect after a commit
	var name string
	if err := tx.QueryRowContext(ctx, "SELECT name FROM rooms WHERE id = ?", room).Scan(&name); err != nil {
		return err
	}
	deleted := roomlog.Record{Kind: roomlog.KindMessage}.WithoutText()
	deletedKind := encodeKind(&deleted, 0) &^ headerBits
	first, last := room<<roomShift, room<<roomShift|maxSeq
	for _, step := range []struct {
		query string
		args  []any
	}{
		{"UPDATE records SET kind = kind & ?, content = '' WHERE key = ?", []any{^contentSumBits, first}}, // the creation record
		{
			"UPDATE records SET kind = kind & ? | ?, content = ? WHERE key BETWEEN ? AND ? AND (kind & ? NOT IN (?, ?) OR ? AND instr(content, ?) = 0)",
			[]any{headerBits, deletedKind, deleted.Content, first + 1, last, kindBits, roomlog.KindSet, roomlog.KindName, comms.IsPersonal(name), `"key":"` + comms.FactClosed + `"`},
		},
		{"DELETE FROM facts WHERE room = ? AND key <> ? AND ?", []any{room, comms.FactClosed, comms.IsPersonal(name)}},
		{"UPDATE rooms SET description = '' WHERE id = ?", []any{room}},
		{"UPDATE facts SET value = ? WHERE room = ? AND key = ?", []any{roomlog.ClosedErased, room, comms.FactClosed}},
		{createUnerased, nil},
		{insertUnerased, nil},
	} {
		if _, err := tx.ExecContext(ctx, step.query, step.args...); err != nil {
			return err
		}
	}
	return tx.Commit()
}

// maxInMemoryVacuum is the size in bytes of the largest database that VACUUM copies in memory.
const maxInMemoryVacuum = 64 << 20

// vacuum rewrites the whole database. SQLite first makes a temporary copy, which for a large file goes in the
// partitions directory, because the system's temporary directory may be small. vacuum fails if the disk lacks space
// for that, since filling the disk would block writes to other partitions.
func (l *Log) vacuum(ctx context.Context, conn *sql.Conn) error {
	l.vacuumMu.Lock()
	defer l.vacuumMu.Unlock()
	var size int64
	if err := conn.QueryRowContext(ctx, selectUsedBytes).Scan(&size); err != nil {
		return err
	}
	if free, disk := DiskSpace(l.partitionsDir()); disk > 0 && free < 2*uint64(size) {
		return fmt.Errorf("%w: erasing requires %d MiB of temporary disk space, but only %d MiB are free", roomlog.ErrRefused, 2*size>>20+1, free>>20)
	}
	if size > maxInMemoryVacuum {
		// temp_store_directory applies to the whole process, but only VACUUM's temporary copies use it.
		set := fmt.Sprintf("PRAGMA temp_store=1; PRAGMA temp_store_directory='%s'", strings.ReplaceAll(l.partitionsDir(), "'", "''"))
		if _, err := conn.ExecContext(ctx, set); err != nil {
			return err
		}
		defer conn.ExecContext(context.Background(), "PRAGMA temp_store=2") //nolint:errcheck // on failure, later temporary files also go to disk
	}
	_, err := conn.ExecContext(ctx, "VACUUM")
	return err
}

// errWALInUse means that a reader is still using the write-ahead log.
var errWALInUse = fmt.Errorf("%w: cannot empty the SQLite write-ahead log while it is being read", roomlog.ErrRefused)

// emptyWAL checkpoints the whole write-ahead log and truncates it. It waits up to lockWait for readers.
func (p *partitionFile) emptyWAL(ctx context.Context, conn rowQuerier) error {
	p.checkpointing.Lock()
	defer p.checkpointing.Unlock()
	for deadline := time.Now().Add(lockWait); ; time.Sleep(lockPoll) {
		isLast := time.Now().After(deadline) // check the deadline before the attempt, which may itself be slow
		var busy, frames, moved int
		err := conn.QueryRowContext(ctx, "PRAGMA wal_checkpoint(TRUNCATE)").Scan(&busy, &frames, &moved)
		if err != nil || busy == 0 {
			return err
		}
		if isLast {
			return errWALInUse
		}
	}
}
