package state

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func TestHolesAreFoundAndFilled(t *testing.T) {
	s := stateInRoom("go").WithHistory("go", pageOf("go", 10, 1, 2, 3)).WithHistory("go", pageOf("go", 10, 8, 9))
	for _, want := range [][2]uint64{{10, 10}, {4, 7}} {
		from, to, ok := s.Room("go").Hole()
		if !ok || from != want[0] || to != want[1] {
			t.Fatalf("hole %d to %d, %v; want %v", from, to, ok, want)
		}
		var seqs []uint64
		for seq := from; seq <= to; seq++ {
			seqs = append(seqs, seq)
		}
		s = s.WithHistory("go", pageOf("go", 10, seqs...))
	}
	if _, _, ok := s.Room("go").Hole(); ok || s.ReadAll().Status(s.Room("go"), 200, false) != "" {
		t.Errorf("then: %s", s.Status(s.Room("go"), 200, false))
	}
}

// Hole does not rescan all lines after each change, so the test compares it with a full scan.
func TestHoleMatchesFullScanAfterAnyChange(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := stateInRoom("go")
		seq := rapid.Uint64Range(1, 30)
		t.Repeat(map[string]func(*rapid.T){
			"the next message": func(t *rapid.T) { s = s.Apply(textMessage("go", "bob", "x", s.Room("go").Last+1)) },
			"a message":        func(t *rapid.T) { s = s.Apply(textMessage("go", "bob", "x", seq.Draw(t, "seq"))) },
			"a page":           func(t *rapid.T) { s = s.WithHistory("go", pageOf("go", 30, seq.Draw(t, "seq"))) },
			"a notice":         func(t *rapid.T) { s = s.Tell("go", "told") },
			"somebody comes":   func(t *rapid.T) { s = s.Apply(client.Presence{Room: "go", Joined: []string{"eve"}}) },
			"somebody goes":    func(t *rapid.T) { s = s.Apply(client.Presence{Room: "go", Left: []string{"eve"}}) },
			"a lost end":       func(t *rapid.T) { s = s.Apply(client.Cut{Room: "go", At: seq.Draw(t, "seq")}) },
			"another join": func(t *rapid.T) {
				s = s.Apply(client.Joined{Room: "go", Head: comms.Position{Seq: s.Room("go").Last + seq.Draw(t, "more")}})
			},
			"": func(t *rapid.T) {
				r := s.Room("go")
				from, to := uint64(0), uint64(0)
				for at := r.Last; at > r.Oldest() && r.Oldest() > 0 && (to == 0 || !r.Has(at)); at-- {
					if !r.Has(at) {
						from, to = at, max(to, at)
					}
				}
				if gotFrom, gotTo, ok := r.Hole(); gotFrom != from || gotTo != to || ok != (to > 0) {
					t.Fatalf("the hole is %d to %d, %v; want %d to %d", gotFrom, gotTo, ok, from, to)
				}
			},
		})
	})
}

func TestScrollPositionIsKept(t *testing.T) {
	s := stateInRoom("go").WithHistory("go", pageOf("go", 50, 41, 42, 43, 44, 45, 46, 47, 48, 49, 50))
	s = s.Update("go", func(r *Room) { r.Scroll = 4 })
	bottom := func() uint64 { r := s.Room("go"); return r.Lines[len(r.Lines)-1-r.Scroll].Seq }
	if bottom() != 46 {
		t.Fatalf("the bottom line is %d", bottom())
	}
	s = s.Apply(textMessage("go", "bob", "new", 51))
	s = s.Apply(client.Presence{Room: "go", Joined: []string{"eve"}})
	s = s.WithHistory("go", pageOf("go", 51, 38, 39, 40))
	if bottom() != 46 {
		t.Errorf("the bottom line became %d", bottom())
	}
	if s.Room("go").Unread() != 1 {
		t.Error("what came below the screen counts as read")
	}
}

func TestJoinsAndLeavesFold(t *testing.T) {
	s := stateInRoom("go")
	s = s.Apply(client.Presence{Room: "go", Joined: []string{"eve", "mia"}, Count: 4})
	s = s.Apply(client.Presence{Room: "go", Left: []string{"bob", "eve"}, Count: 2})
	r := s.Room("go")
	if n := len(r.Lines); n != 1 || r.Lines[0].DisplayText() != "mia joined · bob left" {
		t.Errorf("%d lines: %q", n, r.Lines[0].DisplayText())
	}
	s = s.Apply(client.Presence{Room: "go", Joined: []string{"bob"}, Left: []string{"mia"}, Count: 2})
	if n := len(s.Room("go").Lines); n != 0 {
		t.Errorf("nothing changed in the end, and %d lines say so", n)
	}
	var many []string
	for i := range 7 {
		many = append(many, fmt.Sprint("u", i))
	}
	s = s.Apply(client.Presence{Room: "go", Joined: many, Count: 9})
	if got := s.Room("go").Lines[0].DisplayText(); got != "7 joined" {
		t.Errorf("got %q", got)
	}
}

