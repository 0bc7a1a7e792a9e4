//go:build linux && (amd64 || arm64)

package sqlitelog

import (
	"path/filepath"
	"testing"

	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/roomlogtest"
)

// Erase must wait for a checkpoint by its own process, which can take long on a slow disk.
func TestErasingWaitsForACheckpoint(t *testing.T) {
	dir := t.TempDir()
	r := record(t, filepath.Join(dir, "partitions"))
	l := open(t, dir)
	roomlogtest.WriteAndDelete(t, l, 7)
	at, _, err := l.Head(t.Context(), 7, "go")
	if err != nil {
		t.Fatal(err)
	}
	r.mu.Lock()
	r.syncDelay = 4 * lockWait
	r.mu.Unlock()
	// Without this, all may have been checkpointed just now, and nothing would be synced.
	if err := l.Append(t.Context(), 7, 1, []roomlog.Record{{Room: "go", Seq: at.Seq + 1, Kind: roomlog.KindMessage}}); err != nil {
		t.Fatal(err)
	}
	checkpointed := make(chan error, 1)
	go func() { checkpointed <- l.fileOf(7).checkpoint(t.Context()) }()
	testwait.Until(t, "the slow write", func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.syncDelay == 0 // the sync has begun
	})
	if err := l.Erase(t.Context(), 7, 1); err != nil {
		t.Error(err)
	}
	if err := <-checkpointed; err != nil {
		t.Error(err)
	}
}
