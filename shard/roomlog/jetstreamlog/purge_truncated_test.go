package jetstreamlog

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// createRoomAsAda acquires partition 0 under epoch 1, and creates #go in it as user ada.
func createRoomAsAda(t *testing.T, l retryLog) retryLog {
	t.Helper()
	_, err := l.Acquire(t.Context(), 0, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "b1"})
	mustSucceed(t, err)
	mustSucceed(t, l.Append(t.Context(), 0, 1, []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated, User: "ada", Content: "gophers"}}))
	return l
}

// fillStream appends to #go until not even a short message fits, and returns the newest sequence.
func fillStream(t *testing.T, l retryLog, head uint64) uint64 {
	t.Helper()
	for _, size := range []int{8000, 500, 1} {
		for {
			r := record("go", head+1)
			r.Content = strings.Repeat("x", size)
			err := l.Log.Append(t.Context(), 0, 1, []roomlog.Record{r})
			if errors.Is(err, roomlog.ErrRefused) && strings.Contains(err.Error(), "byte limit") {
				break
			}
			mustSucceed(t, err)
			head++
		}
	}
	return head
}

// checkTruncatedAt checks that #go begins at first, keeps its creator, and accepts another message.
func checkTruncatedAt(t *testing.T, l retryLog, epoch, first, head uint64) {
	t.Helper()
	mustSucceed(t, l.Append(t.Context(), 0, epoch, []roomlog.Record{record("go", head+1)}))
	records, err := l.Read(t.Context(), 0, "go", 1, 1000, 1<<20)
	if err != nil || uint64(len(records)) != head+2-first || records[0].Seq != first {
		t.Errorf("read %d records, %v; want #%d to #%d", len(records), err, first, head+1)
	}
	if _, info, err := l.Head(t.Context(), 0, "go"); err != nil || info.First != first || info.Description != "gophers" {
		t.Errorf("got %+v, %v; want it to begin at %d", info, err, first)
	}
	if made, err := l.Creation(t.Context(), 0, "go"); err != nil || made.User != "ada" {
		t.Errorf("the creation is %+v, %v", made, err)
	}
}

func TestTruncationFreesFullStream(t *testing.T) {
	t.Parallel()
	url := natstest.Start(t, natstest.Config{}).URL()
	open := func(cluster string) retryLog {
		return mustOpen(t, Options{URL: url, Cluster: cluster, Partitions: 1, StreamSize: "256KB"})
	}
	t.Run("by its owner", func(t *testing.T) {
		l := createRoomAsAda(t, open("owned"))
		deleteFirst(t, l)
		head := fillStream(t, l, 2)
		if err := l.Cut(t.Context(), 0, 2, "go", head); !errors.Is(err, roomlog.ErrFenced) {
			t.Errorf("under another epoch: %v", err)
		}
		mustSucceed(t, l.Cut(t.Context(), 0, 1, "go", head-3))
		checkTruncatedAt(t, l, 1, head-3, head)
		mustSucceed(t, l.Erase(t.Context(), 0, 1))
	})
	t.Run("with space for the cut only", func(t *testing.T) {
		l := createRoomAsAda(t, open("nearly"))
		long := record("go", 0)
		long.Content = strings.Repeat("x", 16000)
		for long.Seq = 1; l.Log.Append(t.Context(), 0, 1, []roomlog.Record{long}) == nil; long.Seq++ {
		}
		mustSucceed(t, l.Cut(t.Context(), 0, 1, "go", long.Seq))
		mustSucceed(t, l.Append(t.Context(), 0, 1, []roomlog.Record{long}))
	})
	t.Run("after a restart", func(t *testing.T) {
		head := fillStream(t, createRoomAsAda(t, open("restarted")), 0)
		l, next := open("restarted"), roomlog.Owner{Name: "s1", Boot: "b2"}
		former, err := l.Owner(t.Context(), 0)
		mustSucceed(t, err)
		if _, err := l.Log.Acquire(t.Context(), 0, former, next); err == nil || !l.IsFull(0) {
			t.Fatalf("acquiring in a full stream: %v", err)
		}
		mustSucceed(t, l.Reclaim(t.Context(), 0, "go", head-3))
		// A crash at this point must leave the room readable.
		if records, err := open("restarted").Read(t.Context(), 0, "go", 1, 1000, 1<<20); err != nil || len(records) != 4 {
			t.Errorf("before the cut is stored: %d records, %v; want 4", len(records), err)
		}
		own, err := l.Acquire(t.Context(), 0, former, next)
		mustSucceed(t, err)
		mustSucceed(t, l.Cut(t.Context(), 0, own.Epoch, "go", head-3))
		checkTruncatedAt(t, l, own.Epoch, head-3, head)
	})
}

