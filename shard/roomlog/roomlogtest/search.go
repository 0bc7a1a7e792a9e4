package roomlogtest

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// searchedTexts are the fragments from which test records and queries are built.
var searchedTexts = []string{"a", "B", "ä", "İ", "ı", "s", "ß", "%", "_", `"`, "'", `\`, "*", "\n", " ", "👍🏽", "日", "Ω"}

// testSearch compares searches for random texts with a scan of all records.
func testSearch(t *testing.T, impl Implementation) {
	l, ctx := open(t, impl, impl.Fresh(t)), t.Context()
	if _, err := l.Acquire(ctx, 3, roomlog.Owner{}, roomlog.Owner{Boot: "b"}); err != nil {
		t.Fatal(err)
	}
	reduceRapidRuns(t, impl)
	words := rapid.SliceOfN(rapid.SampledFrom(searchedTexts), 1, 12)
	batch := []roomlog.Record{creation("go", "a"), creation("tea", "a"), message("tea", 1, "a")}
	for i := range 700 { // more records than any implementation reads in one page
		r := message("go", uint64(i+1), join(words.Example(i)))
		r.Own = i%2 == 0
		switch i % 9 {
		case 0:
			r.Kind = roomlog.KindTopic
		case 1:
			r.Kind, r.Content = 77, comms.JoinContent(r.Content, comms.Fields("").With("kind", "a%").With("who", "B"))
		case 2:
			r.Kind, r.Content = roomlog.KindSet, roomlog.SetContent(r.Content, comms.DeletionOf(1))
		}
		batch = append(batch, r)
	}
	for part := range slices.Chunk(batch, 100) {
		if err := l.Append(ctx, 3, 1, part); err != nil {
			t.Fatal(err)
		}
	}
	all, err := l.Read(ctx, 3, "go", 1, len(batch), 1<<30)
	if err != nil || len(all) != 700 {
		t.Fatalf("%d records, %v", len(all), err)
	}
	rapid.Check(t, func(t *rapid.T) {
		text := join(rapid.SliceOfN(rapid.SampledFrom(searchedTexts), 1, 3).Draw(t, "text"))
		q := roomlog.Search{
			Text: text, Before: rapid.SampledFrom([]uint64{0, 1, 2, 400, 701, comms.MaxSeq}).Draw(t, "before"), TimeLimit: time.Minute,
			Since: rapid.SampledFrom([]int64{0, 0, 690}).Draw(t, "since"),
			Limit: rapid.SampledFrom([]int{9, 1000}).Draw(t, "limit"), MaxScanned: rapid.SampledFrom([]int{300, 1 << 30}).Draw(t, "look"), MaxBytes: 1 << 20,
		}
		var want, got []roomlog.Record
		for _, r := range slices.Backward(all) {
			if r.Seq < q.Before && r.Kind != roomlog.KindSet && comms.NewFinder(text).In(r.Words()) {
				want = append(want, r)
			}
		}
		for {
			found, err := l.Search(ctx, 3, "go", q)
			if err != nil || len(found.Records) > q.Limit || q.Before > 1 && found.From >= q.Before {
				t.Fatalf("%+v gave %+v, %v", q, found, err)
			}
			if found.Time != 0 && found.Time != int64(found.From) { // test messages use their sequence as their time
				t.Fatalf("record %d has the time %d", found.From, found.Time)
			}
			if n := len(found.Records); n > 1 && found.Records[n-2].Time < q.Since {
				t.Fatalf("%+v went on to %+v", q, found.Records[n-1])
			}
			got = append(got, found.Records...)
			if q.Before = found.From; q.Before == 1 {
				break
			}
		}
		if !slices.Equal(got, want) {
			t.Fatalf("%q: found %v, want %v", text, got, want)
		}
	})
	if _, err := l.Search(ctx, 3, "nowhere", roomlog.Search{Text: "a", Before: 9, Limit: 1, MaxScanned: 1, MaxBytes: 1, TimeLimit: time.Minute}); !errors.Is(err, roomlog.ErrNoRoom) {
		t.Errorf("a search in no room: %v", err)
	}
	ended, cancel := context.WithCancel(ctx)
	cancel()
	if _, err := l.Search(ended, 3, "go", roomlog.Search{Text: "nowhere", Before: 701, Limit: 1, MaxScanned: 1 << 30, MaxBytes: 1, TimeLimit: time.Minute}); err == nil {
		t.Error("a search went on after its context had ended")
	}
}

func join(parts []string) string { return strings.Join(parts, "") }
