package top

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/comms"
)

var noon = time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC)

// scene makes reports of a cluster with twelve rooms. Tests change it between two of them.
type scene struct {
	shards  []string // that are members
	table   []string // by partition; each is held, but every seventh
	missing []string
	change  func(*comms.StatusReport) // nil: all is well
}

func newScene(shards int) *scene {
	s := &scene{}
	for i := range shards {
		s.shards = append(s.shards, fmt.Sprint("s", i+1))
	}
	for p := range 271 {
		s.table = append(s.table, s.shards[p*p*31%271%shards])
	}
	return s
}

// remove takes a shard out, and gives its partitions to others.
func (s *scene) remove(name string) {
	s.shards = slices.DeleteFunc(s.shards, func(other string) bool { return other == name })
	for p := range s.table {
		if s.table[p] == name {
			s.table[p] = s.shards[p%len(s.shards)]
		}
	}
}

func (s *scene) report() comms.StatusReport {
	a := &comms.Activity{Table: slices.Clone(s.table), Missing: s.missing}
	r := comms.StatusReport{Cluster: "px", Partitions: 271, Activity: a}
	for i, name := range strings.Fields("general builds random books music ops games films go rust tea cats") {
		p, pace := 22*i+1, uint64(7200/(i+1)/(i+1))
		a.Rooms = append(a.Rooms, comms.RoomActivity{
			Room: name, Partition: p, Shard: s.table[p], People: 300 / (i + 1), Flow: comms.Flow{Messages: pace, BytesIn: 80 * pace, BytesOut: 30_000 * pace, P99: comms.DelayLimit(2 + i%3)},
		})
	}
	for i, name := range s.shards {
		m := comms.MemberStatus{
			Name: name, Role: "shard", State: "active", Client: "10.0.0." + name[1:] + ":7000", Boot: "boot-" + name, Version: "v1.4.0",
			Stored: 12408, Memory: uint64(60+3*i) << 20, DiskFree: 80 << 30, DiskSize: 250 << 30,
		}
		own := comms.ShardActivity{Boot: m.Boot, Start: "systemctl start px-shard@" + name + "  # on rack-" + name[1:]}
		for p, holder := range s.table {
			if holder == name && (p%7 != 0 || p%22 == 1) {
				own.Held = append(own.Held, comms.HeldPartition{Partition: p, Rooms: 1 + p%2})
				m.Owned, m.Rooms, m.Sessions = m.Owned+1, m.Rooms+1+p%2, m.Sessions+p%5
			}
		}
		for _, room := range a.Rooms {
			if room.Shard == name {
				own.Flow.Add(room.Flow)
			}
		}
		r.Members, a.Shards = append(r.Members, m), append(a.Shards, own)
	}
	r.Members = append(r.Members, comms.MemberStatus{Name: "r1", Role: "router", State: "active", Client: "10.0.0.100:8080", Boot: "boot-r1", Sessions: 412, Memory: 41 << 20})
	if s.change != nil {
		s.change(&r)
	}
	return r
}

// roomIn returns a room of a report, to change it.
func roomIn(r *comms.StatusReport, name string) *comms.RoomActivity {
	return &r.Activity.Rooms[slices.IndexFunc(r.Activity.Rooms, func(room comms.RoomActivity) bool { return room.Room == name })]
}

// memberIn returns a member of a report, to change it.
func memberIn(r *comms.StatusReport, name string) *comms.MemberStatus {
	return &r.Members[slices.IndexFunc(r.Members, func(m comms.MemberStatus) bool { return m.Name == name })]
}

// show has a view take the scene's report, a second after the one before.
func (s *scene) show(v *view) {
	report, at := s.report(), v.at.Add(time.Second)
	if v.at.IsZero() {
		at = noon
	}
	report.Activity.Trim(*withLimit(v.open))
	v.update(report, v.open, at)
}

// badDay returns a view of 20 shards, of which one was killed and one drained, with a full disk and slow rooms.
func badDay(width, height int) (*view, *scene) {
	v, s := &view{width: width, height: height, mayDrain: true}, newScene(20)
	s.show(v)
	s.change = func(r *comms.StatusReport) { memberIn(r, "s3").State = "draining" }
	s.show(v)
	s.remove("s3")
	s.change = nil
	s.show(v)
	s.remove("s5")
	s.missing = []string{"s5"}
	s.change = func(r *comms.StatusReport) {
		memberIn(r, "s4").DiskFree = 12 << 10
		r.Faults = []comms.Fault{{What: "the disk of /var/lib/px is full", Remedy: "make room", Since: noon.Add(-time.Minute).UnixMilli(), Members: []string{"s4"}}}
		roomIn(r, "general").Behind, roomIn(r, "builds").Slowed = 1, []string{"ci"}
		at := roomIn(r, "general").Shard
		r.Activity.Readers = []comms.ReaderActivity{
			{User: "ada", Room: "general", Member: at, From: "192.0.2.7:50112"},
			{User: "bob", Room: "general", Member: at, From: "192.0.2.9:41830", Behind: 5210},
			{User: "bob", Room: "", Member: "s1", From: "192.0.2.9:41832"},
			{User: "mia", Room: "general", Member: at, Through: "r1"},
		}
	}
	s.show(v)
	return v, s
}

// press gives a view keys: those that tcell has names for, and else the letters of each word. It returns the last one's wish.
func press(v *view, keys string) (last action) {
	for _, word := range strings.Fields(keys) {
		named := map[string]tcell.Key{
			"Enter": tcell.KeyEnter, "Esc": tcell.KeyEscape, "Up": tcell.KeyUp, "Down": tcell.KeyDown, "Tab": tcell.KeyTab,
			"Backspace": tcell.KeyBackspace2, "PgDn": tcell.KeyPgDn, "PgUp": tcell.KeyPgUp, "Ctrl-C": tcell.KeyCtrlC,
		}
		if key, ok := named[word]; ok {
			last = v.handleKey(tcell.NewEventKey(key, 0, 0))
			continue
		}
		for _, letter := range word {
			last = v.handleKey(tcell.NewEventKey(tcell.KeyRune, letter, 0))
		}
	}
	return last
}
