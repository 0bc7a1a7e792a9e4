package sqlitelog

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Otherwise the rooms would start again from scratch in the empty mount point.
func TestOpenRejectsUnmountedPartitionsDisk(t *testing.T) {
	for name, at := range map[string]func(dir, disk string) error{
		"a mount point":            func(dir, _ string) error { return os.Mkdir(filepath.Join(dir, "partitions"), 0o700) },
		"a link to a mounted disk": func(dir, disk string) error { return os.Symlink(disk, filepath.Join(dir, "partitions")) },
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if err := at(dir, t.TempDir()); err != nil {
				t.Fatal(err)
			}
			disk, err := filepath.EvalSymlinks(dir + "/partitions")
			if err != nil {
				t.Fatal(err)
			}
			use := func() {
				t.Helper()
				l, err := Open(dir, Options{})
				if err != nil {
					t.Fatal(err)
				}
				if err := l.ReplaceLost(l.Lost(), func() error { return nil }); err != nil { // as px accept-loss does
					t.Fatal(err)
				}
				acquireWithRoom(t, l, 3)
				if err := l.Close(); err != nil {
					t.Error(err)
				}
			}
			unmount := mountTmpfs(t, disk, 0, "1m")
			use()
			unmount()
			for range 2 {
				if l, err := Open(dir, Options{}); err == nil || !strings.Contains(err.Error(), "is not mounted") {
					t.Fatalf("%v, %v", l, err)
				}
			}
			if err := os.Remove(dir + "/partitions.mounted"); err != nil { // as the error advises
				t.Fatal(err)
			}
			use()
		})
	}
}

func TestMountMarkerIsRemovedAfterPartitionsMove(t *testing.T) {
	l := open(t, t.TempDir())
	acquireWithRoom(t, l, 3)
	mark := l.dir + "/partitions.mounted"
	if err := os.WriteFile(mark, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	open(t, l.dir)
	if _, err := os.Stat(mark); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the mark is still there: %v", err)
	}
}

func TestMountMarkerSurvivesListingError(t *testing.T) {
	dir := t.TempDir()
	mark := dir + "/partitions.mounted"
	for _, file := range []string{mark, dir + "/partitions"} {
		if err := os.WriteFile(file, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := checkMounted(dir); err == nil {
		t.Error("a file was accepted as the partitions directory")
	}
	if _, err := os.Stat(mark); err != nil {
		t.Error(err)
	}
}
