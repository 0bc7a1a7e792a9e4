package directory

import (
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// TestDirectoryMatchesLatestReports records random reports and expects the rooms of each partition's latest one.
func TestDirectoryMatchesLatestReports(t *testing.T) {
	d := New([]comms.Room{{Name: "zoo"}, {Name: "bar"}}, slog.New(slog.DiscardHandler))
	random := rand.New(rand.NewPCG(1, 2))
	report := assemblePages(d.Record)
	reported := map[int]map[string]string{}
	for n := range 500 {
		p := random.IntN(4)
		now := map[string]string{}
		var rooms []comms.Room
		for i := range 20 {
			if name := fmt.Sprintf("%c-%d", 'a'+i, p); random.IntN(2) == 0 {
				now[name] = fmt.Sprint("as of ", n)
				rooms = append(rooms, comms.Room{Name: name, Description: now[name]})
			}
		}
		reported[p] = now
		half := len(rooms) / 2
		report(comms.RoomReport{Partition: p, Rooms: rooms[:half], First: true, More: true})
		report(comms.RoomReport{Partition: p, Rooms: rooms[half:]})
		want := map[string]string{"zoo": "", "bar": ""}
		for _, list := range reported {
			maps.Copy(want, list)
		}
		got := d.List(comms.ListRooms{}).Rooms
		if len(got) != len(want) || !slices.IsSortedFunc(got, byName) {
			t.Fatalf("%d rooms, want %d: %v", len(got), len(want), got)
		}
		for _, room := range got {
			if about, ok := want[room.Name]; !ok || about != room.Description {
				t.Fatalf("it lists %v, want %q, %t", room, about, ok)
			}
		}
		if greeting := d.Greeting(); len(greeting) != len(want) || greeting[0].Name != "zoo" || greeting[1].Name != "bar" {
			t.Fatalf("it greets with %v", greeting)
		}
	}
}

// TestReportPagesFromTwoShardsAreNotMixed covers a moving partition, which two shards report at the same time with different
// rooms.
func TestReportPagesFromTwoShardsAreNotMixed(t *testing.T) {
	d := New(nil, slog.New(slog.DiscardHandler))
	page := func(first, more bool, names ...string) (p comms.RoomReport) {
		for _, name := range names {
			p.Rooms = append(p.Rooms, comms.Room{Name: name})
		}
		p.First, p.More = first, more
		return p
	}
	a, b := assemblePages(d.Record), assemblePages(d.Record)
	a(page(true, true, "go", "rust"))
	b(page(true, true, "c", "go"))
	a(page(false, false, "tea"))
	if rooms := d.List(comms.ListRooms{}).Rooms; len(rooms) != 3 {
		t.Errorf("after one shard's report: got %v, want 3 rooms", rooms)
	}
	b(page(false, false, "rust", "tea"))
	assemblePages(d.Record)(page(false, false, "tea")) // the first page went to an earlier watch
	if rooms := d.List(comms.ListRooms{}).Rooms; len(rooms) != 4 {
		t.Errorf("after both reports: got %v, want 4 rooms", rooms)
	}
}

// TestReportOverridesRoomsFile checks that the router uses its rooms file for a partition only until a
// shard reports that partition, because the shards' file may differ.
func TestReportOverridesRoomsFile(t *testing.T) {
	d := New([]comms.Room{{Name: "zoo"}, {Name: "tea"}, {Name: "bar", Description: "of the file"}}, slog.New(slog.DiscardHandler))
	names := func(rooms []comms.Room) (names string) {
		for _, room := range rooms {
			names += room.Name + " "
		}
		return names
	}
	check := func(when, list, greeting string) {
		t.Helper()
		if l, g := names(d.List(comms.ListRooms{}).Rooms), names(d.Greeting()); l != list || g != greeting {
			t.Errorf("%s it lists %q and greets with %q, want %q and %q", when, l, g, list, greeting)
		}
	}
	check("before any report", "bar tea zoo ", "zoo tea bar ")
	d.Record(comms.RoomReport{Partition: membership.Partition("tea"), First: true, Failed: "not a database"})
	check("when nobody can tell", "bar tea zoo ", "zoo tea bar ")
	d.Record(comms.RoomReport{Partition: membership.Partition("tea"), First: true})
	check("after a report without the room", "bar zoo ", "zoo bar ")
	d.Record(comms.RoomReport{Partition: membership.Partition("bar"), First: true, Rooms: []comms.Room{{Name: "bar", Description: "of the shards"}}})
	d.Record(comms.RoomReport{Partition: membership.Partition("own"), First: true, Rooms: []comms.Room{{Name: "own"}}})
	d.Record(comms.RoomReport{Partition: membership.Partition("zoo"), First: true})
	check("after all reports", "bar own ", "bar own ")
	if about := d.Greeting()[0].Description; about != "of the shards" {
		t.Errorf("got description %q in the greeting, want the shards'", about)
	}
}

func TestListIsLoadingUntilItIsCompleteOrOverdue(t *testing.T) {
	d := New(nil, slog.New(slog.DiscardHandler))
	if d.askedAt = time.Now().Add(-loadTimeout); d.IsLoading() {
		t.Error("the list waits for a shard that does not answer")
	}
	for p := range membership.Partitions {
		if d.askedAt = time.Now(); !d.IsLoading() {
			t.Fatalf("the list is ready without partition %d", p)
		}
		d.Record(comms.RoomReport{Partition: p})
	}
	if d.IsLoading() {
		t.Error("the complete list is still loading")
	}
}
