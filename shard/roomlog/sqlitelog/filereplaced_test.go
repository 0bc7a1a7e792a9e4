package sqlitelog

import (
	"errors"
	"os"
	"testing"
	"time"

	"positivity-exchange/shard/roomlog"
)

// An open file is replaced by a copy that lacks the newest record. Readers must see the copy even if Inspect is never
// called, as in a router. The owner cannot append until it acquires the partition again.
func TestReplacedPartitionFileIsDetected(t *testing.T) {
	t.Parallel()
	l, ctx := open(t, t.TempDir()), t.Context()
	path := l.fileOf(7).path
	own, err := l.Acquire(ctx, 7, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "b1"})
	if err != nil {
		t.Fatal(err)
	}
	post := func(seq uint64) error {
		return l.Append(ctx, 7, own.Epoch, []roomlog.Record{{Room: "go", Seq: seq, Kind: roomlog.KindMessage, User: "ada", ID: "i"}})
	}
	if err := errors.Join(l.Append(ctx, 7, own.Epoch, []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated}}), post(1)); err != nil {
		t.Fatal(err)
	}
	l.CloseIdle(7) // checkpoints everything into the main file
	copied, err := os.ReadFile(path)
	if err == nil {
		err = post(2)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, end := range []string{"", "-wal", "-shm"} {
		if err := os.Remove(path + end); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(path, copied, 0o600); err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		at, _, err := l.Head(ctx, 7, "go")
		if err != nil {
			t.Fatal(err)
		}
		if at.Seq == 1 && l.fileOf(7).lostTail.Load() { // a new read connection may see the copy before the log detects it
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("the room's newest record is still %+v", at)
		}
	}
	if err := post(3); !errors.Is(err, roomlog.ErrLostTail) || !errors.Is(err, roomlog.ErrRefused) {
		t.Errorf("an append after what is lost: %v", err)
	}
	if own, err = l.Acquire(ctx, 7, own, roomlog.Owner{Name: "s1", Boot: "b1"}); err == nil {
		err = post(2)
	}
	if err != nil {
		t.Error(err)
	}
}