// Memory does not grow with the traffic in other rooms.
func TestInactiveRoomsStayBounded(t *testing.T) {
	s := stateInRoom("go").Apply(client.Joined{Room: "tea"})
	for seq := uint64(1); seq <= 6000; seq++ {
		s = s.Apply(textMessage("tea", "bob", "x", seq)).Apply(textMessage("go", "bob", "x", seq))
	}
	if n := len(s.Room("tea").Lines); n > maxOther*11/10 {
		t.Errorf("%d lines", n)
	}
	if r := s.Room("go"); len(r.Lines) > maxLines*11/10 || len(r.Lines) < maxLines || r.Lines[len(r.Lines)-1].Seq != 6000 {
		t.Errorf("%d lines", len(r.Lines))
	}
	s.Shares = true
	if n := len(s.Apply(textMessage("go", "bob", "x", 6001)).Room("go").Lines); n > maxOther*11/10 {
		t.Errorf("%d lines in a shared process", n)
	}
}

// Paging up or down must not skip messages that were never loaded.
func TestScrollingStopsAtGaps(t *testing.T) {
	s := stateInRoom("go").WithHistory("go", pageOf("go", 50, 1, 2, 3, 4, 7, 8)).Apply(client.Presence{Room: "go", Joined: []string{"eve"}})
	s = s.WithHistory("go", pageOf("go", 50, 49, 50))
	r := *s.Room("go") // 1 2 3 4, 7 8, 49 50, and eve's join
	for i, want := range [][2]int{{0, 3}, {0, 3}, {0, 3}, {0, 3}, {4, 5}, {4, 5}, {6, 8}} {
		if first, last := r.Stretch(i); first != want[0] || last != want[1] {
			t.Errorf("around line %d: %d to %d, want %v", i, first, last, want)
		}
	}
	for i, want := range map[int][2]uint64{4: {5, 6}, 6: {9, 48}} {
		if from, to, ok := r.Gap(i); !ok || from != want[0] || to != want[1] {
			t.Errorf("above line %d: %d to %d, %v, want %v", i, from, to, ok, want)
		}
	}
	for _, i := range []int{0, 3, 5, 8} {
		if from, to, ok := r.Gap(i); ok {
			t.Errorf("above line %d: %d to %d are missing", i, from, to)
		}
	}
	for seq, want := range map[uint64]uint64{1: 3, 3: 4, 7: 8, 20: 50} {
		if r.ScrollTo(seq, 2); r.Lines[len(r.Lines)-1-r.Scroll].Position() != want {
			t.Errorf("to #%d: the bottom is #%d", seq, r.Lines[len(r.Lines)-1-r.Scroll].Position())
		}
	}
}

// Removing an obsolete presence line below the screen does not move the visible lines.
func TestPresenceChangesDoNotScroll(t *testing.T) {
	s := stateInRoom("go").WithHistory("go", pageOf("go", 9, 1, 2, 3, 4, 5, 6, 7, 8, 9))
	s = s.Update("go", func(r *Room) { r.Scroll = 3 })
	for range 4 {
		s = s.Apply(client.Presence{Room: "go", Joined: []string{"eve"}}).Apply(client.Presence{Room: "go", Left: []string{"eve"}})
	}
	if r := s.Room("go"); r.Scroll != 3 || len(r.Lines) != 9 {
		t.Errorf("scroll %d of %d lines, want 3 of 9", r.Scroll, len(r.Lines))
	}
	// If nothing else was below, the end is visible again and is marked as read.
	s = s.Update("go", func(r *Room) { r.Scroll = 1 }).Apply(textMessage("go", "bob", "new", 10))
	s = s.Apply(client.Presence{Room: "go", Joined: []string{"eve"}}).Update("go", (*Room).ToEnd)
	s = s.Apply(client.Presence{Room: "go", Left: []string{"eve"}})
	if r := s.Room("go"); r.Scroll != 0 || r.Unread() != 0 || r.Read() != 10 {
		t.Errorf("scroll %d, %d unread, read %d", r.Scroll, r.Unread(), r.Read())
	}
}

// A scroll position is kept for a long time, but not indefinitely.
func TestScrolledRoomsStayBounded(t *testing.T) {
	var seqs []uint64
	for seq := uint64(1); seq <= 100; seq++ {
		seqs = append(seqs, seq)
	}
	s := stateInRoom("go").WithHistory("go", pageOf("go", 100, seqs...)).Apply(client.Joined{Room: "tea"}).WithHistory("tea", pageOf("tea", 100, seqs...))
	for _, room := range []string{"go", "tea"} {
		s = s.Update(room, func(r *Room) { r.ScrollTo(50, 0) })
	}
	bottom := func(room string) uint64 { r := s.Room(room); return r.Lines[len(r.Lines)-1-r.Scroll].Seq }
	for seq := uint64(101); seq <= 60_000; seq++ {
		s = s.Apply(textMessage("tea", "bob", "x", seq)).Apply(textMessage("go", "bob", "x", seq))
		if at := bottom("go"); seq == 50_000 && at != 50 {
			t.Errorf("in the open room %d became the bottom", at)
		}
		if at := bottom("tea"); seq == 5000 && at != 50 {
			t.Errorf("in another room %d became the bottom", at)
		}
	}
	for room, most := range map[string]int{"go": 10 * maxLines * 11 / 10, "tea": 10 * maxOther * 11 / 10} {
		if r := s.Room(room); len(r.Lines) > most || r.Scroll >= len(r.Lines) || r.Lines[len(r.Lines)-1].Seq != 60_000 {
			t.Errorf("#%s: %d lines, scroll %d", room, len(r.Lines), r.Scroll)
		}
	}
}
