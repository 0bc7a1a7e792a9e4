package sqlitelog

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"positivity-exchange/shard/roomlog"
)

// Replacing a file makes the file system write it to disk immediately, so most heartbeats overwrite the entry
// instead.
func TestHeartbeatsAreWrittenInPlace(t *testing.T) {
	l := open(t, t.TempDir())
	if err := l.Register(t.Context(), roomlog.Process{Name: "s1", Boot: "1"}); err != nil {
		t.Fatal(err)
	}
	var wants []int
	for beat := uint64(2); beat <= 101; beat++ {
		changed := beat == 15 || beat == 18
		switch beat {
		case 15:
			wants = []int{3, 200}
		case 18:
			wants = nil
		}
		before, err := os.Stat(entryPath(l.dir, "1"))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := l.Beat(t.Context(), "1", wants); err != nil {
			t.Fatal(err)
		}
		after, err := os.Stat(entryPath(l.dir, "1"))
		if err != nil {
			t.Fatal(err)
		}
		if over := os.SameFile(before, after); over != (beat != 10 && beat != 100 && !changed) {
			t.Errorf("heartbeat %d: written in place: %v", beat, over)
		}
		entries, err := l.Entries(t.Context())
		if err != nil || len(entries) != 1 || entries[0].Beat != beat || len(entries[0].Wants) != len(wants) {
			t.Fatalf("after heartbeat %d: %+v, %v", beat, entries, err)
		}
	}
}

// If only some heartbeats failed, rooms would move between shards that share the same full disk.
func TestEveryHeartbeatFailsOnFullDisk(t *testing.T) {
	dir := t.TempDir()
	mountTmpfs(t, dir, 0, "4m")
	l := open(t, dir)
	if err := l.Register(t.Context(), roomlog.Process{Name: "s1", Boot: "1"}); err != nil {
		t.Fatal(err)
	}
	beat := func() error { _, err := l.Beat(t.Context(), "1", nil); return err }
	if err := beat(); err != nil {
		t.Fatal(err)
	}
	filler := filepath.Join(dir, "filler")
	if err := os.WriteFile(filler, make([]byte, 8<<20), 0o600); !errors.Is(err, unix.ENOSPC) {
		t.Fatal(err)
	}
	for range 3 {
		if err := beat(); !errors.Is(err, roomlog.ErrRefused) || !errors.Is(err, unix.ENOSPC) {
			t.Errorf("a heartbeat on a full disk: %v", err)
		}
	}
	if err := os.Remove(filler); err != nil {
		t.Fatal(err)
	}
	if err := beat(); err != nil {
		t.Errorf("a heartbeat after it was freed: %v", err)
	}
}
