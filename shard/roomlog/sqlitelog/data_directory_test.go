package sqlitelog

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// Two clusters in one directory would share rooms, but have separate nodes, tickets and gossip.
func TestDirectoryRejectsSecondCluster(t *testing.T) {
	before := t.TempDir()
	open(t, before) // without a cluster name, like an earlier version or an import
	for name, dir := range map[string]string{"a new directory": t.TempDir(), "that of an earlier version": before} {
		t.Run(name, func(t *testing.T) {
			mine := Options{Cluster: "a", Partitions: 271}
			var identity string
			for range 2 { // the second Open reads what the first has stored
				l, err := Open(dir, mine)
				if err != nil {
					t.Fatal(err)
				}
				defer l.Close()
				if identity != "" && l.Identity() != identity {
					t.Errorf("the directory was %s and is %s", identity, l.Identity())
				}
				identity = l.Identity()
			}
			for _, refused := range []struct {
				opts Options
				says string
			}{
				{Options{Cluster: "b", Partitions: 271}, `--cluster a`},
				{Options{Cluster: "a", Partitions: 16}, `271 partitions`},
				{Options{Partitions: 16}, `271 partitions`},
			} {
				if _, err := Open(dir, refused.opts); err == nil || !strings.Contains(err.Error(), refused.says) {
					t.Errorf("%+v: got %v, want an error containing %q", refused.opts, err, refused.says)
				}
			}
			if l, err := Open(dir, Options{Partitions: 271}); err != nil {
				t.Errorf("Open without a cluster name: %v", err)
			} else if err := l.Close(); err != nil {
				t.Error(err)
			}
			if left, err := filepath.Glob(dir + "/cluster.json?*"); err != nil || len(left) > 0 {
				t.Errorf("left behind: %v, %v", left, err)
			}
			if info, err := os.Stat(dir + "/cluster.json"); err != nil || info.Mode().Perm() != 0o600 {
				t.Errorf("%v, %v", info.Mode(), err)
			}
		})
	}
}

func TestExplainCreateError(t *testing.T) {
	for _, c := range []struct {
		err  error
		says string
	}{
		{&os.LinkError{Op: "link", Old: "a", New: "b", Err: syscall.EPERM}, "requires hard links"},
		{&os.LinkError{Op: "link", Old: "a", New: "b", Err: syscall.ENOTSUP}, "requires hard links"},
		{&os.LinkError{Op: "link", Old: "a", New: "b", Err: syscall.ENOSYS}, "requires hard links"},
		{&os.LinkError{Op: "link", Old: "a", New: "b", Err: syscall.ENOSPC}, "not writable"},
		{&os.PathError{Op: "open", Path: "a", Err: syscall.EPERM}, "not writable"},
		{&os.PathError{Op: "open", Path: "a", Err: syscall.EROFS}, "not writable"},
	} {
		if err := explainCreateError("/data", c.err); !strings.Contains(err.Error(), c.says) || !strings.Contains(err.Error(), "--data") {
			t.Errorf("%v: %v; want %q", c.err, err, c.says)
		}
	}
}
