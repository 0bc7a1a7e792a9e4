package sqlitelog

import (
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog/roomlogtest"
)

// Truncation may delay appends at most twice as long as a VACUUM of the remaining data does.
func TestSoakTruncateLargeRoom(t *testing.T) {
	testlevel.Soak(t)
	dir := t.TempDir()
	longest, alone := roomlogtest.TruncateLargeRoom(t, open(t, dir), 5*time.Second, dir)
	if longest > 2*alone {
		t.Errorf("appends waited %s during truncation, and %s during a VACUUM of the remaining data", longest, alone)
	}
}