func TestMissingPurgePermissionBlocksNothing(t *testing.T) {
	t.Parallel()
	l := createRoomAsAda(t, openWithout(t, `"$JS.API.STREAM.PURGE.*"`))
	deleteFirst(t, l)
	closes := roomlog.Record{Room: "tea", Seq: 2, Kind: roomlog.KindSet, Content: roomlog.SetContent("closed", comms.Fact{Key: comms.FactClosed, Value: "yes"})}
	mustSucceed(t, l.Append(t.Context(), 0, 1, []roomlog.Record{{Room: "tea", Kind: roomlog.KindCreated}, record("tea", 1), closes}))
	mustSucceed(t, l.Cut(t.Context(), 0, 1, "go", 2))
	began := time.Now()
	if err := l.Log.Erase(t.Context(), 0, 1); !errors.Is(err, nats.ErrPermissionViolation) || time.Since(began) >= eraseStepTimeout {
		t.Errorf("after %s: %v; want the denial at once", time.Since(began), err)
	}
	if _, info, err := l.Head(t.Context(), 0, "tea"); err != nil || info.HasTextToErase() {
		t.Errorf("the closed room was not erased: %+v, %v", info, err)
	}
	if has, err := l.HasUnerased(t.Context(), 0); !has || err != nil {
		t.Errorf("the purge is not due any more: %v", err)
	}
}

// TestPurgeReadsLittleOfTheStream removes one edited message from a room whose edits are spread over the stream.
// PX_PURGE_ROUNDS makes the stream longer.
func TestPurgeReadsLittleOfTheStream(t *testing.T) {
	t.Parallel()
	server := natstest.Start(t, natstest.Config{})
	opts := Options{URL: server.URL(), Cluster: "px", Partitions: 1}
	l := createRoomAsAda(t, mustOpen(t, opts))
	mustSucceed(t, l.Append(t.Context(), 0, 1, []roomlog.Record{{Room: "tea", Kind: roomlog.KindCreated}}))
	filler, rounds := record("tea", 0), envInt("PX_PURGE_ROUNDS", 10)
	filler.Content = strings.Repeat("x", 800<<10)
	for round := range uint64(rounds) {
		posted := record("go", 2*round+1)
		mustSucceed(t, l.Append(t.Context(), 0, 1, []roomlog.Record{posted}))
		mustSucceed(t, l.Append(t.Context(), 0, 1, []roomlog.Record{record("go", 2*round+2), posted.WithText("edited")}))
		for range 10 {
			filler.Seq++
			mustSucceed(t, l.Append(t.Context(), 0, 1, []roomlog.Record{filler}))
		}
	}
	mustSucceed(t, l.Erase(t.Context(), 0, 1))
	mustSucceed(t, l.Cut(t.Context(), 0, 1, "go", 2))
	server.Stop() // empties its cache
	server.Start(t)
	l = mustOpen(t, opts)
	before := server.BytesRead(t)
	mustSucceed(t, l.Erase(t.Context(), 0, 1))
	read := server.BytesRead(t) - before
	info, err := l.fetchInfo(t.Context(), recordStream("px", 0), "px.0.go.m.>", 0)
	mustSucceed(t, err)
	figures := fmt.Sprintf("the server read %d MB of a stream of %d MB", read>>20, info.State.Bytes>>20)
	t.Log(figures)
	// The usual figure is 46 MB. On a busy machine, the server's cache expires and it reads some 8 MB blocks again.
	if read > 70<<20 || len(info.State.Subjects) != rounds-1 {
		t.Errorf("%s, and has %d edited messages left; want %d", figures, len(info.State.Subjects), rounds-1)
	}
}
