package sqlitelog

import (
	"testing"
	"time"

	"positivity-exchange/shard/roomlog/roomlogtest"
)

// TestTruncateLargeRoom of a large room: talk may wait twice as long as for VACUUM of what is left.
func TestTruncateLargeRoom(t *testing.T) {
	dir := t.TempDir()
	longest, alone := roomlogtest.TruncateLargeRoom(t, open(t, dir), 5*time.Second, dir)
	if longest > 2*alone {
		t.Errorf("talk waited %s, and %s for VACUUM of what is left", longest, alone)
	}
}
