package jetstreamlog

import (
	"context"
	"errors"
	"os"
	"testing"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// loseWrites makes the server lose everything that between stores, as a power failure would.
func loseWrites(t *testing.T, s *natstest.Server, between func()) {
	t.Helper()
	s.Stop()
	before := t.TempDir()
	if err := os.CopyFS(before, os.DirFS(s.Config.Dir)); err != nil {
		t.Fatal(err)
	}
	s.Start(t)
	between()
	s.Kill()
	s.Config.Dir = before
	s.Start(t)
}

func TestLostTailFailsAppendsUntilReacquired(t *testing.T) {
	t.Parallel()
	s := natstest.Start(t, natstest.Config{})
	l, ctx := openOwned(t, s.URL()), t.Context()
	write := func(room string, seq uint64) error {
		return l.Append(ctx, 0, 1, []roomlog.Record{record(room, seq)})
	}
	for seq := range uint64(5) {
		if err := write("go", seq+1); err != nil {
			t.Fatal(err)
		}
	}
	loseWrites(t, s, func() {
		if err := l.Append(ctx, 0, 1, []roomlog.Record{{Room: "new", Kind: roomlog.KindCreated}}); err != nil {
			t.Fatal(err)
		}
		for seq := range uint64(5) {
			if err := write("go", seq+6); err != nil {
				t.Fatal(err)
			}
		}
	})
	if at, _, err := l.Head(ctx, 0, "go"); err != nil || at.Seq != 5 {
		t.Errorf("the room's head is %+v, %v", at, err)
	}
	if records, err := l.ReadBack(ctx, 0, "go", 11, 10, 1<<20); err != nil || len(records) != 5 {
		t.Errorf("%d records are left, %v", len(records), err)
	}
	// Any of the owner's cached state may be stale, so every append to any room fails until it acquires the partition
	// again.
	for range 2 {
		if err := write("go", 11); !errors.Is(err, roomlog.ErrLostTail) || !errors.Is(err, roomlog.ErrRefused) {
			t.Errorf("append after the lost tail: %v", err)
		}
		if err := write("new", 1); !errors.Is(err, roomlog.ErrLostTail) {
			t.Errorf("an append to a room that is gone: %v", err)
		}
	}
	o, err := l.Owner(ctx, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := l.Acquire(ctx, 0, o, roomlog.Owner{Name: "s1", Boot: "b1"}); err != nil {
		t.Fatal(err)
	}
	if err := l.Append(ctx, 0, 2, []roomlog.Record{record("go", 11)}); !errors.Is(err, roomlog.ErrLostTail) {
		t.Errorf("append with a sequence gap: %v", err)
	}
	if err := l.Append(ctx, 0, 2, []roomlog.Record{record("go", 6)}); err != nil {
		t.Error(err)
	}
}

// The owner's next append must report the lost tail, even if Erase detected it first.
func TestEraseDoesNotMaskLostTail(t *testing.T) {
	t.Parallel()
	s := natstest.Start(t, natstest.Config{})
	l := openOwned(t, s.URL())
	deleteFirst(t, l)
	loseWrites(t, s, func() {
		if err := l.Append(t.Context(), 0, 1, []roomlog.Record{record("go", 3), {Room: "tea", Kind: roomlog.KindCreated}}); err != nil {
			t.Fatal(err)
		}
	})
	if err := l.Erase(t.Context(), 0, 1); !errors.Is(err, roomlog.ErrLostTail) {
		t.Errorf("Erase: %v", err)
	}
	if err := l.Append(t.Context(), 0, 1, []roomlog.Record{record("tea", 1)}); !errors.Is(err, roomlog.ErrLostTail) {
		t.Errorf("an append to a room that is gone: %v", err)
	}
}

// A process that only reads, or an idle owner, must not wait forever for a replica to reach a sequence that was lost.
func TestReadsStopWaitingForLostTail(t *testing.T) {
	t.Parallel()
	l, ctx := openOwned(t, natstest.Start(t, natstest.Config{}).URL()), t.Context()
	l.partitions[0].minReadSeq.Store(1000)
	short, cancel := context.WithTimeout(ctx, catchUpTimeout/4)
	defer cancel()
	if at, _, err := l.Log.Head(short, 0, "go"); err == nil {
		t.Errorf("Head returned %+v without waiting for the replica", at)
	}
	if _, _, err := l.Head(ctx, 0, "go"); err != nil {
		t.Error(err)
	}
	if records, err := l.Read(ctx, 0, "go", 1, 10, 1<<20); err != nil || len(records) != 0 {
		t.Errorf("%+v, %v", records, err)
	}
}

// An edited record at the start of a page must not hide that the position of the page is outdated.
func TestOutdatedPositionIsNoGap(t *testing.T) {
	t.Parallel()
	l := openOwned(t, natstest.Start(t, natstest.Config{}).URL())
	mustAppend(t, l, record("go", 1), record("go", 2))
	mustAppend(t, l, record("go", 3), record("go", 1).WithText("edited"))
	p := l.partitions[0]
	l.positions.add(roomSubject(p, "go"), streamPos{seq: 1, streamSeq: p.minReadSeq.Load() - 1})
	expectRecords(t, l, 3)
}
