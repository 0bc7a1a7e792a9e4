package sqlitelog

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
)

// lockFileEnv is the environment variable that makes the test binary hold SQLite's locks on a file, like a suspended
// process. The value selects what that process was doing:
//   - a -shm file: rebuilding the index of the write-ahead log
//   - a -shm file prefixed with halfWritten: writing the header of that index
//   - a database: closing the last connection
//
// If lockBytesEnv has an offset and a length, the process only locks those bytes of the file.
const (
	lockFileEnv  = "PX_TEST_LOCKING"
	lockBytesEnv = "PX_TEST_LOCKED_BYTES"
	halfWritten  = "half-written:"
)

func init() {
	path, isHalfWritten := strings.CutPrefix(os.Getenv(lockFileEnv), halfWritten)
	if path == "" {
		return
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		panic(err)
	}
	locks := []unix.Flock_t{{Type: unix.F_WRLCK, Start: dbPendingLock, Len: 1}, {Type: unix.F_WRLCK, Start: dbSharedLock, Len: 510}}
	bytes := os.Getenv(lockBytesEnv)
	recovering := strings.HasSuffix(path, "-shm") && !isHalfWritten && bytes == ""
	switch { // byte 128 means "open"; the others are the write, checkpoint and recovery locks
	case bytes != "":
		locks = []unix.Flock_t{{Type: unix.F_WRLCK}}
		if _, err := fmt.Sscan(bytes, &locks[0].Start, &locks[0].Len); err != nil {
			panic(err)
		}
	case isHalfWritten:
		locks = []unix.Flock_t{{Type: unix.F_RDLCK, Start: 128, Len: 1}, {Type: unix.F_WRLCK, Start: walWriteLock, Len: 1}}
	case recovering:
		locks = []unix.Flock_t{{Type: unix.F_RDLCK, Start: 128, Len: 1}, {Type: unix.F_WRLCK, Start: walWriteLock, Len: 3}}
	}
	for _, l := range locks { // blocks, because the test's own log may be checkpointing
		if err := unix.FcntlFlock(f.Fd(), unix.F_SETLKW, &l); err != nil {
			panic(err)
		}
	}
	if recovering { // the index is invalid during recovery
		if _, err := f.WriteAt(make([]byte, 136), 0); err != nil {
			panic(err)
		}
	}
	if isHalfWritten { // readers detect a partial header by comparing its two copies
		if _, err := f.WriteAt(make([]byte, 48), 48); err != nil {
			panic(err)
		}
	}
	fmt.Println("held")
	io.Copy(io.Discard, os.Stdin)
	os.Exit(0)
}

// The first process to open a partition after its owner was killed rebuilds the index of the write-ahead log. If it
// is suspended then, it blocks all readers. The error must identify it, as for a process suspended in a write.
func TestDetectsProcessSuspendedInWALRecovery(t *testing.T) {
	t.Parallel()
	t.Run("on a disk", func(t *testing.T) { testSuspendedInRecovery(t, t.TempDir()) })
	t.Run("where files and locks have different devices", func(t *testing.T) { testSuspendedInRecovery(t, overlayDir(t)) })
}

// overlayDir returns a directory in which, as on btrfs, a file's device number differs from the one that the kernel
// lists for its locks.
func overlayDir(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	under := func(name string) string {
		path := filepath.Join(dir, name)
		if err := os.Mkdir(path, 0o700); err != nil {
			t.Fatal(err)
		}
		return path
	}
	lower, upper, work, merged := under("lower"), under("upper"), under("work"), under("merged")
	mount(t, lower, "tmpfs", "size=1m") // the numbers differ because upper is on another file system
	mount(t, merged, "overlay", fmt.Sprintf("lowerdir=%s,upperdir=%s,workdir=%s", lower, upper, work))
	return merged
}

// mount mounts a file system at target until the test ends. It skips the test if mounting fails.
func mount(t *testing.T, target, kind, options string) {
	t.Helper()
	if err := unix.Mount("px", target, kind, 0, options); err != nil {
		t.Skipf("cannot mount %s: %v", kind, err)
	}
	t.Cleanup(func() {
		if err := unix.Unmount(target, 0); err != nil {
			t.Error(err)
		}
	})
}

func testSuspendedInRecovery(t *testing.T, dir string) {
	l := open(t, dir)
	if _, err := l.Acquire(t.Context(), 3, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "1"}); err != nil {
		t.Fatal(err)
	}
	keepOpen(t, l.fileOf(3))
	// Read through a second log, because a process is not blocked by its own locks.
	read := readingOwner(t, open(t, dir))
	_ = awaitBlocked(t, startLockHolder(t, l.fileOf(3).path+"-shm"), read)
}

// keepOpen prevents a partition's file from being closed as idle, which removes its -wal and -shm files. On a busy
// machine, that could happen before the test uses them.
func keepOpen(t *testing.T, p *partitionFile) {
	p.mu.RLock()
	t.Cleanup(p.mu.RUnlock)
}

// Readers see a partial index header and wait. After 10 s, SQLite reports a locking protocol error.
func TestLongDetectsProcessSuspendedWritingWALIndexHeader(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	l := open(t, t.TempDir())
	acquireWithRoom(t, l, 3)
	keepOpen(t, l.fileOf(3))
	read := readingOwner(t, open(t, l.dir))
	_ = awaitBlocked(t, startLockHolder(t, halfWritten+l.fileOf(3).path+"-shm"), read)
}

