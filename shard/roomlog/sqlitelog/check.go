package sqlitelog

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"

	sqlite3 "modernc.org/sqlite/lib"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

var _ roomlog.Checker = (*Log)(nil)

// partitionFilePattern matches the names of a partition's SQLite files.
var partitionFilePattern = regexp.MustCompile(`^(\d+)\.db(-wal|-shm)?$`)

// probePrefix is the name prefix of the temporary files used to test SQLite.
const probePrefix = "probe-"

// CheckWritable tests SQLite on a temporary file in the partitions directory, and checks that this process may write
// to all partition files.
func (l *Log) CheckWritable(ctx context.Context) error {
	fault, full := l.probe(ctx, l.sync)
	if full {
		l.logger.Warn("messages are refused until the disk has space again", "err", fault.What)
	}
	if fault == nil || full {
		files, err := listPartitionFiles(l.partitionsDir())
		if err != nil {
			return err
		}
		fault = files.fault(l.partitionsDir())
	}
	if fault != nil {
		return fmt.Errorf("%s: %s", fault.What, fault.Remedy)
	}
	return nil
}

// partitionsDir returns the directory that holds the partition files.
func (l *Log) partitionsDir() string { return filepath.Join(l.dir, "partitions") }

// probe tests SQLite on a temporary file in the way that shards use it. fault is nil on success. full is true if the
// only problem is lack of space.
func (l *Log) probe(ctx context.Context, sync string) (fault *comms.Fault, full bool) {
	dir := l.partitionsDir()
	path := filepath.Join(dir, probePrefix+rand.Text()+".db")
	err := probeSQLite(ctx, path, sync)
	for _, end := range []string{"", "-wal", "-shm", "-journal"} {
		if err := os.Remove(path + end); err != nil && !errors.Is(err, fs.ErrNotExist) {
			l.logger.Warn("remove what was tried out", "err", err)
		}
	}
	var made *fs.PathError
	switch {
	case err == nil:
		return nil, false
	case lacksSpace(err):
		return &comms.Fault{What: "the disk of " + dir + " is full, or px's user has no space left on it", Remedy: "make room there; px goes on by itself then"}, true
	case errors.As(err, &made):
		return &comms.Fault{
			What:   fmt.Sprintf("room files cannot be made in %s: %s", dir, made.Err),
			Remedy: "give the directory to px's user (chown -R) and make it writable, or name another with --data",
		}, false
	}
	return &comms.Fault{What: fmt.Sprintf("SQLite does not work in %s: %s", dir, err), Remedy: "copy the data directory to a local disk and name that with --data"}, false
}

// lacksSpace reports whether err was caused by a full disk or an exhausted quota. SQLite uses a separate code for its
// shared memory file, which it creates last.
func lacksSpace(err error) bool {
	var e interface{ Code() int }
	return isFull(err) || isWriteFailure(err) || errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) ||
		errors.As(err, &e) && e.Code() == sqlite3.SQLITE_IOERR_SHMSIZE
}

// probeSQLite creates a database at path and exercises what shards depend on: locks, syncing, and the shared memory
// through which connections see each other's writes.
func probeSQLite(ctx context.Context, path, sync string) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600) // os errors are clearer than SQLite's
	if err != nil {
		return err
	}
	if err := f.Close(); err != nil {
		return err
	}
	db, err := sql.Open("sqlite", dataSourceName(path, sync))
	if err != nil {
		return err
	}
	return errors.Join(probeConnections(ctx, db), db.Close())
}

