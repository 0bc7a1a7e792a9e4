package tui

import (
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// TestIgnoredUsersAreHidden covers the conversation, copy mode and the unread count.
func TestIgnoredUsersAreHidden(t *testing.T) {
	st := chatState()
	for i, user := range []string{"eve", "eve", "bob", "eve"} {
		st = st.Apply(testMessage("general", user, "buy a watch", uint64(5+i)))
	}
	banned := testMessage("general", "eve", "banned zoe", 9)
	banned.Fields = comms.Fact{Key: comms.FactRole + "zoe", Value: comms.RoleBanned}.Fields()
	st = st.Apply(banned)
	a, s := newTestApp(t, 80, 24, st)
	defer s.Fini()
	a.st = a.st.Update("general", func(r *state.Room) {
		r.MarkUnread(comms.Mark{Read: r.Read(), Unseen: comms.Spans{{5, 6}, {8, 8}}})
		r.EndUnreadMark()
	})
	a.st = a.st.WithPersonal([]comms.Fact{{Key: comms.FactIgnored + "eve", Value: "yes"}})
	for _, overlay := range []int{state.OverlayBare, state.OverlayNone} {
		a.st.Overlay = overlay
		a.draw()
		if got := dump(s); strings.Count(got, "buy a watch") != 1 || strings.Contains(got, "ignored") || strings.Contains(got, "two\n") {
			t.Errorf("the screen is\n%s", got)
		}
	}
	if got := dump(s); !strings.Contains(got, "banned zoe") {
		t.Errorf("what was done to the room is not told:\n%s", got)
	}
	if n := a.st.Current().Unseen().Count(1, comms.MaxSeq); n > 0 {
		t.Errorf("%d messages wait to be seen", n)
	}
	for range 3 {
		a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift))
	}
	if a.st.Chosen != 4 {
		t.Errorf("chosen is #%d", a.st.Chosen)
	}
	a.typed("/search watch\n")
	if found := a.results().Found; len(found) != 1 || found[0].User != "bob" {
		t.Errorf("found is %+v", found)
	}
}
