package roomlogtest

import (
	"errors"
	"testing"

	"positivity-exchange/shard/roomlog"
)

// testRenew tests heartbeats that do not read the registry, the registry's notice, and reads of a single entry.
func testRenew(t *testing.T, impl Implementation) {
	spec, ctx := impl.Fresh(t), t.Context()
	l, other := open(t, impl, spec), open(t, impl, spec)
	if err := l.Register(ctx, roomlog.Process{Name: "s1", Boot: "1", Role: "shard", OS: roomlog.ThisProcess()}); err != nil {
		t.Fatal(err)
	}
	if _, err := l.Beat(ctx, "1", []int{5}); err != nil {
		t.Fatal(err)
	}
	renew := func() uint64 {
		t.Helper()
		notice, err := l.Renew(ctx, "1")
		if err != nil {
			t.Fatal(err)
		}
		return notice
	}
	before, notice := registryEntry(t, l, "1"), renew()
	after, found, err := other.Entry(ctx, "1")
	if err != nil || !found || after.Beat == before.Beat || len(after.Wants) > 0 || after.Process != before.Process {
		t.Errorf("after Renew: %+v, %v, %v; before: %+v", after, found, err, before)
	}
	for range 2 {
		if again := renew(); again != notice {
			t.Errorf("the notice changed from %d to %d without Notify", notice, again)
		}
		if err := other.Notify(ctx); err != nil {
			t.Fatal(err)
		}
		former := notice
		if notice = renew(); notice == former {
			t.Errorf("the notice is still %d after Notify", notice)
		}
	}
	if err := other.Deregister(ctx, "1"); err != nil {
		t.Fatal(err)
	}
	if _, err := l.Renew(ctx, "1"); !errors.Is(err, roomlog.ErrNameTaken) {
		t.Errorf("Renew without an entry: got %v, want ErrNameTaken", err)
	}
	if e, found, err := l.Entry(ctx, "1"); found || err != nil {
		t.Errorf("a removed entry: got %+v, %v", e, err)
	}
	if entries, err := l.Entries(ctx); len(entries) > 0 || err != nil {
		t.Errorf("the registry has %+v, %v; want no entries", entries, err)
	}
}
