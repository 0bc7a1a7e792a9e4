package sqlitelog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/shard/roomlog"
)

// idleTimeout is how long an unused file stays open; it may take up to twice as long to close. Owners read the owner
// record of each partition with loaded rooms every 4 seconds, which keeps those files open.
const idleTimeout = 5 * time.Second

// filesOfPartition estimates the file descriptors per open partition: two for each SQLite connection (database and
// write-ahead log), and one for the shared-memory file. A partition usually has one connection for writing and one or
// two for reading. The maximum of four for reading is never reached by all partitions at once.
const filesOfPartition = 8

// Options configures a Log.
type Options struct {
	Cluster    string // required cluster name; empty accepts any
	Partitions int    // required number of partitions; 0 accepts any
	Sync       string // empty means roomlog.SyncFull
	LocalDisk  bool   // treat the directory as local, whatever its file system type
	Imports    bool   // open the directory for an import; see roomlog.Importing
	Logger     *slog.Logger
}

// Log implements roomlog.Log with SQLite files in one directory.
type Log struct {
	dir      string
	identity string
	sync     string // roomlog.SyncNormal or SyncFull
	logger   *slog.Logger
	uploads  *filestore.Tiered

	files     sync.Map     // *partitionFile by partition, open or not
	openFiles atomic.Int64 // number of open files

	vacuumMu sync.Mutex // held during VACUUM, which needs temporary disk space

	otherHosts otherHostHeartbeats
	lastProbe  probeCache
	lastSurvey survey // see surveyIfDue
	damage     roomlog.Damage
	scrubbed   scrubCursor

	checkpointSignal chan struct{} // capacity 1; wakes the checkpointer
	stop             chan struct{} // closed to stop the checkpointer
	checkpointer     sync.WaitGroup
}

var _ roomlog.Log = (*Log)(nil)

// Open opens the log in dir, creating it if necessary. A process must open a directory only once and share the Log
// among its nodes.
func Open(dir string, opts Options) (*Log, error) {
	synced, err := roomlog.ParseSync(opts.Sync)
	if err != nil {
		return nil, fmt.Errorf("--sync %q: %w", opts.Sync, err)
	}
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.DiscardHandler)
	}
	if err := cmp.Or(checkNotRetired(dir), checkPartitionsDir(dir), checkClusterFile(dir)); err != nil {
		return nil, err
	}
	for _, sub := range []string{"partitions", "roll"} {
		if err := os.MkdirAll(filepath.Join(dir, sub), 0o700); err != nil {
			return nil, fmt.Errorf("cannot create data directory %s: %w (choose another with --data)", dir, err)
		}
	}
	if err := rejectNetworkFileSystem(dir); err != nil && !opts.LocalDisk {
		return nil, err
	}
	identity, err := loadOrCreateIdentity(dir, opts)
	if err != nil {
		return nil, err
	}
	if err := checkMounted(dir); err != nil {
		return nil, err
	}
	if err := removeWorldPermissions(filepath.Join(dir, "partitions")); err != nil {
		opts.Logger.Warn("other users of this host can read the room files: restrict access with chmod o-rwx", "dir", filepath.Join(dir, "partitions"), "err", err)
	}
	if err := syncDirs(dir); err != nil {
		return nil, fmt.Errorf("cannot sync data directory %s to disk: %w", dir, err)
	}
	l := newLog(dir, identity, synced, opts.Logger)
	if err := l.checkOtherHosts(context.Background()); err != nil {
		return nil, err
	}
	if err := l.loadInventory(); err != nil {
		return nil, err
	}
	l.checkpointer.Go(l.runCheckpointer)
	if opts.Cluster != "" {
		if err := l.bindIdentity(); err != nil {
			return nil, errors.Join(err, l.Close())
		}
	}
	return l, nil
}

