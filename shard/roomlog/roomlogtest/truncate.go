package roomlogtest

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"syscall"
	"testing"

	"positivity-exchange/shard/roomlog"
)

// testTruncation tests that a truncated room remains usable, and keeps its topic and settings.
func testTruncation(t *testing.T, impl Implementation) {
	l, ctx := open(t, impl, impl.Fresh(t)), t.Context()
	const partition = 8
	own, err := l.Acquire(ctx, partition, roomlog.Owner{}, roomlog.Owner{Boot: "b1"})
	if err != nil {
		t.Fatal(err)
	}
	topic := message("go", 1, "a topic")
	topic.Kind = roomlog.KindTopic
	posted := []roomlog.Record{topic, factRecord("go", 2, "role.ada", "owner")}
	for seq := uint64(3); seq <= 3000; seq++ { // enough records that truncation needs several transactions
		posted = append(posted, message("go", seq, fmt.Sprint("text ", seq)))
	}
	rooms := []roomlog.Record{creation("go", "d"), creation("tea", "d"), message("tea", 1, "one"), creation("empty", "d")}
	for batch := range slices.Chunk(append(rooms, posted...), 900) {
		if err := l.Append(ctx, partition, own.Epoch, batch); err != nil {
			t.Fatal(err)
		}
	}
	for i := range posted {
		posted[i].Epoch = own.Epoch
	}
	store := func(edit []roomlog.Record) {
		t.Helper()
		if err := l.Append(ctx, partition, own.Epoch, edit); err != nil {
			t.Fatal(err)
		}
		edit[0].Epoch = own.Epoch
		posted = append(posted, edit[0])
	}
	cut := func(room string, before uint64) {
		t.Helper()
		if err := l.Cut(ctx, partition, own.Epoch, room, before); err != nil {
			t.Fatal(err)
		}
	}
	has := func(when string, first uint64) {
		t.Helper()
		want := posted[first-1:]
		for _, from := range []uint64{0, 1, first - 1, first} {
			if got, err := l.Read(ctx, partition, "go", from, 5, 1<<20); err != nil || !slices.Equal(got, want[:min(5, len(want))]) {
				t.Errorf("%s: read from %d: %+v, %v", when, from, got, err)
			}
		}
		if got, err := l.ReadBack(ctx, partition, "go", 1<<30, 4000, 1<<20); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: read back %d records, %v; want %d", when, len(got), err, len(want))
		}
		for _, before := range []uint64{1, first / 2, first} {
			if got := formatSequences(l.ReadBack(ctx, partition, "go", before, 9, 1<<20)); got != "" {
				t.Errorf("%s: back from %d: %q", when, before, got)
			}
		}
		at, info, err := l.Head(ctx, partition, "go")
		if last := want[len(want)-1]; err != nil || at != (roomlog.Position{Seq: last.Seq, Epoch: last.Epoch}) {
			t.Errorf("%s: head %+v, %v", when, at, err)
		}
		listed, err := l.Rooms(ctx, partition, "", 9)
		if err != nil || len(listed) != 3 || listed[0].First != 0 || listed[2].First != 0 {
			t.Fatalf("%s: listed are %+v, %v", when, listed, err)
		}
		for _, r := range []roomlog.RoomInfo{info, listed[1]} {
			if r.First != first || r.Description != "a topic" || !maps.Equal(r.Facts, map[string]string{"role.ada": "owner"}) {
				t.Errorf("%s: %+v, and must begin at %d", when, r, first)
			}
		}
		if got := formatSequences(l.Read(ctx, partition, "tea", 1, 9, 1<<20)); got != "1" {
			t.Errorf("%s: another room has %q", when, got)
		}
	}
	edit := editRecords(3001, posted[2499], "edited")
	store(edit)
	posted[2499] = edit[1]
	cut("go", 2400)
	has("cut", 2400)
	cut("go", 2000)
	has("cut at a lower number", 2400)
	store(editRecords(3002, posted[99], "too late"))
	has("after a change of a removed record", 2400)
	l.CloseIdle(partition)
	if own, err = l.Acquire(ctx, partition, own, roomlog.Owner{Boot: "b2"}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		room  string
		epoch uint64
		want  error
	}{{"go", 1, roomlog.ErrFenced}, {"nowhere", own.Epoch, roomlog.ErrNoRoom}} {
		if err := l.Cut(ctx, partition, c.epoch, c.room, 2900); !errors.Is(err, c.want) {
			t.Errorf("cut %s under epoch %d: %v, want %v", c.room, c.epoch, err, c.want)
		}
	}
	Erase(t, l, partition, own.Epoch)
	has("erased", 2400)
	cut("go", 1<<62)
	has("cut beyond the end", 3002)
	store(editRecords(3003, posted[3001], "")[:1])
	has("with one more", 3002)
	cut("empty", 9)
	if at, info, err := l.Head(ctx, partition, "empty"); err != nil || at.Seq != 0 || info.First != 0 {
		t.Errorf("an empty room: %+v %+v, %v", at, info, err)
	}
	if made, err := l.Creation(ctx, partition, "go"); err != nil || made.User != "ada" {
		t.Errorf("the creation: %+v, %v", made, err)
	}

	// An import may create a room that is already truncated.
	imported := []roomlog.Record{creation("old", "d"), message("old", 70, "a"), message("old", 71, "b")}
	if err := l.Append(ctx, partition, own.Epoch, imported); err != nil {
		t.Fatal(err)
	}
	if err := l.Append(ctx, partition, own.Epoch, []roomlog.Record{message("old", 72, "c")}); err != nil {
		t.Fatal(err)
	}
	_, info, err := l.Head(ctx, partition, "old")
	if got := formatSequences(l.Read(ctx, partition, "old", 1, 9, 1<<20)); err != nil || info.First != 70 || got != "70 71 72" {
		t.Errorf("an imported room has %q, %+v, %v", got, info, err)
	}
}

