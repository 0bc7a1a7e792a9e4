package sqlitelog

import (
	"errors"
	"io/fs"
	"os"
	"time"
)

// Operators move a directory in two passes: they copy it while px runs, stop px, and copy it again to the same place.
// The second pass must replace everything that the first has copied, even if it deletes nothing.

// prepareCopy ensures that a second pass copies a file that was just closed. hadWAL is whether its write-ahead log had
// content until then.
func (p *partitionFile) prepareCopy(hadWAL bool) {
	info, err := os.Stat(p.path)
	if err != nil || !p.hasEmptyWAL() { // The file was removed, or another process will close it last.
		return
	}
	if hadWAL || !info.ModTime().Equal(p.id.ModTime()) {
		p.logUnprepared(advanceModTime(p.path, max(info.ModTime().Unix(), p.id.ModTime().Unix())))
	}
	p.logUnprepared(p.leaveWAL())
}

// prepareCopy prepares the files that another process was the last to use, as after a crash or an upgrade.
func (l *Log) prepareCopy() {
	files, _ := listPartitionFiles(l.partitionsDir()) // A retired directory has none.
	for _, partition := range files.partitions {
		p := l.fileOf(partition)
		if wal, err := os.Stat(p.path + "-wal"); err == nil && wal.Size() > 0 {
			p.logUnprepared(advanceModTime(p.path+"-wal", wal.ModTime().Unix()))
		}
		p.logUnprepared(p.leaveWAL())
	}
}

// leaveWAL creates an empty write-ahead log, unless there is one. SQLite deletes the log with the last connection, so
// the log of the first pass would stay in the copy. SQLite cannot tell that a log is older than its database, and would
// revert the database's pages. It ignores an empty log.
func (p *partitionFile) leaveWAL() error {
	info, err := os.Stat(p.path)
	if err != nil {
		return err
	}
	wal, err := os.OpenFile(p.path+"-wal", os.O_WRONLY|os.O_CREATE|os.O_EXCL, info.Mode().Perm())
	if err != nil {
		return err
	}
	defer wal.Close()
	return copyPermissions(wal, info)
}

// advanceModTime dates a file one second after a Unix time. rsync skips a file whose size and modification time, in
// whole seconds, are those of its copy, and SQLite's writes often keep the size.
func advanceModTime(path string, after int64) error {
	return os.Chtimes(path, time.Time{}, time.Unix(after+1, 0))
}

// logUnprepared logs an error, unless it only shows that a write-ahead log exists, or that a file has just been removed.
func (p *partitionFile) logUnprepared(err error) {
	if err != nil && !errors.Is(err, fs.ErrExist) && !errors.Is(err, fs.ErrNotExist) {
		p.log.logger.Warn("cannot prepare a room file for copying: copy the data directory only to an empty one", "err", err)
	}
}
