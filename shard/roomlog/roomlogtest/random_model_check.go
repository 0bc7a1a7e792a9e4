package roomlogtest

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// model is the expected state of a partition after the calls so far.
type model struct {
	log          roomlog.Log
	owner        roomlog.Owner
	formerOwners []roomlog.Owner             // earlier values of the owner record
	rooms        map[string][]roomlog.Record // all records ever stored, by room
	removed      map[string]int              // number of truncated records, by room
	epochOf      map[string]uint64           // by room: the epoch of its creation
	n            int                         // number of messages appended; makes their content unique
}

// testAgainstModel makes random calls, both valid and invalid, and compares the log with the model.
func testAgainstModel(t *testing.T, impl Implementation) {
	l := open(t, impl, impl.Fresh(t))
	reduceRapidRuns(t, impl)
	partition := 0
	rapid.Check(t, func(t *rapid.T) {
		p := partition
		partition = (partition + 1) % 271
		if o, err := l.Owner(t.Context(), p); err != nil || o.Epoch != 0 {
			t.Skip("all partitions are used") // rapid uses a new partition for each attempt to shrink a failure
		}
		m := &model{log: l, rooms: map[string][]roomlog.Record{}, removed: map[string]int{}, epochOf: map[string]uint64{}}
		t.Repeat(map[string]func(*rapid.T){
			"acquire":      func(t *rapid.T) { m.acquire(t, p) },
			"acquireStale": func(t *rapid.T) { m.acquireStale(t, p) },
			"release":      func(t *rapid.T) { m.release(t, p) },
			"append":       func(t *rapid.T) { m.append(t, p) },
			"appendStale":  func(t *rapid.T) { m.appendStale(t, p) },
			"change":       func(t *rapid.T) { m.change(t, p) },
			"cut":          func(t *rapid.T) { m.cut(t, p) },
			"erase":        func(t *rapid.T) { m.erase(t, p) },
			"closeIdle":    func(*rapid.T) { l.CloseIdle(p) },
			"":             func(t *rapid.T) { m.check(t, p) },
		})
	})
}

// rapidFlags guards the flags of rapid, which are global, against suites that run in parallel.
var rapidFlags sync.Mutex

// reduceRapidRuns divides the number of random runs of the property-testing library rapid by impl.Share. Except in long
// tests, it divides by at least 4.
func reduceRapidRuns(t *testing.T, impl Implementation) {
	rapidFlags.Lock()
	t.Cleanup(rapidFlags.Unlock)
	share := impl.Share
	if !impl.long {
		share = max(share, 4)
	}
	checks := flag.Lookup("rapid.checks")
	was := checks.Value.String()
	n, err := strconv.Atoi(was)
	if err != nil || share < 2 {
		return
	}
	if err := checks.Value.Set(strconv.Itoa(max(1, n/share))); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { checks.Value.Set(was) }) //nolint:errcheck // restores the flag's previous value, which is valid
}

// acquire takes the partition from its current owner, which must succeed.
func (m *model) acquire(t *rapid.T, p int) {
	boot := rapid.SampledFrom([]string{"b1", "b2", "b3"}).Draw(t, "boot")
	got, err := m.log.Acquire(t.Context(), p, m.owner, roomlog.Owner{Name: "s" + boot, Boot: boot, Addr: "h:" + boot})
	if err != nil {
		t.Fatal(err)
	}
	m.formerOwners = append(m.formerOwners, m.owner)
	m.owner = roomlog.Owner{Epoch: m.owner.Epoch + 1, Name: "s" + boot, Boot: boot, Addr: "h:" + boot}
	if fmt.Sprint(got) != fmt.Sprint(m.owner) {
		t.Fatalf("acquired %+v, want %+v", got, m.owner)
	}
}

// acquireStale tries to acquire from an owner record that has changed since.
func (m *model) acquireStale(t *rapid.T, p int) {
	if len(m.formerOwners) == 0 {
		t.Skip("nothing was before")
	}
	from := rapid.SampledFrom(m.formerOwners).Draw(t, "from")
	if _, err := m.log.Acquire(t.Context(), p, from, roomlog.Owner{Boot: "thief"}); !errors.Is(err, roomlog.ErrConflict) {
		t.Fatalf("acquire from %+v while %+v: %v", from, m.owner, err)
	}
}

