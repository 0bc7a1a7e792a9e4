package store

import (
	"os"
	"path/filepath"
	"testing"
)

func TestStorageLimitAddsMostOfTheFreeSpaceToTheStoredBytes(t *testing.T) {
	used := t.TempDir()
	if err := os.MkdirAll(filepath.Join(used, subdirectory, "stream"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(used, subdirectory, "stream", "block"), make([]byte, 5000), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		dir  string
		free uint64
		want int64
	}{{t.TempDir(), 1000, 950}, {used, 1000, 5950}, {used, 0, 0}} {
		if got := storageLimit(Options{Dir: test.dir, DiskFree: test.free}); got != test.want {
			t.Errorf("with %d free bytes, the limit is %d, want %d", test.free, got, test.want)
		}
	}
}
