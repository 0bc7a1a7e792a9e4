package roomlogtest

import (
	"errors"
	"fmt"
	"maps"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// factRecord returns a record that changes a room setting (fact).
func factRecord(room string, seq uint64, key, value string) roomlog.Record {
	r := message(room, seq, key)
	r.Kind, r.Content = roomlog.KindSet, roomlog.SetContent("sets "+key, comms.Fact{Key: key, Value: value})
	return r
}

// factsOf returns the room settings (facts) that a log must report after storing records.
func factsOf(records []roomlog.Record) (facts map[string]string) {
	for _, r := range records {
		if fact, ok := r.Fact(); ok {
			facts = roomlog.WithFact(facts, fact)
		}
	}
	return facts
}

// testFacts tests that the log returns the newest value of each room setting (fact), and that rejected appends change
// nothing.
func testFacts(t *testing.T, impl Implementation) {
	l, ctx := open(t, impl, impl.Fresh(t)), t.Context()
	own, err := l.Acquire(ctx, 4, roomlog.Owner{}, roomlog.Owner{Boot: "b1"})
	if err != nil {
		t.Fatal(err)
	}
	have := func(when string, want map[string]map[string]string) {
		t.Helper()
		rooms, err := l.Rooms(ctx, 4, "", 10)
		if err != nil || len(rooms) != len(want) {
			t.Fatalf("%s: rooms %v, %v", when, rooms, err)
		}
		for _, r := range rooms {
			_, info, err := l.Head(ctx, 4, r.Name)
			if err != nil || !maps.Equal(info.Facts, want[r.Name]) || info.Description != "d" {
				t.Errorf("%s: %s has %+v, %v; want %v", when, r.Name, info, err, want[r.Name])
			}
			if !maps.Equal(r.Facts, want[r.Name]) || r.Description != "d" {
				t.Errorf("%s: %s is listed with %+v; want %v", when, r.Name, r, want[r.Name])
			}
		}
	}
	batch := []roomlog.Record{creation("go", "d"), creation("rust", "d"), creation("tea", "d"), message("go", 1, "a")}
	if err := l.Append(ctx, 4, 1, batch); err != nil {
		t.Fatal(err)
	}
	have("without facts", map[string]map[string]string{"go": {}, "rust": {}, "tea": {}})
	batch = []roomlog.Record{factRecord("tea", 1, "role.bob", "banned"), factRecord("go", 2, "role.ada", "owner"), factRecord("go", 3, "role.bob", "owner"), factRecord("go", 4, "role.bob", "a \"b\"\n"), message("go", 5, "b")}
	if err := l.Append(ctx, 4, 1, batch); err != nil {
		t.Fatal(err)
	}
	with := map[string]map[string]string{"go": {"role.ada": "owner", "role.bob": "a \"b\"\n"}, "rust": {}, "tea": {"role.bob": "banned"}}
	have("after the first", with)
	for what, records := range map[string][]roomlog.Record{
		"a sequence again":   {factRecord("go", 6, "role.eve", "owner"), message("go", 1, "c")},
		"a room there isn't": {factRecord("go", 6, "role.eve", "owner"), factRecord("nowhere", 1, "guests", "no")},
	} {
		if err := l.Append(ctx, 4, 1, records); err == nil {
			t.Errorf("%s was stored", what)
		}
	}
	have("after what was refused", with)
	if own, err = l.Acquire(ctx, 4, own, roomlog.Owner{Boot: "b2"}); err != nil {
		t.Fatal(err)
	}
	if err := l.Append(ctx, 4, 1, []roomlog.Record{factRecord("go", 6, "role.eve", "owner")}); !errors.Is(err, roomlog.ErrFenced) {
		t.Errorf("a former owner sets a fact: %v", err)
	}
	have("after a deposed owner's", with)
	if err := l.Append(ctx, 4, own.Epoch, []roomlog.Record{factRecord("go", 6, "role.bob", ""), factRecord("go", 7, "role.none", "")}); err != nil {
		t.Fatal(err)
	}
	l.CloseIdle(4)
	with["go"] = map[string]string{"role.ada": "owner"}
	have("after one was taken away", with)
	broken := message("go", 8, "x")
	broken.Kind = roomlog.KindSet
	if err := l.Append(ctx, 4, own.Epoch, []roomlog.Record{broken, factRecord("tea", 2, "role.bob", "")}); err != nil {
		t.Fatal(err)
	}
	with["tea"] = nil
	have("after one that cannot be read", with)
	suspended := factRecord("tea", 7, "role.bob", "muted")
	suspended.Content = roomlog.RoleChange{User: "bob", Role: "muted", Status: "muted owner", Until: "9"}.Content("mutes bob")
	for _, step := range []struct {
		when    string
		records []roomlog.Record
		want    map[string]string
	}{
		{"after a ban that ends", []roomlog.Record{factRecord("tea", 3, "role.bob", "banned"), factRecord("tea", 4, "until.bob", "5")}, map[string]string{"role.bob": "banned", "until.bob": "5"}},
		{"after the next ban, which does not", []roomlog.Record{factRecord("tea", 5, "role.bob", ""), factRecord("tea", 6, "role.bob", "banned")}, map[string]string{"role.bob": "banned"}},
		{"after a role with a status and an end", []roomlog.Record{suspended}, map[string]string{"role.bob": "muted", "status.bob": "muted owner", "until.bob": "9"}},
		{"after a role without them", []roomlog.Record{factRecord("tea", 8, "role.bob", "owner")}, map[string]string{"role.bob": "owner"}},
	} {
		if err := l.Append(ctx, 4, own.Epoch, step.records); err != nil {
			t.Fatal(err)
		}
		with["tea"] = step.want
		have(step.when, with)
	}
}

// testManyFacts tests a room with the maximum number of settings (facts).
func testManyFacts(t *testing.T, impl Implementation) {
	l, ctx := open(t, impl, impl.Fresh(t)), t.Context()
	if _, err := l.Acquire(ctx, 0, roomlog.Owner{}, roomlog.Owner{Boot: "b1"}); err != nil {
		t.Fatal(err)
	}
	records := []roomlog.Record{creation("go", "d")}
	for i := range uint64(1000) {
		records = append(records, factRecord("go", i+1, fmt.Sprintf("role.a-person-with-a-long-name-%04d", i), "banned"))
		if len(records) == 256 || i == 999 {
			if err := l.Append(ctx, 0, 1, records); err != nil {
				t.Fatal(err)
			}
			records = nil
		}
	}
	if at, info, err := l.Head(ctx, 0, "go"); err != nil || at.Seq != 1000 || len(info.Facts) != 1000 {
		t.Errorf("head %+v with %d facts, %v", at, len(info.Facts), err)
	}
}

// testVersions tests that the storage format version can be changed and persists.
func testVersions(t *testing.T, impl Implementation) {
	spec := impl.Fresh(t)
	l, ctx := open(t, impl, spec), t.Context()
	for _, want := range []int{roomlog.NewestVersion, roomlog.VersionFirst, roomlog.NewestVersion} {
		if err := l.SetVersion(ctx, want); err != nil {
			t.Fatal(err)
		}
		if got, err := open(t, impl, spec).Version(ctx); err != nil || got != want {
			t.Errorf("version %d, %v; want %d", got, err, want)
		}
	}
}