// release gives the partition up, which must fail if it is not held.
func (m *model) release(t *rapid.T, p int) {
	err := m.log.Release(t.Context(), p, m.owner.Epoch, roomlog.Release{NextName: "n", NextAddr: "a", Handover: []byte("h")})
	if m.owner.Epoch == 0 || m.owner.Released {
		if !errors.Is(err, roomlog.ErrFenced) {
			t.Fatalf("release of what is not held: %v", err)
		}
		return
	}
	if err != nil {
		t.Fatal(err)
	}
	m.formerOwners = append(m.formerOwners, m.owner)
	m.owner.Released, m.owner.NextName, m.owner.NextAddr, m.owner.Handover = true, "n", "a", []byte("h")
}

// append writes a batch to several rooms, creating them if necessary.
func (m *model) append(t *rapid.T, p int) {
	var batch []roomlog.Record
	next := map[string]int{}
	for range rapid.IntRange(1, 8).Draw(t, "size") {
		name := rapid.SampledFrom([]string{"go", "rust", "tea"}).Draw(t, "room")
		if _, known := m.epochOf[name]; !known && next[name] == 0 {
			batch = append(batch, creation(name, "d"))
		}
		if next[name] == 0 {
			next[name] = len(m.rooms[name])
		}
		next[name]++
		m.n++
		r := message(name, uint64(next[name]), fmt.Sprint("m", m.n))
		r.Kind = rapid.SampledFrom([]roomlog.Kind{roomlog.KindMessage, roomlog.KindTopic, 77}).Draw(t, "kind")
		r.Own = rapid.Bool().Draw(t, "own")
		if rapid.IntRange(0, 9).Draw(t, "sets") == 9 { // rarely, because a setting makes the append sync to disk
			r.Kind = roomlog.KindSet
		}
		if r.Kind == roomlog.KindSet {
			fact := comms.Fact{Key: rapid.SampledFrom([]string{"a", "b.c"}).Draw(t, "key"), Value: rapid.SampledFrom([]string{"", "x", "y"}).Draw(t, "value")}
			r.Content = roomlog.SetContent(r.Content, fact)
		}
		batch = append(batch, r)
	}
	err := m.log.Append(t.Context(), p, m.owner.Epoch, batch)
	if m.owner.Epoch == 0 || m.owner.Released {
		if !errors.Is(err, roomlog.ErrFenced) {
			t.Fatalf("append without ownership: %v", err)
		}
		return
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range batch {
		if r.Kind == roomlog.KindCreated {
			m.epochOf[r.Room] = m.owner.Epoch
			continue
		}
		r.Epoch = m.owner.Epoch
		m.rooms[r.Room] = append(m.rooms[r.Room], r)
	}
}

// change replaces the text of some messages of a room. Truncated ones must not reappear.
func (m *model) change(t *rapid.T, p int) {
	if m.owner.Epoch == 0 || m.owner.Released {
		t.Skip("there is no owner")
	}
	name := rapid.SampledFrom([]string{"go", "rust", "tea"}).Draw(t, "room")
	records := m.rooms[name]
	var changed []int
	for i := range records {
		if _, ok := records[i].Text(); ok && rapid.Bool().Draw(t, "changes") {
			changed = append(changed, i)
		}
	}
	if len(changed) == 0 {
		t.Skip("there is nothing to change")
	}
	batch := []roomlog.Record{factRecord(name, uint64(len(records)+1), comms.FactMessage, "")}
	for _, i := range changed {
		batch = append(batch, records[i].WithText(rapid.SampledFrom([]string{"", "x", "y"}).Draw(t, "text")))
	}
	if err := m.log.Append(t.Context(), p, m.owner.Epoch, batch); err != nil {
		t.Fatal(err)
	}
	for n, i := range changed {
		records[i] = batch[n+1]
	}
	batch[0].Epoch = m.owner.Epoch
	m.rooms[name] = append(records, batch[0])
}

// cut truncates a room: it removes the room's oldest records with Log.Cut.
func (m *model) cut(t *rapid.T, p int) {
	name := rapid.SampledFrom([]string{"go", "rust", "tea"}).Draw(t, "room")
	have := len(m.rooms[name])
	before := rapid.Uint64Range(0, uint64(have)+2).Draw(t, "before")
	err := m.log.Cut(t.Context(), p, m.owner.Epoch, name, before)
	_, known := m.epochOf[name]
	var want error
	switch {
	case m.owner.Epoch == 0 || m.owner.Released:
		want = roomlog.ErrFenced
	case !known:
		want = roomlog.ErrNoRoom
	default:
		m.removed[name] = max(m.removed[name], min(int(max(before, 1)), have)-1)
	}
	if !errors.Is(err, want) {
		t.Fatalf("cut %s, which has %d records, before %d: %v, want %v", name, have, before, err, want)
	}
}

// erase calls Erase, which must not change anything that the log returns.
func (m *model) erase(t *rapid.T, p int) {
	if m.owner.Epoch == 0 || m.owner.Released {
		t.Skip("there is no owner")
	}
	if err := m.log.Erase(t.Context(), p, m.owner.Epoch); err != nil {
		t.Fatal(err)
	}
}

// appendStale tries to append under an old epoch.
func (m *model) appendStale(t *rapid.T, p int) {
	if m.owner.Epoch < 2 {
		t.Skip("no epoch was before")
	}
	epoch := rapid.Uint64Range(1, m.owner.Epoch-1).Draw(t, "epoch")
	if err := m.log.Append(t.Context(), p, epoch, []roomlog.Record{message("go", 1<<30, "late")}); !errors.Is(err, roomlog.ErrFenced) {
		t.Fatalf("append under epoch %d of %d: %v", epoch, m.owner.Epoch, err)
	}
}

// check compares everything that the log returns for the partition with the model.
func (m *model) check(t *rapid.T, p int) {
	ctx := t.Context()
	if o, err := m.log.Owner(ctx, p); err != nil || o.Epoch != m.owner.Epoch || m.owner.Epoch != 0 && fmt.Sprint(o) != fmt.Sprint(m.owner) {
		t.Fatalf("owner %+v, %v; want %+v", o, err, m.owner)
	}
	rooms, err := m.log.Rooms(ctx, p, "", 100)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, r := range rooms {
		names = append(names, r.Name)
		if want := factsOf(m.rooms[r.Name]); !maps.Equal(r.Facts, want) || r.First != m.first(r.Name) {
			t.Fatalf("%s is listed with %v, beginning at %d; want %v, %d", r.Name, r.Facts, r.First, want, m.first(r.Name))
		}
	}
	if want := slices.Sorted(maps.Keys(m.epochOf)); !slices.Equal(names, want) {
		t.Fatalf("rooms %v, want %v", names, want)
	}
	for name, stored := range m.rooms {
		removed := m.removed[name]
		want := stored[removed:]
		got, err := m.log.Read(ctx, p, name, 1, 1<<30, 1<<30)
		if err != nil || !slices.Equal(got, want) {
			t.Fatalf("%s has %+v, %v; want %+v", name, got, err, want)
		}
		before := rapid.Uint64Range(0, uint64(len(stored))+2).Draw(t, "before")
		limit := rapid.IntRange(1, 5).Draw(t, "limit")
		end := max(min(int(max(before, 1))-1, len(stored))-removed, 0)
		back, err := m.log.ReadBack(ctx, p, name, before, limit, 1<<30)
		if err != nil || !slices.Equal(back, want[max(0, end-limit):end]) {
			t.Fatalf("%s back from %d, %d of them: %+v, %v", name, before, limit, back, err)
		}
		at, info, err := m.log.Head(ctx, p, name)
		if err != nil || at.Seq != uint64(len(stored)) || len(want) > 0 && at.Epoch != want[len(want)-1].Epoch || !maps.Equal(info.Facts, factsOf(stored)) || info.First != m.first(name) {
			t.Fatalf("%s has its head at %+v and %+v, %v", name, at, info, err)
		}
	}
}

// first returns the expected RoomInfo.First.
func (m *model) first(room string) uint64 {
	if m.removed[room] == 0 {
		return 0
	}
	return uint64(m.removed[room] + 1)
}
