package roomlogtest

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// testClosedPersonalRoom tests that Erase also removes the settings (facts) of a closed personal room, and the text
// of the records that set them.
func testClosedPersonalRoom(t *testing.T, impl Implementation) {
	l, ctx := open(t, impl, impl.Fresh(t)), t.Context()
	const partition = 6
	own, err := l.Acquire(ctx, partition, roomlog.Owner{}, roomlog.Owner{Boot: "b1"})
	if err != nil {
		t.Fatal(err)
	}
	facts := []roomlog.Record{factRecord("@ada", 1, "ignore.eve", "yes"), factRecord("@ada", 2, "room.ada+bob", `"key":"closed"`), factRecord("@ada", 3, comms.FactClosed, "yes")}
	for _, batch := range [][]roomlog.Record{{creation("@ada", "")}, facts[:1], facts[1:]} {
		if err := l.Append(ctx, partition, own.Epoch, batch); err != nil {
			t.Fatal(err)
		}
	}
	Erase(t, l, partition, own.Epoch)
	want := []roomlog.Record{facts[0].WithText(""), facts[1].WithText(""), facts[2]}
	for i := range want {
		want[i].Epoch = 1
	}
	if got, err := l.Read(ctx, partition, "@ada", 1, 9, 1<<20); err != nil || !slices.Equal(got, want) {
		t.Errorf("read %+v, %v; want %+v", got, err, want)
	}
	if _, info, err := l.Head(ctx, partition, "@ada"); err != nil || !maps.Equal(info.Facts, map[string]string{comms.FactClosed: roomlog.ClosedErased}) {
		t.Errorf("the facts are %v, %v", info.Facts, err)
	}
	if has, err := l.HasUnerased(ctx, partition); has || err != nil {
		t.Errorf("HasUnerased = %t, %v; want false", has, err)
	}
}

// testClosedRooms tests that Erase removes the text of closed rooms, but leaves their sequences and settings, and
// other rooms, intact.
func testClosedRooms(t *testing.T, impl Implementation) {
	l, ctx := open(t, impl, impl.Fresh(t)), t.Context()
	const partition = 6
	own, err := l.Acquire(ctx, partition, roomlog.Owner{}, roomlog.Owner{Boot: "b1"})
	if err != nil {
		t.Fatal(err)
	}
	unerased := func(when string, want bool) {
		t.Helper()
		if got, err := l.HasUnerased(ctx, partition); err != nil || got != want {
			t.Errorf("%s: HasUnerased is %v, %v", when, got, err)
		}
	}
	unerased("at first", false)
	topic := message("go", 3, "a topic")
	topic.Kind = roomlog.KindTopic
	posted := []roomlog.Record{message("go", 1, "one"), message("go", 2, "two"), topic, factRecord("go", 4, "role.ada", "owner")}
	for seq := len(posted) + 1; seq <= 600; seq++ { // more than one page
		posted = append(posted, message("go", uint64(seq), fmt.Sprint("text ", seq)))
	}
	rooms := []roomlog.Record{creation("go", "d"), creation("tea", "d"), message("tea", 1, "one")}
	for _, batch := range [][]roomlog.Record{append(rooms, posted[:200]...), posted[200:450], posted[450:]} {
		if err := l.Append(ctx, partition, own.Epoch, batch); err != nil {
			t.Fatal(err)
		}
	}
	edit := editRecords(601, posted[1], "zwei")
	if err := l.Append(ctx, partition, own.Epoch, edit); err != nil {
		t.Fatal(err)
	}
	// After an import, the closing record may share an append with the last messages.
	last := []roomlog.Record{message("go", 602, "last"), factRecord("go", 603, comms.FactClosed, "yes")}
	if err := l.Append(ctx, partition, own.Epoch, last); err != nil {
		t.Fatal(err)
	}
	posted = append(append(posted, edit[0]), last...)
	unerased("closed", true)
	if own, err = l.Acquire(ctx, partition, own, roomlog.Owner{Boot: "b2"}); err != nil {
		t.Fatal(err)
	}
	if err := l.Erase(ctx, partition, 1); !errors.Is(err, roomlog.ErrFenced) {
		t.Errorf("Erase by a former owner: %v", err)
	}
	for range 2 {
		Erase(t, l, partition, own.Epoch)
		unerased("erased", false)
		l.CloseIdle(partition)
	}
	var want []roomlog.Record
	for _, r := range posted {
		r.Epoch = 1
		if r.Kind != roomlog.KindSet {
			r = r.WithText("")
		}
		want = append(want, r)
	}
	if got, err := l.Read(ctx, partition, "go", 1, 1000, 1<<20); err != nil || !slices.Equal(got, want) {
		t.Errorf("read %+v, %v; want %+v", got, err, want)
	}
	if got, err := l.ReadBack(ctx, partition, "go", 1000, 5, 1<<20); err != nil || !slices.Equal(got, want[598:]) {
		t.Errorf("read back %+v, %v", got, err)
	}
	at, info, err := l.Head(ctx, partition, "go")
	facts := map[string]string{"role.ada": "owner", comms.FactClosed: roomlog.ClosedErased}
	if err != nil || at != (roomlog.Position{Seq: 603, Epoch: 1}) || info.Description != "" || !maps.Equal(info.Facts, facts) {
		t.Errorf("head %+v %+v, %v", at, info, err)
	}
	if got, err := l.Read(ctx, partition, "tea", 1, 9, 1<<20); err != nil || len(got) != 1 || got[0].Content != "one" {
		t.Errorf("another room has %+v, %v", got, err)
	}
	listed, err := l.Rooms(ctx, partition, "", 9)
	if err != nil || len(listed) != 2 || listed[0].Description != "" || listed[1].Description != "d" {
		t.Errorf("listed are %+v, %v", listed, err)
	}
}
