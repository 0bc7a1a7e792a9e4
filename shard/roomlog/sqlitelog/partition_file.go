package sqlitelog

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	_ "modernc.org/sqlite" // the driver of database/sql
	sqlite3 "modernc.org/sqlite/lib"

	"positivity-exchange/shard/roomlog"
)

// lockWait limits how long a write waits for another process's transaction. Transactions take well under a
// millisecond unless their process is suspended.
const lockWait = 250 * time.Millisecond

// lockPoll is the interval between attempts to take the lock.
const lockPoll = 500 * time.Microsecond

// A record's key is room ID << roomShift | sequence. This clusters records by room, so that a history page is one
// range scan without a second index.
const (
	roomShift = 40
	maxSeq    = 1<<roomShift - 1
)

// fileSchema is the schema version stored in each partition file. It is independent of the directory's version in
// cluster.json.
const fileSchema = 1

// createSchema creates the tables of a new file; %d is fileSchema. See also createFacts and createUnerased.
const createSchema = `
CREATE TABLE owner (
	id INTEGER PRIMARY KEY CHECK (id = 1), epoch INTEGER NOT NULL, name TEXT NOT NULL, boot TEXT NOT NULL, addr TEXT NOT NULL,
	released INTEGER NOT NULL, next_name TEXT NOT NULL, next_addr TEXT NOT NULL, handover BLOB);
CREATE TABLE rooms (id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE, description TEXT NOT NULL);
CREATE TABLE records (
	key INTEGER PRIMARY KEY, -- room id << 40 | sequence
	epoch INTEGER NOT NULL, kind INTEGER NOT NULL, user TEXT NOT NULL, id TEXT NOT NULL, time INTEGER NOT NULL, content TEXT NOT NULL);
INSERT INTO owner VALUES (1, 0, '', '', '', 1, '', '', NULL);
PRAGMA user_version = %d;
`

// maxWAL is the size in bytes to which SQLite truncates the write-ahead log on the first commit after a complete
// checkpoint. It does not limit growth before that.
const maxWAL = 4 << 20

// pragmas returns the settings for every connection to a partition file. Without fullfsync, macOS leaves synced data
// in the drive's volatile cache; other systems ignore it. secure_delete overwrites deleted content.
func pragmas(sync string) []string {
	return []string{"busy_timeout=0", "synchronous=" + sync, "fullfsync=1", "secure_delete=1", "cache_size=-512", "temp_store=2", "wal_autocheckpoint=16000", fmt.Sprintf("journal_size_limit=%d", maxWAL)}
}

// dataSourceName returns the sql.Open argument for the file at path. SQLite parses it as a URI, so '?', '#' and '%'
// are escaped. url.URL is used only for the path, because it would turn the first element of a relative path into a
// host. modeof gives new files the permissions of their directory; otherwise all users could read them.
func dataSourceName(path, sync string) string {
	dir := strings.ReplaceAll(url.QueryEscape(filepath.Dir(path)), "+", "%20") // SQLite does not decode "+" as a space
	return "file:" + (&url.URL{Path: path}).EscapedPath() + "?modeof=" + dir + "&_pragma=" + strings.Join(append(pragmas(sync), "journal_mode=WAL"), "&_pragma=")
}

// partitionFile is one partition's SQLite file, open or not.
type partitionFile struct {
	log       *Log
	partition int
	path      string
	isDraft   bool // the file has a temporary name; see Log.ReplaceLost

	commits         atomic.Int64 // commits since the last checkpoint
	firstCommitSeen time.Time    // when the checkpointer noticed the first of them; used only by that goroutine
	used            atomic.Bool  // used since the checkpointer's last sweep for idle files
	listed          atomic.Bool  // the file is in the inventory, so it must not be recreated; false means unknown
	hasMessages     atomic.Bool  // the partition is known to contain a message
	factsSeen       atomic.Bool  // the table of room settings exists; false means unknown
	lostTail        atomic.Bool  // the file was replaced since Acquire, so acknowledged records may be missing
	isDoubtful      atomic.Bool  // a sync has failed, so the write-ahead log may be incomplete on disk

	verified sync.Once // see Log.verifySettings
	endless  sync.Map  // set of the names of the rooms whose newest records are unreadable

	fingerprint atomic.Pointer[string] // of the file that was opened last; see Log.Origin

	mu sync.RWMutex // write-locked to open or close the file, read-locked while it is in use
	db *pool        // for reads, checkpoints and the owner record; nil while closed
	id os.FileInfo  // identity of the open file; path may refer to another by now

	writeMu sync.Mutex       // held for each transaction; guards writer and roomIDs; mu is locked before it
	writer  *writer          // nil until the first append after opening
	roomIDs map[string]int64 // cache of room IDs, filled by appends

	// checkpointing is held while this process checkpoints the file. To other operations, SQLite reports a running
	// checkpoint as a held lock, which can last long because syncing can be slow.
	checkpointing sync.Mutex

	writeBlocker, readBlocker lockBlocker // the processes that block writes and reads
}

