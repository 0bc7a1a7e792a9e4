package roomlogtest

import (
	"errors"
	"slices"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// editRecords returns the records that replace a message's text. An empty text deletes the message.
func editRecords(seq uint64, of roomlog.Record, text string) []roomlog.Record {
	of.Epoch = max(of.Epoch, 1)
	return []roomlog.Record{factRecord(of.Room, seq, comms.ChangeOf(of.Seq, "").Key, ""), of.WithText(text)}
}

// testChanges tests that a changed message keeps its position across later writes, reopening and erasure.
func testChanges(t *testing.T, impl Implementation) {
	l, ctx := open(t, impl, impl.Fresh(t)), t.Context()
	own, err := l.Acquire(ctx, 5, roomlog.Owner{}, roomlog.Owner{Boot: "b1"})
	if err != nil {
		t.Fatal(err)
	}
	want := []roomlog.Record{message("go", 1, "one"), message("go", 2, "two"), message("go", 3, "three"), message("go", 4, "four")}
	if err := l.Append(ctx, 5, 1, append([]roomlog.Record{creation("go", "d"), creation("tea", "d"), message("tea", 1, "one")}, want...)); err != nil {
		t.Fatal(err)
	}
	for i := range want {
		want[i].Epoch = own.Epoch
	}
	have := func(when string) {
		t.Helper()
		for what, read := range map[string]func() ([]roomlog.Record, error){
			"read":      func() ([]roomlog.Record, error) { return l.Read(ctx, 5, "go", 1, 100, 1<<20) },
			"read back": func() ([]roomlog.Record, error) { return l.ReadBack(ctx, 5, "go", 100, 100, 1<<20) },
		} {
			if got, err := read(); err != nil || !slices.Equal(got, want) {
				t.Fatalf("%s, %s: %+v, %v; want %+v", when, what, got, err, want)
			}
		}
		for _, r := range want {
			if got, err := l.Read(ctx, 5, "go", r.Seq, 1, 1); err != nil || len(got) != 1 || got[0] != r {
				t.Fatalf("%s: %d is %+v, %v", when, r.Seq, got, err)
			}
		}
		at, info, err := l.Head(ctx, 5, "go")
		if last := want[len(want)-1]; err != nil || at != (roomlog.Position{Seq: last.Seq, Epoch: last.Epoch}) || len(info.Facts) > 0 {
			t.Fatalf("%s: head %+v %+v, %v", when, at, info, err)
		}
		if got := formatSequences(l.Read(ctx, 5, "tea", 1, 9, 1<<20)); got != "1" {
			t.Fatalf("%s: another room has %q", when, got)
		}
	}
	add := func(seq uint64, records []roomlog.Record) {
		t.Helper()
		if err := l.Append(ctx, 5, own.Epoch, records); err != nil {
			t.Fatal(err)
		}
		records[0].Epoch = own.Epoch
		want[seq-1] = records[1]
		want = append(want, records[0])
	}
	store := func(seq uint64, text string) {
		t.Helper()
		add(seq, editRecords(uint64(len(want)+1), want[seq-1], text))
	}
	react := func(seq uint64, emoji string) {
		t.Helper()
		to := comms.Reaction{Seq: seq, Emoji: emoji}
		message, _ := want[seq-1].WithReaction(to, "bob", true, uint64(len(want)+1))
		add(seq, []roomlog.Record{factRecord("go", uint64(len(want)+1), to.Fact().Key, ""), message})
	}
	erase := func() {
		t.Helper()
		if err := l.Erase(ctx, 5, own.Epoch); err != nil {
			t.Fatal(err)
		}
	}
	erase()
	have("unchanged")
	react(3, "👍")
	react(3, "👀")
	have("with reactions")
	if has, err := l.HasUnerased(ctx, 5); has || err != nil {
		t.Errorf("after reactions there is text to erase: %v, %v", has, err)
	}
	store(2, "zwei")
	have("edited")
	if own, err = l.Acquire(ctx, 5, own, roomlog.Owner{Boot: "b2"}); err != nil {
		t.Fatal(err)
	}
	store(2, "deux")
	store(1, "")
	have("edited again")
	erase()
	have("erased")
	store(3, "")
	l.CloseIdle(5)
	have("closed")
	store(4, "vier")
	erase()
	erase()
	store(2, "")
	have("edited after an erasing")
	erase()
	have("all of them erased")
	late := append(editRecords(uint64(len(want)+1), want[3], "late"), message("nowhere", 1, "x"))
	if err := l.Append(ctx, 5, own.Epoch, late); !errors.Is(err, roomlog.ErrNoRoom) {
		t.Errorf("a change with record without a room: %v", err)
	}
	if err := l.Append(ctx, 5, 1, late[:2]); !errors.Is(err, roomlog.ErrFenced) {
		t.Errorf("a former owner's edit: %v", err)
	}
	have("after changes that were refused")
	if err := l.Erase(ctx, 5, 1); err != nil && !errors.Is(err, roomlog.ErrFenced) {
		t.Errorf("Erase by a former owner: %v", err)
	}
}