func probeConnections(ctx context.Context, db *sql.DB) error {
	writer, err := db.Conn(ctx)
	if err != nil {
		return explainFault(err)
	}
	defer writer.Close() //nolint:errcheck // goes back to the pool
	var mode string
	if err := writer.QueryRowContext(ctx, "PRAGMA journal_mode").Scan(&mode); err != nil {
		return explainFault(err)
	}
	if mode != "wal" {
		return errNoSharedMemory
	}
	if _, err := writer.ExecContext(ctx, "CREATE TABLE t (a); INSERT INTO t VALUES (7)"); err != nil {
		return explainFault(err)
	}
	reader, err := db.Conn(ctx)
	if err != nil {
		return explainFault(err)
	}
	defer reader.Close() //nolint:errcheck // goes back to the pool
	var found int
	if err := reader.QueryRowContext(ctx, "SELECT a FROM t").Scan(&found); err != nil {
		return explainFault(err)
	}
	return nil
}

var errNoSharedMemory = errors.New("the file system has no shared memory, as some network and user file systems have none")

// explainFault adds the likely cause to SQLite's generic "disk I/O error".
func explainFault(err error) error {
	var e interface{ Code() int }
	if !errors.As(err, &e) {
		return err
	}
	switch e.Code() {
	case sqlite3.SQLITE_IOERR_SHMOPEN, sqlite3.SQLITE_IOERR_SHMMAP, sqlite3.SQLITE_IOERR_SHMLOCK,
		sqlite3.SQLITE_CANTOPEN, sqlite3.SQLITE_READONLY, sqlite3.SQLITE_PROTOCOL: // the file itself was just created, so it is not the cause
		return fmt.Errorf("%w (%w)", errNoSharedMemory, err)
	case sqlite3.SQLITE_IOERR_LOCK, sqlite3.SQLITE_IOERR_RDLOCK, sqlite3.SQLITE_IOERR_UNLOCK, sqlite3.SQLITE_IOERR_CHECKRESERVEDLOCK:
		return fmt.Errorf("the file system has no locks (%w)", err)
	case sqlite3.SQLITE_IOERR_FSYNC, sqlite3.SQLITE_IOERR_DIR_FSYNC:
		return fmt.Errorf("the file system cannot put files on the disk (%w)", err)
	}
	return err
}

// fileListing describes the partition files. It is gathered without opening them, because closing a descriptor would
// drop the locks of a partition in use.
type fileListing struct {
	partitions []int        // partitions that have a database file
	denied     map[int]bool // partitions with a file that this process may not write
	firstErr   error        // the error for the first unwritable file
}

// listPartitionFiles lists the partition files and checks that this process may write to them. That fails, for
// example, after another user has restored a backup.
func listPartitionFiles(dir string) (found fileListing, err error) {
	files, err := os.ReadDir(dir)
	if err != nil {
		return found, err
	}
	found.denied = map[int]bool{}
	for _, f := range files {
		if strings.HasPrefix(f.Name(), probePrefix) {
			// Remove files left by a process that was killed during a probe.
			if info, err := f.Info(); err == nil && time.Since(info.ModTime()) > time.Hour {
				os.Remove(filepath.Join(dir, f.Name())) //nolint:errcheck // it does no harm
			}
			continue
		}
		parts := partitionFilePattern.FindStringSubmatch(f.Name())
		if parts == nil || f.IsDir() {
			continue
		}
		partition, err := strconv.Atoi(parts[1])
		if err != nil {
			continue
		}
		if parts[2] == "" {
			found.partitions = append(found.partitions, partition)
		}
		path := filepath.Join(dir, f.Name())
		if err := mayWrite(path); err != nil && !errors.Is(err, fs.ErrNotExist) { // another process may have just closed it
			found.denied[partition] = true
			if found.firstErr == nil {
				found.firstErr = fmt.Errorf("%s: %w", path, err)
			}
		}
	}
	return found, nil
}

// fault returns the fault for unwritable files, or nil if there are none.
func (r fileListing) fault(dir string) *comms.Fault {
	if r.firstErr == nil {
		return nil
	}
	return &comms.Fault{
		What:   fmt.Sprintf("%d of the room files cannot be written, the first is %s", len(r.denied), r.firstErr),
		Remedy: fmt.Sprintf("give them to px's user and make them writable (chown -R USER %s; chmod -R u+rwX %s)", dir, dir),
	}
}