// lockBlocker tracks which process holds a needed lock, and since when.
type lockBlocker struct {
	mu        sync.Mutex
	holder    roomlog.OSProcess // zero if unknown
	heldSince time.Time         // zero if not blocked
}

// clear resets the blocker after a successful operation.
func (b *lockBlocker) clear() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.holder, b.heldSince = roomlog.OSProcess{}, time.Time{}
}

// isOpen reports whether this process has the file open.
func (p *partitionFile) isOpen() bool {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.db != nil
}

// walSize returns the size of the write-ahead log file, or 0 if there is none.
func (p *partitionFile) walSize() int64 {
	info, err := os.Stat(p.path + "-wal")
	if err != nil {
		return 0
	}
	return info.Size()
}

// hasEmptyWAL reports whether the write-ahead log is empty or missing, as it is after the last user has closed the
// file.
func (p *partitionFile) hasEmptyWAL() bool { return p.walSize() == 0 }

// open opens the file if necessary. If there is no file, it creates one if create is true, and otherwise returns
// false. A listed file that is lost is an error, because its rooms must not restart empty.
func (p *partitionFile) open(create bool) (bool, error) {
	if p.isOpen() {
		return true, nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.db != nil {
		return true, nil
	}
	isListed := p.isListed()
	if isListed && p.isLost() {
		return false, cmp.Or(p.log.checkNotRemoved(), p.lostError())
	}
	if _, err := os.Stat(p.path); errors.Is(err, fs.ErrNotExist) && !isListed {
		if err := p.log.checkNotRemoved(); err != nil { // A running export must not mistake the partition for an empty one.
			return false, err
		}
		if !create {
			return false, nil
		}
	}
	db, err := sql.Open("sqlite", dataSourceName(p.path, roomlog.SyncNormal))
	if err != nil {
		return false, fmt.Errorf("partition %d: %w", p.partition, err)
	}
	db.SetMaxOpenConns(4)
	db.SetConnMaxIdleTime(idleTimeout)
	if err := p.ensureSchema(db, isListed); err != nil {
		p.log.invalidateProbe()
		if isBusy(err) {
			err = p.blockedError(&p.readBlocker) // another process is recovering the file after a crash
		}
		return false, errors.Join(fmt.Errorf("%w: partition %d: %w", roomlog.ErrRefused, p.partition, err), db.Close())
	}
	if p.id, err = os.Stat(p.path); err != nil { // the file was just removed
		return false, errors.Join(fmt.Errorf("%w: partition %d: %w", roomlog.ErrRefused, p.partition, err), db.Close())
	}
	fingerprint, _, _ := fileFingerprint(p.path) // An error leaves it empty, which means unknown.
	p.fingerprint.Store(&fingerprint)
	p.db = &pool{DB: db}
	if p.log.openFiles.Add(1) == 1 {
		p.log.wakeCheckpointer()
	}
	return true, nil
}

// ensureSchema checks the file's schema, and creates it in a new file. It never writes to an existing file: opening
// must not need the write lock, which a suspended owner may hold.
func (p *partitionFile) ensureSchema(db *sql.DB, isListed bool) (err error) {
	ctx := context.Background()
	var conn *sql.Conn
	if err := retryBusy(func() error { conn, err = db.Conn(ctx); return err }); err != nil {
		return err
	}
	defer conn.Close()
	var version int
	if err := retryBusy(func() error { return conn.QueryRowContext(ctx, "PRAGMA user_version").Scan(&version) }); err != nil {
		return err
	}
	if version > fileSchema {
		return fmt.Errorf("%s has schema %d, this program knows %d: run a newer px", p.path, version, fileSchema)
	}
	if version != 0 {
		return nil
	}
	if isListed {
		return fmt.Errorf("%w: %s has no tables", roomlog.ErrDamaged, p.path)
	}
	t := pooledTx{conn}
	if err := retryBusy(t.begin); err != nil {
		return err
	}
	// Another process may have created the schema meanwhile.
	if err = conn.QueryRowContext(ctx, "PRAGMA user_version").Scan(&version); err == nil && version == 0 {
		_, err = conn.ExecContext(ctx, fmt.Sprintf(createSchema, fileSchema))
	}
	if err == nil {
		err = t.commit()
	}
	if err != nil {
		t.rollback()
	}
	return err
}

// ensureWriter returns the connection for appends, opening it on first use. Only owners need one, which saves file
// descriptors in other processes. The caller holds p.writeMu.
func (p *partitionFile) ensureWriter() (w *writer, err error) {
	if p.writer != nil {
		return p.writer, nil
	}
	err = retryBusy(func() error { w, err = openWriter(p.path); return err })
	switch {
	case isBusy(err):
		return nil, p.blockedError(&p.writeBlocker)
	case err != nil:
		return nil, fmt.Errorf("%w: %w", roomlog.ErrRefused, err)
	}
	p.writer, p.roomIDs = w, map[string]int64{}
	return w, nil
}

// retryBusy retries f for up to lockWait while another process holds the lock.
func retryBusy(f func() error) error {
	err := f()
	if !hasCode(err, sqlite3.SQLITE_BUSY) {
		return err // success or an error that is not retried; SQLite itself retries SQLITE_PROTOCOL for 10 s
	}
	for deadline := time.Now().Add(lockWait); isBusy(err) && time.Now().Before(deadline); err = f() {
		time.Sleep(lockPoll)
	}
	return err
}

// close waits for calls in progress and closes the file.
func (p *partitionFile) close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.closeLocked()
}