func newLog(dir, identity, sync string, logger *slog.Logger) *Log {
	l := &Log{dir: dir, identity: identity, sync: sync, logger: logger, otherHosts: otherHostHeartbeats{byBoot: map[string]uint64{}},
		checkpointSignal: make(chan struct{}, 1), stop: make(chan struct{})}
	l.uploads = &filestore.Tiered{Embedded: l.uploadsDir(), Identity: l.Identity}
	return l
}

// Identity returns the log's permanent ID. A copy of the directory gets a different one.
func (l *Log) Identity() string { return l.identity }

// FilesOfPartition implements roomlog.FileUser.
func (l *Log) FilesOfPartition() int { return filesOfPartition }

// fileOf returns the partition's file, which may be closed, or not exist yet.
func (l *Log) fileOf(partition int) *partitionFile {
	if p, ok := l.files.Load(partition); ok {
		return p.(*partitionFile)
	}
	p, _ := l.files.LoadOrStore(partition, &partitionFile{log: l, partition: partition, path: l.PathOf(partition)})
	return p.(*partitionFile)
}

// openFile opens and returns the partition's file. It returns nil if the file does not exist and create is false.
func (l *Log) openFile(partition int, create bool) (*partitionFile, error) {
	p := l.fileOf(partition)
	open, err := p.open(create)
	if err != nil || !open {
		return nil, err
	}
	return p, nil
}

// allFiles lists the files of all partitions accessed so far.
func (l *Log) allFiles() (parts []*partitionFile) {
	l.files.Range(func(_, p any) bool {
		parts = append(parts, p.(*partitionFile))
		return true
	})
	return parts
}

// CloseIdle closes a partition's files; the next use opens them again.
func (l *Log) CloseIdle(partition int) {
	p := l.fileOf(partition)
	l.logClose(p, p.close())
}

// logClose logs the error, if any, of closing p.
func (l *Log) logClose(p *partitionFile, err error) {
	if err != nil {
		l.logger.Warn("cannot close a partition's SQLite file", "partition", p.partition, "err", err)
	}
}

// Close waits for calls in progress and closes all files.
func (l *Log) Close() error {
	close(l.stop)
	l.checkpointer.Wait()
	var errs []error
	for _, p := range l.allFiles() {
		errs = append(errs, p.close())
	}
	l.prepareCopy()
	return errors.Join(errs...)
}

// wakeCheckpointer makes the checkpointer examine all files soon.
func (l *Log) wakeCheckpointer() {
	select {
	case l.checkpointSignal <- struct{}{}:
	default:
	}
}

// runCheckpointer checkpoints changed files and closes idle ones until Close. By default SQLite checkpoints inside
// COMMIT, which would occasionally make an append wait for a sync.
func (l *Log) runCheckpointer() {
	next := time.NewTimer(0)
	defer next.Stop()
	var sweep time.Time // next sweep for idle files; zero while no file is open
	for {
		select {
		case <-l.stop:
			return
		case <-l.checkpointSignal:
		case <-next.C:
		}
		now := time.Now()
		sweeping := !sweep.IsZero() && !now.Before(sweep)
		if sweeping || sweep.IsZero() {
			sweep = now.Add(idleTimeout)
		}
		var soonest time.Time
		for _, p := range l.allFiles() {
			if sweeping {
				p.closeIfReplaced()
				l.logClose(p, p.closeIdle())
			}
			at := p.checkpointDue(now)
			if !at.IsZero() && !now.Before(at) {
				p.runDueCheckpoint()
				at = p.checkpointDue(now)
			}
			if soonest.IsZero() || !at.IsZero() && at.Before(soonest) {
				soonest = at
			}
		}
		switch {
		case l.openFiles.Load() == 0:
			sweep = time.Time{} // no sweep is needed until opening a file wakes this goroutine
		case soonest.IsZero() || sweep.Before(soonest):
			soonest = sweep
		}
		next.Stop()
		if !soonest.IsZero() {
			next.Reset(max(time.Until(soonest), checkpointPause))
		}
	}
}
