package sqlitelog

import (
	"context"
	"database/sql"
	"errors"
	"fmt"

	sqlite3 "modernc.org/sqlite/lib"

	"positivity-exchange/shard/roomlog"
)

// transaction is a write transaction on one connection: the file's writer for records, or a pooled connection for the
// owner record.
type transaction interface {
	setSync(mode string) error // mode is roomlog.SyncNormal or SyncFull
	begin() error              // takes the write lock, or fails at once
	commit() error
	rollback() bool // false if there was nothing to undo or the outcome is unknown
}

// pooledTx is a transaction on a database/sql connection. It takes no context, because cancelling it midway would
// leave its state unknown.
type pooledTx struct{ *sql.Conn }

func (c pooledTx) exec(query string) error {
	_, err := c.ExecContext(context.Background(), query)
	return err
}

func (c pooledTx) setSync(mode string) error { return c.exec("PRAGMA synchronous=" + mode) }

func (c pooledTx) begin() error   { return c.exec("BEGIN IMMEDIATE") }
func (c pooledTx) commit() error  { return c.exec("COMMIT") }
func (c pooledTx) rollback() bool { return c.exec("ROLLBACK") == nil }

// appendTx runs f in a transaction on the partition's writer. If synced is true, this commit and all earlier ones are
// on disk when it returns. On error, outcomeKnown reports whether it is certain that nothing was committed.
func (p *partitionFile) appendTx(synced bool, f func(w *writer) error) (outcomeKnown bool, err error) {
	outcomeKnown = true
	err = p.withDB(func(db *pool) error {
		p.writeMu.Lock()
		defer p.writeMu.Unlock()
		if err := p.endDoubt(db); err != nil {
			return err
		}
		w, err := p.ensureWriter()
		if err != nil {
			return err
		}
		outcomeKnown, err = p.runTx(w, synced, func() error { return f(w) })
		return err
	})
	p.closeAfterFault(err)
	return outcomeKnown, err
}

// ownerTx is like appendTx, for a transaction that changes the owner record.
func (p *partitionFile) ownerTx(synced bool, f func(ctx context.Context, c *sql.Conn) error) (outcomeKnown bool, err error) {
	outcomeKnown = true
	err = p.withDB(func(db *pool) error {
		p.writeMu.Lock()
		defer p.writeMu.Unlock()
		if err := p.endDoubt(db); err != nil {
			return err
		}
		ctx := context.Background()
		var conn *sql.Conn
		err := retryBusy(func() (err error) { conn, err = db.Conn(ctx); return err })
		if isBusy(err) {
			return p.blockedError(&p.writeBlocker)
		}
		if err != nil {
			return fmt.Errorf("%w: %w", roomlog.ErrRefused, err)
		}
		defer conn.Close()
		outcomeKnown, err = p.runTx(pooledTx{conn}, synced, func() error { return f(ctx, conn) })
		return err
	})
	p.closeAfterFault(err)
	return outcomeKnown, err
}

// closeAfterFault closes the partition's files after an SQLite failure, so that the next use reopens them. A
// connection that was opened read-only stays read-only after the permissions are fixed, as do others opened while it
// exists.
func (p *partitionFile) closeAfterFault(err error) {
	if isUnexpectedSQLiteError(err) {
		p.log.CloseIdle(p.partition)
	}
}

// runTx begins t, runs f and commits. Its results are those of appendTx. The caller holds p.writeMu.
func (p *partitionFile) runTx(t transaction, synced bool, f func() error) (outcomeKnown bool, err error) {
	outcomeKnown, err = p.beginAndCommit(t, synced, f)
	if isBusy(err) {
		// Even a commit can need a lock, but SQLite takes that lock before it writes anything.
		return true, p.blockedError(&p.writeBlocker)
	}
	p.writeBlocker.clear()
	if err == nil {
		p.countCommit()
	}
	return outcomeKnown, err
}

// beginAndCommit runs f inside t, and has released the write lock when it returns.
func (p *partitionFile) beginAndCommit(t transaction, synced bool, f func() error) (outcomeKnown bool, err error) {
	mode := roomlog.SyncNormal
	if synced {
		mode = roomlog.SyncFull
	}
	// The sync mode is per connection, so set it on the one that commits.
	if err := retryBusy(func() error { return t.setSync(mode) }); err != nil {
		return true, fmt.Errorf("%w: %w", roomlog.ErrRefused, err)
	}
	if err := retryBusy(t.begin); err != nil {
		return true, fmt.Errorf("%w: %w", roomlog.ErrRefused, err)
	}
	if err := f(); err != nil {
		t.rollback()
		return true, err
	}
	if err := t.commit(); err != nil {
		p.noteFailedSync(err)
		// Nothing was stored if the transaction was still open and is rolled back now. The same holds if its pages
		// could not be written to the write-ahead log: SQLite has then rolled it back, and ignores a transaction that
		// is incomplete in that log. After other errors, such as a failed sync, the outcome is unknown.
		return t.rollback() || isWriteFailure(err), fmt.Errorf("commit: %w", err)
	}
	return true, nil
}

// isBusy reports whether another process holds the lock. SQLite returns SQLITE_PROTOCOL if that process is suspended
// while writing the header of the WAL index or setting a read mark.
func isBusy(err error) bool {
	return hasCode(err, sqlite3.SQLITE_BUSY) || hasCode(err, sqlite3.SQLITE_PROTOCOL)
}

// isFull reports whether the disk has no space.
func isFull(err error) bool { return hasCode(err, sqlite3.SQLITE_FULL) }

// isWriteFailure reports whether a write failed because the disk is full, the quota is exhausted (which SQLite
// reports as a write error), or the disk rejects writes.
func isWriteFailure(err error) bool {
	var e interface{ Code() int }
	return isFull(err) || errors.As(err, &e) && e.Code() == sqlite3.SQLITE_IOERR_WRITE
}

// isSyncFailure reports whether data that SQLite has written may not have reached the disk.
func isSyncFailure(err error) bool { return hasCode(err, sqlite3.SQLITE_IOERR) && !isWriteFailure(err) }

// isUnexpectedSQLiteError reports whether err is an SQLite error other than a held lock or a full disk.
func isUnexpectedSQLiteError(err error) bool {
	var e interface{ Code() int }
	return errors.As(err, &e) && !isBusy(err) && !isFull(err)
}

// hasCode reports whether err is an SQLite error with the given primary result code.
func hasCode(err error, code int) bool {
	var e interface{ Code() int }
	return errors.As(err, &e) && e.Code()&0xff == code
}
