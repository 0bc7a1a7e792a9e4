package top

import (
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
)

func TestEvents(t *testing.T) {
	type step = func(*scene)
	changed := func(change func(*comms.StatusReport)) step { return func(s *scene) { s.change = change } }
	remove := func(s *scene) { s.remove("s2"); s.change = nil }
	silent := changed(func(r *comms.StatusReport) {
		memberIn(r, "s2").Unknown, r.Activity.Shards = true, slices.Delete(r.Activity.Shards, 1, 2)
	})
	const moved, reassigned = "rooms moved from s2 to s1, s3", "112 partitions reassigned from s2 to s1, s3"
	for name, c := range map[string]struct {
		steps []step
		want  []string // parts of the events, the oldest first
	}{
		"nothing happens":                {[]step{changed(nil)}, nil},
		"a shard is killed":              {[]step{remove, func(s *scene) { s.missing = []string{"s2"} }}, []string{"s2 is gone", reassigned, moved, "s2 crashed"}},
		"a shard is drained":             {[]step{changed(func(r *comms.StatusReport) { memberIn(r, "s2").State = "draining" }), remove}, []string{"s2 was drained", reassigned, moved}},
		"a silent shard keeps its rooms": {[]step{silent, changed(nil)}, nil},
		"a silent shard loses them":      {[]step{silent, remove}, []string{"s2 is gone", reassigned, moved}},
		"a shard comes back":             {[]step{remove, func(s *scene) { s.shards = append(s.shards, "s2") }}, []string{"s2 is gone", reassigned, moved, "s2 has joined"}},
		"two name the same partition": {[]step{changed(func(r *comms.StatusReport) {
			r.Activity.Shards[0].Held = append(r.Activity.Shards[0].Held, r.Activity.Shards[1].Held...)
			r.Activity.Shards[2].Held = append(r.Activity.Shards[2].Held, r.Activity.Shards[1].Held...)
		})}, nil},
	} {
		v, s := &view{}, newScene(3)
		s.show(v)
		for _, step := range c.steps {
			step(s)
			s.show(v)
		}
		slices.Reverse(v.events)
		if !slices.EqualFunc(v.events, c.want, func(e event, part string) bool { return strings.Contains(e.what.text, part) }) {
			t.Errorf("%s: got %v, want %q", name, v.events, c.want)
		}
	}
}

func TestTableChangeNamesIdleRooms(t *testing.T) {
	v, s := &view{}, newScene(3)
	s.change = func(r *comms.StatusReport) { r.Activity.Shards, r.Activity.Rooms = nil, nil }
	s.show(v)
	moving := slices.Index(s.table, "s2")
	v.rooms = map[string]int{"moves": moving, "stays": slices.Index(s.table, "s1")}
	s.remove("s2")
	s.show(v)
	if got, want := v.events[1].what.text, "1 room reassigned: #moves"; got != want {
		t.Errorf("got the event %q, want %q", got, want)
	}
	cell, _ := v.partitionCell(moving)
	if want := (span{s.table[moving][1:], cell.style.Dim(true).Reverse(true)}); cell != want {
		t.Errorf("the idle partition is drawn as %v, want %v", cell, want)
	}
}

func TestWhyARoomIsSlow(t *testing.T) {
	type report = *comms.StatusReport
	general := func(r report) *comms.RoomActivity { return roomIn(r, "general") }
	slowly := func(r report) { general(r).Flow.P99 = time.Second }
	for want, change := range map[string]func(report){
		"Nothing is slow: messages are stored in <1ms": func(report) {},
		"No shard serves this room":                    func(r report) { general(r).Shard = "" },
		"Shard s2 is not responding":                   func(r report) { memberIn(r, "s2").Unknown = true },
		"s2 has not reported":                          func(r report) { r.Activity.Shards = nil },
		"The room is empty":                            func(r report) { general(r).Closed = true },
		"rejects writes from s2":                       func(r report) { general(r).Flow.Refused = 6 },
		"not responded for 2.5s, with 3 messages":      func(r report) { general(r).Waiting, general(r).Waited = 3, 2500*time.Millisecond },
		"load on the host of s2":                       slowly,
		"Check the data directory's disk":              func(r report) { slowly(r); r.Activity.Shards[0].Flow.P99 = time.Second },
		"#cats keeps s2 busy, with 9000 messages": func(r report) {
			slowly(r)
			roomIn(r, "cats").Shard, roomIn(r, "cats").Flow.Messages = "s2", 9000*60
		},
		"Messages from ci, eve exceed":   func(r report) { general(r).Slowed = []string{"ci", "eve"} },
		"The room is slow for 2 readers": func(r report) { general(r).Behind = 2 },
		"There is no such room":          func(r report) { r.Activity.Rooms = nil },
	} {
		v, s := &view{location: location{open: comms.Focus{Room: "general"}}}, newScene(3)
		s.change = change
		s.show(v)
		if got := v.page(v.open, 300)[0].rows[0].line.String(); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestNumbers(t *testing.T) {
	for want, got := range map[string]string{
		"0": perSecond(0), "0.1": perSecond(1), "9.9": perSecond(594), "10": perSecond(600),
		"999": formatBytes(999), "1.0K": formatBytes(1000), "10K": formatBytes(10200), "1.0M": formatBytes(1023 << 10), "80G": formatBytes(80 << 30),
		"-": formatLatency(0), "<0.2ms": formatLatency(comms.DelayLimit(0)), "<500ms": formatLatency(comms.DelayLimit(10)), "<5s": formatLatency(comms.DelayLimit(13)), ">5s": formatLatency(comms.DelayLimit(14)),
		"1s": formatDuration(999_990 * time.Microsecond),
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestReassignmentHasItsReason(t *testing.T) {
	v, s := &view{}, newScene(3)
	s.show(v)
	p := slices.Index(s.table, "s1")
	for _, step := range []struct {
		pins        []comms.PartitionPin
		shard, want string
	}{
		{[]comms.PartitionPin{{Partition: p, Shard: "s2", Exception: true}}, "s2", "s1 to s2: balancing the load"},
		{nil, "s1", "s2 to s1: exception dropped"},
		{[]comms.PartitionPin{{Partition: p, Shard: "s3"}}, "s3", "s1 to s3: pinned by an operator"},
		{nil, "s1", "s3 to s1: unpinned"},
	} {
		s.change = func(r *comms.StatusReport) { r.Pins = step.pins }
		s.show(v) // A router may list a pin before its table follows.
		s.table[p] = step.shard
		s.show(v)
		if !slices.ContainsFunc(v.events, func(e event) bool { return strings.HasSuffix(e.what.text, step.want) }) {
			t.Errorf("got the events %v, want %q", v.events, step.want)
		}
	}
}

func TestLoadShareFollowsRecentLoad(t *testing.T) {
	v, s := &view{}, newScene(3)
	for _, step := range []struct {
		s1, s2 uint64
		want   string // s3 runs an older version
	}{{9000, 0, "- - -"}, {9100, 300, "25% 75% -"}, {0, 600, "0% 100% -"}} {
		s.change = func(r *comms.StatusReport) { r.Activity.Shards[0].Load, r.Activity.Shards[1].Load = &step.s1, &step.s2 }
		s.show(v)
		if got := v.loadShare("s1").text + " " + v.loadShare("s2").text + " " + v.loadShare("s3").text; got != step.want {
			t.Errorf("with the counters %d and %d: got %q, want %q", step.s1, step.s2, got, step.want)
		}
	}
}