// closeIfNoWrites closes the file if this process has no writer connection to it and its write-ahead log is empty.
// Otherwise it leaves the file open, because closing would checkpoint the write-ahead log under a lock, which could
// make the partition's new owner wait.
func (p *partitionFile) closeIfNoWrites() error {
	if !p.hasEmptyWAL() || !p.mu.TryLock() {
		return nil
	}
	defer p.mu.Unlock()
	if p.writer != nil || !p.hasEmptyWAL() {
		return nil
	}
	return p.closeLocked()
}

// closeIdle closes the file if it was not used since the last call.
func (p *partitionFile) closeIdle() error {
	if p.used.Swap(false) || !p.mu.TryLock() {
		return nil
	}
	defer p.mu.Unlock()
	if p.used.Load() {
		return nil
	}
	return p.closeLocked()
}

// closeLocked closes the file; the caller holds p.mu.
func (p *partitionFile) closeLocked() error {
	if p.db == nil {
		return nil
	}
	hadWAL := !p.hasEmptyWAL()
	var err error
	if p.writer != nil {
		err = p.writer.close()
	}
	err = errors.Join(err, p.db.Close())
	p.prepareCopy(hadWAL)
	p.db, p.writer = nil, nil
	p.log.openFiles.Add(-1)
	return err
}

// errClosed means that the file was closed as idle after the caller had opened it.
var errClosed = fmt.Errorf("%w: the partition is closed", roomlog.ErrRefused)

// withDB calls f and keeps the file open meanwhile. It reopens the file if necessary, which is safe for appends
// because they check the epoch inside their transaction.
func (p *partitionFile) withDB(f func(db *pool) error) error {
	for {
		err := p.withOpenDB(f)
		if err != errClosed { // compared directly, so that an errClosed wrapped by f causes no retry
			return err
		}
		if _, err := p.open(true); err != nil {
			return err
		}
	}
}

// withOpenDB is like withDB, but returns errClosed if the file is closed.
func (p *partitionFile) withOpenDB(f func(db *pool) error) error {
	p.mu.RLock()
	defer p.mu.RUnlock()
	if p.db == nil {
		return errClosed
	}
	if !p.used.Load() { // usually set already; a redundant store would invalidate other CPUs' caches
		p.used.Store(true)
	}
	return f(p.db)
}

// blockedError looks up the lock's holder, updates b, and returns a *roomlog.BlockedError with the time for which
// that process has held the lock.
func (p *partitionFile) blockedError(b *lockBlocker) error {
	holder := lockHolder(p.path)
	now := time.Now()
	b.mu.Lock()
	defer b.mu.Unlock()
	if holder.PID == 0 && b.holder.PID != 0 {
		// The holder was not found this time. /proc/locks is not read atomically, so its entry may just have been
		// missed. Leave b unchanged, so that it still records the previous holder and since when it has held the
		// lock.
		return &roomlog.BlockedError{Partition: p.partition, OS: holder, For: 0}
	}
	if holder != b.holder || b.heldSince.IsZero() {
		b.holder, b.heldSince = holder, now.Add(-lockWait)
	}
	return &roomlog.BlockedError{Partition: p.partition, OS: holder, For: now.Sub(b.heldSince)}
}