// testKilledWhileTruncating kills processes while they truncate and erase a room. The next owner must find no gaps
// from the room's first sequence on.
func testKilledWhileTruncating(t *testing.T, impl Implementation) {
	spec := impl.Fresh(t)
	l, ctx := open(t, impl, spec), t.Context()
	own, err := l.Acquire(ctx, 0, roomlog.Owner{}, roomlog.Owner{Boot: "first"})
	if err != nil {
		t.Fatal(err)
	}
	if err := l.Append(ctx, 0, own.Epoch, []roomlog.Record{creation("go", "d"), factRecord("go", 1, "role.ada", "owner")}); err != nil {
		t.Fatal(err)
	}
	rounds := 3
	if impl.long {
		rounds = 20
	}
	for range rounds {
		acked := map[uint64]string{}
		w := startWriter(t, os.Args[0], spec, 0, 1+rand.IntN(300), "", acked, keepEnv+"="+fmt.Sprint(1+rand.IntN(500)))
		w.read(t, 5+rand.IntN(20))
		w.signal(syscall.SIGKILL)
		w.read(t, math.MaxInt)
		w.cmd.Wait() //nolint:errcheck // the process was killed, so Wait always fails
		own, _ = takeOver(t, l, 0, w)
		at, info, err := l.Head(ctx, 0, "go")
		if err != nil || max(info.First, 1) < w.firstSeq || info.Facts["role.ada"] != "owner" || info.Description != "d" {
			t.Fatalf("the room is %+v, %v; it was cut before %d", info, err, w.firstSeq)
		}
		records, err := l.Read(ctx, 0, "go", 1, math.MaxInt32, 1<<30)
		if err != nil || uint64(len(records)) != at.Seq+1-max(info.First, 1) {
			t.Fatalf("%d records from %d to %d, %v", len(records), info.First, at.Seq, err)
		}
		for i, r := range records {
			if r.Seq != max(info.First, 1)+uint64(i) {
				t.Fatalf("%d is record %d from %d on", r.Seq, i, info.First)
			}
			delete(acked, r.Seq)
		}
		for seq := range acked {
			if seq >= max(info.First, 1) {
				t.Fatalf("%d is missing between %d and %d", seq, info.First, at.Seq)
			}
		}
		if err := l.Erase(ctx, 0, own.Epoch); err != nil {
			t.Fatal(err)
		}
	}
}
