package sqlitelog

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"positivity-exchange/shard/roomlog"
)

// After a crash, SQLite silently drops a damaged frame of the write-ahead log, and all frames after it. Writes must
// therefore not stay in that log for long, and none may be acknowledged while an earlier frame may be missing on disk.

const (
	checkpointInterval = time.Second // checkpoint a busy or unsynced file after this long
	// quietCheckpoint replaces checkpointInterval for a few synced commits. It leaves 3 of the promised 10 seconds for
	// the syncs, and for the other files that are due.
	quietCheckpoint   = 7 * time.Second
	busyCommits       = 64                     // so many commits make a file busy
	checkpointCommits = 1000                   // checkpoint at once after this many commits
	checkpointPause   = 100 * time.Millisecond // minimum timer delay, to batch files that are due soon
)

// countCommit counts a commit, and wakes the checkpointer if that brings the next checkpoint forward.
func (p *partitionFile) countCommit() {
	if n := p.commits.Add(1); n == 1 || n == busyCommits || n == checkpointCommits {
		p.log.wakeCheckpointer()
	}
}

// checkpointDue returns when the file needs a checkpoint, or zero if nothing was committed.
func (p *partitionFile) checkpointDue(now time.Time) time.Time {
	n := p.commits.Load()
	if n == 0 {
		return time.Time{}
	}
	if p.firstCommitSeen.IsZero() {
		p.firstCommitSeen = now
	}
	switch {
	case n >= checkpointCommits:
		return now
	case n >= busyCommits || p.log.sync == roomlog.SyncNormal:
		return p.firstCommitSeen.Add(checkpointInterval)
	}
	return p.firstCommitSeen.Add(quietCheckpoint)
}

// runDueCheckpoint is the checkpointer's turn for a file. If that remains incomplete, another one soon follows.
func (p *partitionFile) runDueCheckpoint() {
	isQuiet := p.commits.Swap(0) < busyCommits && p.log.sync == roomlog.SyncFull
	p.firstCommitSeen = time.Time{}
	isComplete, err := p.checkpointPassively(context.Background())
	switch {
	case errors.Is(err, errClosed): // Closing has checkpointed the file.
		return
	case !isComplete && p.commits.Load() == 0:
		p.firstCommitSeen = time.Now().Add(checkpointInterval - quietCheckpoint)
		if !isQuiet {
			p.firstCommitSeen = time.Now()
		}
		p.commits.Add(1)
	case isQuiet:
		err = p.restartWAL()
	}
	if err != nil {
		p.log.logger.Debug("checkpoint", "partition", p.partition, "err", err)
	}
}

// checkpoint copies as much of the write-ahead log into the database as it can without waiting for readers.
func (p *partitionFile) checkpoint(ctx context.Context) error {
	_, err := p.checkpointPassively(ctx)
	return err
}

func (p *partitionFile) checkpointPassively(ctx context.Context) (isComplete bool, err error) {
	var busy, frames, moved int
	err = p.withOpenDB(func(db *pool) error {
		p.checkpointing.Lock()
		defer p.checkpointing.Unlock()
		return db.DB.QueryRowContext(ctx, "PRAGMA wal_checkpoint(PASSIVE)").Scan(&busy, &frames, &moved)
	})
	p.noteFailedSync(err)
	return err == nil && busy == 0 && moved == frames, err
}

// restartWAL makes a write that changes nothing. The first write after a complete checkpoint waits for a second sync,
// for the log's new header, and that write should not be a user's message.
func (p *partitionFile) restartWAL() error {
	return p.withOpenDB(func(*pool) error {
		if !p.writeMu.TryLock() {
			return nil
		}
		defer p.writeMu.Unlock()
		if p.writer == nil || p.commits.Load() > 0 {
			return nil
		}
		_, err := p.beginAndCommit(p.writer, true, func() error {
			return p.writer.conn.Exec(fmt.Sprintf("PRAGMA user_version = %d", fileSchema))
		})
		return err
	})
}

// doubtPath names the empty file that passes partitionFile.isDoubtful on to the partition's next owner. It need not be
// durable, because the doubt concerns only the kernel's cache.
func (p *partitionFile) doubtPath() string { return p.path + "-unsynced" }

// noteFailedSync remembers an error after which the write-ahead log may have a hole on disk. Linux keeps the pages that it
// could not write in its cache, where SQLite finds them, and never writes them again.
func (p *partitionFile) noteFailedSync(err error) {
	if isSyncFailure(err) {
		p.isDoubtful.Store(true)
		writeFile(p.doubtPath(), nil, false) //nolint:errcheck // this process knows anyway
	}
}

// inheritDoubt adopts the result of noteFailedSync in another process.
func (p *partitionFile) inheritDoubt() {
	if _, err := os.Stat(p.doubtPath()); err == nil {
		p.isDoubtful.Store(true)
	}
}

// endDoubt makes a doubtful file durable, by writing the whole log to the database and starting a new log. The caller
// holds p.writeMu.
func (p *partitionFile) endDoubt(db *pool) error {
	if !p.isDoubtful.Load() {
		return nil
	}
	if err := p.emptyWAL(context.Background(), db); err != nil {
		return fmt.Errorf("%w: the file is not durable after a failed sync: %w", roomlog.ErrRefused, err)
	}
	p.isDoubtful.Store(false)
	if err := os.Remove(p.doubtPath()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		p.log.logger.Debug("cannot remove the marker of a failed sync", "partition", p.partition, "err", err)
	}
	return nil
}
