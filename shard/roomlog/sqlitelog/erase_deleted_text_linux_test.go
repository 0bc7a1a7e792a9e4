package sqlitelog

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/roomlogtest"
)

// Erase needs temporary space, and other partitions need what is left.
func TestEraseIsRefusedOnAlmostFullDisk(t *testing.T) {
	dir := t.TempDir()
	mountTmpfs(t, dir, 0, "16m")
	l := open(t, dir)
	_, goes := roomlogtest.WriteAndDelete(t, l, 7)
	p := l.fileOf(7)
	// Empty the write-ahead log first, because a later checkpoint would change the free space.
	err := p.withDB(func(db *pool) error {
		conn, err := db.Conn(t.Context())
		if err != nil {
			return err
		}
		defer conn.Close()
		return p.emptyWAL(t.Context(), conn)
	})
	if err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(p.path)
	if err != nil {
		t.Fatal(err)
	}
	free, _ := DiskSpace(dir)
	filler := filepath.Join(dir, "filler")
	if err := os.WriteFile(filler, make([]byte, int64(free)-info.Size()), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := l.Erase(t.Context(), 7, 1); !errors.Is(err, roomlog.ErrRefused) {
		t.Errorf("on an almost full disk: %v", err)
	}
	if err := os.Remove(filler); err != nil {
		t.Fatal(err)
	}
	roomlogtest.Erase(t, l, 7, 1)
	if n, example := roomlogtest.FindInFiles(t, goes, dir); n > 0 {
		t.Errorf("%d of %d deleted texts are still there: %s", n, len(goes), example)
	}
}
