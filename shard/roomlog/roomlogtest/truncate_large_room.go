package roomlogtest

import (
	"context"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/shard/roomlog"
)

// TruncateLargeRoom truncates 900,000 of a room's million messages during concurrent appends, and logs append latency and the
// size of dirs, which must shrink to under a fifth within the given time. It returns the longest append delay, and
// for comparison the delay caused by erasing one message afterwards.
func TruncateLargeRoom(t *testing.T, l roomlog.Log, within time.Duration, dirs ...string) (longest, singleEraseDelay time.Duration) {
	const all, cut = 1_000_000, 900_000
	ctx := t.Context()
	own, err := l.Acquire(ctx, 0, roomlog.Owner{}, roomlog.Owner{Boot: "b1"})
	if err != nil {
		t.Fatal(err)
	}
	batch := []roomlog.Record{creation("go", "d")}
	text := strings.Repeat("positive ", 5)
	var seq uint64
	for seq < all {
		seq++
		if batch = append(batch, message("go", seq, text)); len(batch) < 10 && seq < all {
			continue
		}
		if err := l.Append(ctx, 0, own.Epoch, batch); err != nil {
			t.Fatal(err)
		}
		batch = batch[:0]
	}
	before := sizeOf(t, dirs)
	t.Logf("%d messages take %d MiB", all, before>>20)

	// The function during runs f while appending continuously, and returns the longest time that an append took.
	during := func(what string, f func() error) time.Duration {
		t.Helper()
		began := time.Now()
		talking, end := context.WithCancel(ctx)
		var waits []time.Duration
		var talk sync.WaitGroup
		talk.Go(func() {
			for talking.Err() == nil {
				seq++
				start := time.Now()
				if err := l.Append(ctx, 0, own.Epoch, []roomlog.Record{message("go", seq, text)}); err != nil {
					t.Error(err)
					return
				}
				waits = append(waits, time.Since(start))
				time.Sleep(time.Millisecond)
			}
		})
		err := f()
		took := time.Since(began)
		end()
		talk.Wait()
		if err != nil {
			t.Fatalf("%s: %v", what, err)
		}
		slices.Sort(waits)
		t.Logf("%s took %s; of %d appends beside it the longest took %s, p99 %s", what, took, len(waits), waits[len(waits)-1], waits[len(waits)*99/100])
		return waits[len(waits)-1]
	}
	erase := func() error { return l.Erase(ctx, 0, own.Epoch) }
	longest = max(during("cutting", func() error { return l.Cut(ctx, 0, own.Epoch, "go", cut+1) }), during("erasing", erase))
	for began := time.Now(); ; time.Sleep(time.Second) {
		after := sizeOf(t, dirs)
		if after < before/5 {
			t.Logf("after %s the rest takes %d MiB", time.Since(began).Round(time.Second), after>>20)
			break
		}
		if time.Since(began) > within {
			t.Fatalf("the rest takes %d MiB", after>>20)
		}
	}
	deleted, err := l.Read(ctx, 0, "go", all, 1, 1)
	if err != nil {
		t.Fatal(err)
	}
	seq++
	if err := l.Append(ctx, 0, own.Epoch, editRecords(seq, deleted[0], "")); err != nil {
		t.Fatal(err)
	}
	return longest, during("erasing one message", erase)
}

// sizeOf returns the total size in bytes of the files below dirs.
func sizeOf(t *testing.T, dirs []string) (size int64) {
	t.Helper()
	for _, dir := range dirs {
		err := filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return nil // the file was removed during the walk
			}
			if info, err := d.Info(); err == nil {
				size += info.Size()
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return size
}
