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
