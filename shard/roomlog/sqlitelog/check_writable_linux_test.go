package sqlitelog

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"positivity-exchange/shard/roomlog"
)

// listDir returns the names of the entries in dir.
func listDir(t *testing.T, dir string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

func TestCheckWritableLeavesNoFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // the fake clock keeps idle files from being closed
		for _, sync := range []string{roomlog.SyncNormal, roomlog.SyncFull} {
			l, err := Open(filepath.Join(t.TempDir(), "what? 50%"), Options{Sync: sync})
			if err != nil {
				t.Fatal(err)
			}
			own := acquireWithRoom(t, l, 3)
			before := listDir(t, l.dir+"/partitions")
			killed, long := l.dir+"/partitions/"+probePrefix+"X.db-wal", time.Now().Add(-2*time.Hour)
			if err := errors.Join(os.WriteFile(killed, nil, 0o600), os.Chtimes(killed, long, long)); err != nil {
				t.Fatal(err)
			}
			if err := l.CheckWritable(t.Context()); err != nil {
				t.Error(err)
			}
			if after := listDir(t, l.dir+"/partitions"); !slices.Equal(before, after) {
				t.Errorf("there were %q, and then %q", before, after)
			}
			// The locks of a partition in use are still held.
			if err := l.Append(t.Context(), 3, own.Epoch, []roomlog.Record{{Room: "r3", Seq: 1, Kind: roomlog.KindMessage}}); err != nil {
				t.Error(err)
			}
			if err := l.Close(); err != nil {
				t.Error(err)
			}
		}
	})
}

// Files can be unwritable after another user has restored a backup. Open still succeeds, because an export only
// reads.
func TestCheckWritableNamesUnwritableFiles(t *testing.T) {
	const there = "/partitions/003.db"
	for name, c := range map[string]struct {
		spoil func(dir string) error
		says  []string
	}{
		"another user's":           {func(dir string) error { return os.Chown(dir+there, 0, -1) }, []string{"003.db: permission denied", "chown"}},
		"read-only":                {func(dir string) error { return os.Chmod(dir+there, 0o400) }, []string{"003.db: permission denied", "chmod"}},
		"its write-ahead log":      {func(dir string) error { return os.Chown(dir+there+"-wal", 0, -1) }, []string{"003.db-wal: permission denied"}},
		"a directory of another's": {func(dir string) error { return os.Chown(dir+"/partitions", 0, -1) }, []string{"cannot create", "permission denied", "chown"}},
		"a read-only directory":    {func(dir string) error { return os.Chmod(dir+"/partitions", 0o500) }, []string{"cannot create", "permission denied"}},
	} {
		t.Run(name, func(t *testing.T) {
			dir := sharedDir(t)
			chownAll(t, dir, nobody)
			asNobody(t, func() {
				l := open(t, dir)
				acquireWithRoom(t, l, 3)
				l.CloseIdle(3)
			})
			if err := os.Chmod(dir+"/partitions", 0o755); err != nil {
				t.Fatal(err)
			}
			if err := c.spoil(dir); err != nil {
				t.Fatal(err)
			}
			asNobody(t, func() {
				l := open(t, dir)
				err := l.CheckWritable(t.Context())
				for _, says := range c.says {
					if err == nil || !strings.Contains(err.Error(), says) {
						t.Errorf("%v; want %q", err, says)
					}
				}
			})
		})
	}
}

// mountTmpfs mounts a tmpfs of the given size at dir until the test ends or unmount is called. It skips the test if
// mounting fails.
func mountTmpfs(t *testing.T, dir string, flags uintptr, size string) (unmount func()) {
	t.Helper()
	if err := unix.Mount("px-test", dir, "tmpfs", flags, "size="+size); err != nil {
		t.Skip("cannot mount a tmpfs:", err)
	}
	unmount = sync.OnceFunc(func() {
		if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(unmount)
	return unmount
}

func TestCheckWritableDetectsReadOnlyMount(t *testing.T) {
	l := open(t, t.TempDir())
	dir := l.dir + "/partitions"
	mountTmpfs(t, dir, unix.MS_RDONLY, "1m")
	if err := l.CheckWritable(t.Context()); err == nil || !strings.Contains(err.Error(), "cannot create room files in "+dir+": read-only file system") {
		t.Error(err)
	}
}

func TestProbeDetectsMissingSharedMemory(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.db")
	if err := os.Mkdir(path+"-shm", 0o700); err != nil { // SQLite cannot open it
		t.Fatal(err)
	}
	if err := probeSQLite(t.Context(), path, roomlog.SyncNormal); !errors.Is(err, errNoSharedMemory) {
		t.Error(err)
	}
}

// A shard that starts on a full disk waits for space, like one that is already running.
func TestCheckWritableToleratesFullDisk(t *testing.T) {
	dir := t.TempDir()
	mountTmpfs(t, dir, 0, "1m")
	l := open(t, dir)
	filler := filepath.Join(dir, "filler")
	if err := os.WriteFile(filler, make([]byte, 2<<20), 0o600); !errors.Is(err, unix.ENOSPC) {
		t.Fatal(err)
	}
	info, err := os.Stat(filler)
	if err != nil {
		t.Fatal(err)
	}
	for free := int64(0); free <= 30; free++ { // free pages: enough for only some of SQLite's files
		if err := os.Truncate(filler, info.Size()-free*4096); err != nil {
			t.Fatal(err)
		}
		if err := l.CheckWritable(t.Context()); err != nil {
			t.Errorf("with %d pages free: %v", free, err)
		}
	}
	if left := listDir(t, dir+"/partitions"); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}

func TestOpenRejectsMissingPartitionsDirectory(t *testing.T) {
	l := open(t, t.TempDir())
	if err := os.Remove(l.dir + "/partitions"); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(l.dir, Options{}); err == nil || !strings.Contains(err.Error(), "is missing") || !strings.Contains(err.Error(), "mkdir -m 700 "+l.dir) {
		t.Error(err)
	}
	if err := os.Symlink("/not/mounted", l.dir+"/partitions"); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(l.dir, Options{}); err == nil || !strings.Contains(err.Error(), "is missing") {
		t.Errorf("a link to a disk that is not mounted: %v", err)
	}
	if err := errors.Join(os.Remove(l.dir+"/partitions"), os.Mkdir(l.dir+"/partitions", 0o700)); err != nil { // as the error advises
		t.Fatal(err)
	}
	open(t, l.dir)
}