// The last process to close a partition checkpoints it, and no other can open it meanwhile. If it is suspended then,
// the error must identify it, and End must be able to kill it.
func TestKillsProcessSuspendedWhileClosing(t *testing.T) {
	l := open(t, t.TempDir())
	acquireWithRoom(t, l, 3)
	l.CloseIdle(3)
	killBlocker(t, l, startLockHolder(t, l.fileOf(3).path), readingOwner(t, l))
	if o, err := l.Owner(t.Context(), 3); err != nil || o.Epoch != 1 {
		t.Errorf("after its end: %+v, %v", o, err)
	}
}

// SQLite takes several other locks for an instant. A process that is suspended then must not block a failover.
func TestLongKillsProcessSuspendedWithABriefLock(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	// After a complete checkpoint, a transaction needs no read mark until it commits.
	checkpoint := func(t *testing.T, p *partitionFile) {
		keepOpen(t, p)
		if err := p.checkpoint(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	closeFile := func(t *testing.T, p *partitionFile) {
		if err := errors.Join(p.close(), os.WriteFile(p.path+"-shm", nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	for name, c := range map[string]struct {
		prepare       func(*testing.T, *partitionFile)
		suffix, bytes string
	}{
		"setting a read mark":         {checkpoint, "-shm", "124 4"},
		"creating the WAL index":      {closeFile, "-shm", "128 1"},
		"upgrading the database lock": {closeFile, "", "0x40000000 1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := open(t, t.TempDir())
			former := acquireWithRoom(t, l, 3)
			c.prepare(t, l.fileOf(3))
			pid := startLockHolder(t, l.fileOf(3).path+c.suffix, lockBytesEnv+"="+c.bytes)
			acquire := func() error {
				_, err := l.Acquire(t.Context(), 3, former, roomlog.Owner{Name: "s2", Boot: "2"})
				return err
			}
			killBlocker(t, l, pid, acquire)
			if err := acquire(); err != nil {
				t.Errorf("cannot acquire the partition after the process was killed: %v", err)
			}
		})
	}
}

// killBlocker kills the process pid once it has blocked the operation for long enough. It retries, because End can
// miss the lock holder, too.
func killBlocker(t *testing.T, l *Log, pid int, operation func() error) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; {
		err := l.End(t.Context(), awaitBlocked(t, pid, operation))
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
}

// readingOwner returns an operation that reads the owner of partition 3.
func readingOwner(t *testing.T, l *Log) func() error {
	return func() error {
		_, err := l.Owner(t.Context(), 3)
		return err
	}
}

// startLockHolder starts a process that holds locks on the file at path, and returns its PID.
func startLockHolder(t *testing.T, path string, env ...string) int {
	t.Helper()
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), lockFileEnv+"="+path)
	cmd.Env = append(cmd.Env, env...)
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		in.Close()
		cmd.Wait()
	})
	if line, err := bufio.NewReader(out).ReadString('\n'); line != "held\n" {
		t.Fatal(line, err)
	}
	return cmd.Process.Pid
}

// awaitBlocked repeats an operation on partition 3 until the blocking process has been observed for long enough to be
// killed. The kernel's lock list occasionally omits it.
func awaitBlocked(t *testing.T, pid int, operation func() error) (blocked *roomlog.BlockedError) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); blocked == nil || blocked.OS.PID == 0 || blocked.For < 500*time.Millisecond; {
		err := operation()
		if !errors.As(err, &blocked) || !errors.Is(err, roomlog.ErrRefused) {
			t.Fatalf("got %v, want a BlockedError", err)
		}
		if blocked.OS.PID != pid && blocked.OS.PID != 0 || blocked.Partition != 3 {
			t.Fatalf("blocked by %+v, want process %d", blocked, pid)
		}
		if time.Now().After(deadline) {
			t.Fatalf("after a minute, process %d is reported as blocking for only %s", blocked.OS.PID, blocked.For)
		}
	}
	return blocked
}

// The holder may be in another container. The error still reports how long it has held the lock, so that an operator
// can look for it.
func TestUnknownLockHolderReportsDuration(t *testing.T) {
	l := open(t, t.TempDir())
	own := acquireWithRoom(t, l, 3)
	f, err := os.OpenFile(l.fileOf(3).path+"-shm", os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	// The kernel reports no PID for an open file description lock.
	if err := unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_WRLCK, Start: walWriteLock, Len: 1}); err != nil {
		t.Fatal(err)
	}
	var blocked *roomlog.BlockedError
	for deadline := time.Now().Add(time.Minute); blocked == nil || blocked.For < 500*time.Millisecond; {
		err := l.Append(t.Context(), 3, own.Epoch, []roomlog.Record{{Room: "r3", Seq: 1, Kind: roomlog.KindMessage}})
		if !errors.As(err, &blocked) || blocked.OS.PID != 0 || !strings.Contains(err.Error(), "not known") {
			t.Fatalf("blocked by a lock without a PID: %v", err)
		}
		if time.Now().After(deadline) {
			t.Fatalf("after a minute, the lock is reported as held for only %s", blocked.For)
		}
	}
}
