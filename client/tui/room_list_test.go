package tui

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

func TestRoomListPointsBeyondItsEdgesAndStaysInPlace(t *testing.T) {
	st := state.State{Page: state.PageChat, User: "ada", Now: noon}
	for i := range 250 {
		st = st.Apply(client.Joined{Room: fmt.Sprint("r", i)})
	}
	for i := range 10 { // more than the list can show
		for _, room := range []string{fmt.Sprint("r", i), fmt.Sprint("r", 200+i), fmt.Sprint("r", 240+i)} {
			st = st.Apply(testMessage(room, "bob", "@ada", 1))
		}
	}
	st = st.Open("r100").WithFact(comms.Fact{Key: comms.FactPause, Value: fmt.Sprint(uint64(comms.MaxSeq))})
	a, s := newTestApp(t, 80, 24, st)
	defer s.Fini()
	a.draw()
	for _, want := range []string{" r9      @1 │", " ↓ r207 @13 │", " DND · Activity 30 · "} {
		if got := dump(s); !strings.Contains(got, want) {
			t.Errorf("the screen lacks %q:\n%s", want, got)
		}
	}
	a.st.Notice = "bob invited you to #board"
	a.draw()
	if got := dump(s); !strings.Contains(got, "  @30") {
		t.Errorf("a notice hides the count of Activity:\n%s", got)
	}
	if got := a.drawn.roomRows[len(a.drawn.roomRows)-1]; got != "r207" {
		t.Errorf("the pointer leads to %s", got)
	}
	a.st = a.st.ReadAll()
	a.draw()
	before := slices.Clone(a.drawn.roomRows)
	a.st = a.st.Open(before[4])
	if a.draw(); !slices.Equal(a.drawn.roomRows, before) {
		t.Errorf("opening a visible room moves the list from %q to %q", before, a.drawn.roomRows)
	}
}

func TestUnreadRoomsDisplaceReadOnes(t *testing.T) {
	for name, c := range map[string]struct{ active, section, want string }{
		"at the top":    {"r0", "", "r0-r15 r28 ada+bob ada+li"},
		"scrolled":      {"r27", "", "r2 r11-r23 r27 r28 ada+bob ada+li"},
		"with headings": {"r0", "Work", "r0-r12 r28 ada+bob ada+li"},
	} {
		t.Run(name, func(t *testing.T) {
			st := state.State{Page: state.PageChat, User: "ada", Now: noon}
			for i := range 30 {
				st = st.Apply(client.Joined{Room: fmt.Sprint("r", i)})
			}
			st = st.WithFact(comms.Fact{Key: comms.FactStar + "r0", Value: c.section})
			st = st.WithFact(comms.Fact{Key: comms.FactNotify + "r29", Value: state.NotifyNone})
			for _, room := range []string{"r2", "r28", "r29", "ada+bob", "ada+li"} {
				st = st.Apply(client.Joined{Room: room}).Apply(testMessage(room, "bob", "news", 1))
			}
			a, s := newTestApp(t, 80, 24, st.Open(c.active))
			defer s.Fini()
			a.draw()
			var want []string
			for word := range strings.FieldsSeq(c.want) {
				var from, to int
				if _, err := fmt.Sscanf(word, "r%d-r%d", &from, &to); err != nil {
					want = append(want, word)
					continue
				}
				for i := from; i <= to; i++ {
					want = append(want, fmt.Sprint("r", i))
				}
			}
			got := slices.DeleteFunc(slices.Clone(a.drawn.roomRows), func(room string) bool { return room == "" })
			if !slices.Equal(got, want) {
				t.Errorf("got the rooms %q, want %q:\n%s", got, want, dump(s))
			}
		})
	}
}

func TestRoomListShowsSections(t *testing.T) {
	st := state.State{Page: state.PageChat, User: "ada", Now: noon}
	for _, pair := range [][2]string{
		{"general", ""}, {"news", "yes"}, {"go", "Work"}, {"ada+mia", "Work"}, {"ada+bob", ""},
		{"tea", "A very long name for a section"}, {"tokyo", "仕事 🎉"},
	} {
		st = st.Apply(client.Joined{Room: pair[0]}).WithFact(comms.Fact{Key: comms.FactStar + pair[0], Value: pair[1]})
	}
	st = st.Apply(client.Message{Room: "tea", Record: comms.Record{Kind: comms.KindMessage, Seq: 1, User: "bob", Content: "@ada"}})
	a, s := newTestApp(t, 100, 20, st.Open("go"))
	defer s.Fini()
	a.draw()
	golden(t, "testdata/sections.txt", dump(s))
	want := []string{"", "", "news", "", "tea", "", "go", "ada+mia", "", "tokyo", "", "general", "", "ada+bob"}
	if !slices.Equal(a.drawn.roomRows, want) {
		t.Errorf("clicks lead to %q, want %q", a.drawn.roomRows, want)
	}
}

func TestRoomListWithManySectionsKeepsTheActiveRoomInView(t *testing.T) {
	st := state.State{Page: state.PageChat, User: "ada", Now: noon}
	for i := range 250 {
		room := fmt.Sprint("r", i)
		st = st.Apply(client.Joined{Room: room}).WithFact(comms.Fact{Key: comms.FactStar + room, Value: fmt.Sprint("Team ", i/3)})
	}
	for _, height := range []int{6, 8, 24} {
		a, s := newTestApp(t, 80, height, st.Open("r0"))
		for step := range 60 {
			a.st = a.st.Open(a.st.Next([]int{1, -1, -1, 7}[step%4]))
			if a.draw(); !slices.Contains(a.drawn.roomRows, a.st.Active) {
				t.Fatalf("the list lacks %s:\n%s", a.st.Active, dump(s))
			}
		}
		a.st = a.st.Open("r249")
		a.draw()
		shown := slices.DeleteFunc(slices.Clone(a.drawn.roomRows), func(room string) bool { return room == "" })
		if want := fmt.Sprintf("↑ %d more", 250-len(shown)); height == 24 && !strings.Contains(dump(s), want) {
			t.Errorf("the screen lacks %q:\n%s", want, dump(s))
		}
		s.Fini()
	}
}
