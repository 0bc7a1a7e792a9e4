package roomlogtest

import (
	"slices"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// testWordSearch checks each field of comms.WordQuery.
func testWordSearch(t *testing.T, impl Implementation) {
	l, ctx := open(t, impl, impl.Fresh(t)), t.Context()
	if _, err := l.Acquire(ctx, 3, roomlog.Owner{}, roomlog.Owner{Boot: "b"}); err != nil {
		t.Fatal(err)
	}
	batch := []roomlog.Record{creation("go", "a")}
	for i, text := range []string{"the build failed", "Failed: BUÏLD", "rebuild failed", "lunch"} {
		r := message("go", uint64(i+1), text)
		r.User, r.Time = []string{"ada", "bob"}[i%2], int64(i+1)
		batch = append(batch, r)
	}
	if err := l.Append(ctx, 3, 1, batch); err != nil {
		t.Fatal(err)
	}
	for words, want := range map[comms.WordQuery][]uint64{
		{Terms: "fail build"}:                    {2, 1},
		{Terms: "build", Author: "ada"}:          {1},
		{Author: "bob"}:                          {4, 2},
		{Author: "bob", Literal: "ebuild"}:       {4, 3, 2},
		{Terms: "failed", Since: 2, Until: 3}:    {2},
		{Terms: "x", Literal: "build", Until: 3}: {3, 1},
	} {
		found, err := l.Search(ctx, 3, "go", roomlog.Search{Text: "lunch", Words: words, Before: 9, Limit: 9, MaxBytes: 999, MaxScanned: 9, TimeLimit: time.Minute})
		var got []uint64
		for _, r := range found.Records {
			got = append(got, r.Seq)
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%+v: found %v, %v; want %v", words, got, err, want)
		}
	}
}
