package sqlitelog

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// The bytes of the -shm file that SQLite locks ("WAL-mode file format"). Bytes 121 to 123 are omitted, because their
// holder either has the write lock too, or runs a checkpoint that blocks no transaction.
const (
	walWriteLock = 120
	walReadLock  = 124 // the first of four; exclusive while a process sets a read mark
	walOpenLock  = 128 // exclusive while the first process to open the file resets it
)

// The bytes of the database that SQLite locks ("Database File Format": the lock-byte page).
const (
	dbPendingLock = 0x40000000 // this byte and the next are steps toward an exclusive lock, as when creating the file
	dbSharedLock  = 0x40000002 // exclusive while the last process to close the file removes the write-ahead log
)

// lockHolder returns the process that prevents others from using the database at path, or the zero value if it is
// unknown.
func lockHolder(path string) roomlog.OSProcess {
	if holder := findByteLockHolder(path+"-shm", walWriteLock, walWriteLock); holder.PID != 0 {
		return holder
	}
	if holder := findByteLockHolder(path+"-shm", walReadLock, walOpenLock); holder.PID != 0 {
		return holder
	}
	return findByteLockHolder(path, dbPendingLock, dbSharedLock)
}

// findByteLockHolder searches /proc/locks for a process that holds a write lock on any byte from first to last.
func findByteLockHolder(path string, first, last int64) roomlog.OSProcess {
	file, err := os.Stat(path)
	if err != nil {
		return roomlog.OSProcess{}
	}
	b, err := os.ReadFile("/proc/locks")
	if err != nil {
		return roomlog.OSProcess{}
	}
	st := file.Sys().(*syscall.Stat_t)
	device, inode := fmt.Sprintf("%02x:%02x", unix.Major(st.Dev), unix.Minor(st.Dev)), fmt.Sprint(st.Ino)
	for line := range strings.Lines(string(b)) {
		f := strings.Fields(line)
		if len(f) < 8 || f[1] != "POSIX" || f[3] != "WRITE" {
			continue
		}
		on, same := strings.CutSuffix(f[5], ":"+inode)
		pid, err := strconv.Atoi(f[4])
		from, err2 := strconv.ParseInt(f[6], 10, 64)
		to, err3 := strconv.ParseInt(f[7], 10, 64)
		if !same || err != nil || err2 != nil || err3 != nil || from > last || to < first {
			continue
		}
		// /proc/locks reports the file system's device, which may differ from the file's: stat returns the
		// subvolume's device on btrfs, and a layer's on overlayfs.
		if on != device && !hasOpen(pid, file) {
			continue
		}
		me := roomlog.ThisProcess()
		if _, start, err := roomlog.ProcessStat(pid); err == nil {
			return roomlog.OSProcess{Kernel: me.Kernel, PIDNS: me.PIDNS, PID: pid, Start: start}
		}
	}
	return roomlog.OSProcess{}
}

// hasOpen reports whether a process has the given file open.
func hasOpen(pid int, file os.FileInfo) bool {
	dir := fmt.Sprintf("/proc/%d/fd/", pid)
	open, err := os.ReadDir(dir)
	if err != nil {
		return false
	}
	return slices.ContainsFunc(open, func(e os.DirEntry) bool {
		info, err := os.Stat(dir + e.Name())
		return err == nil && os.SameFile(info, file)
	})
}

var _ roomlog.Forcer = (*Log)(nil)

// End kills the process identified by b, if it is still the same process and still holds the lock. It returns once
// the lock is free.
func (l *Log) End(ctx context.Context, b *roomlog.BlockedError) error {
	if b.OS.PID == 0 || b.OS.PID == os.Getpid() {
		return errors.New("cannot identify the process that holds the partition's write lock")
	}
	path := l.fileOf(b.Partition).path
	fd, err := unix.PidfdOpen(b.OS.PID, 0)
	if err != nil {
		return fmt.Errorf("process %d: %w", b.OS.PID, err)
	}
	defer unix.Close(fd)
	// Check after PidfdOpen, so that a reused PID cannot receive the signal.
	if lockHolder(path) != b.OS {
		return errors.New("the process was not killed, because it no longer holds the partition's write lock")
	}
	l.logger.Warn("killing a stopped process that holds a partition's write lock", "pid", b.OS.PID, "partition", b.Partition, "held", b.For)
	if err := unix.PidfdSendSignal(fd, unix.SIGKILL, nil, 0); err != nil {
		return fmt.Errorf("cannot kill process %d: %w", b.OS.PID, err)
	}
	for lockHolder(path) == b.OS {
		if err := ctxtime.Sleep(ctx, time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}
