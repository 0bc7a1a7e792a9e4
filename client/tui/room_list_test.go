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
	for _, room := range []string{"r3", "r200", "r240"} {
		st = st.Apply(client.Message{Room: room, Record: comms.Record{Kind: comms.KindMessage, Seq: 1, User: "bob", Content: "@ada"}})
	}
	st = st.Open("r100").WithFact(comms.Fact{Key: comms.FactPause, Value: fmt.Sprint(uint64(comms.MaxSeq))})
	a, s := newTestApp(t, 80, 24, st)
	defer s.Fini()
	a.draw()
	for _, want := range []string{" ↑ r3    @1 │", " ↓ r200  @2 │", " DND · Activity 3 · "} {
		if got := dump(s); !strings.Contains(got, want) {
			t.Errorf("the screen lacks %q:\n%s", want, got)
		}
	}
	a.st.Notice = "bob invited you to #board"
	a.draw()
	if got := dump(s); !strings.Contains(got, "  @3") {
		t.Errorf("a notice hides the count of Activity:\n%s", got)
	}
	before := slices.Clone(a.drawn.roomRows)
	if got := before[1] + " " + before[len(before)-1]; got != "r3 r200" {
		t.Errorf("the pointers lead to %s", got)
	}
	a.st = a.st.Open(before[4])
	if a.draw(); !slices.Equal(a.drawn.roomRows, before) {
		t.Errorf("opening a visible room moves the list from %q to %q", before, a.drawn.roomRows)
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
