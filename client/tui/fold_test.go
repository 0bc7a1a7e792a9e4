package tui

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
)

// TestFoldingOfLongMessages expects them to be folded except while the reader has expanded them.
func TestFoldingOfLongMessages(t *testing.T) {
	var log []string
	for i := range 200 {
		log = append(log, fmt.Sprintf("step %d is done", i+1))
	}
	st := chatState()
	for seq := uint64(5); seq < 50; seq++ {
		st = st.Apply(testMessage("general", "bob", "hm", seq))
	}
	st = st.Apply(testMessage("general", "eve", strings.Join(log, "\n"), 50)).Apply(testMessage("general", "bob", "why?", 51))
	a, s := newTestApp(t, 80, 24, st)
	defer s.Fini()
	a.draw()
	shows := func(want ...string) {
		t.Helper()
		for _, text := range want {
			if !strings.Contains(texts(s), text+"\n") {
				t.Fatalf("no %q on\n%s", text, dump(s))
			}
		}
	}
	folded := []string{"eve step 1 is done", "step 6 is done", "… 194 more lines", "bob why?"}
	shows(folded...)
	for range 3 {
		a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift))
	}
	if a.draw(); !strings.Contains(dump(s), "Enter opens · + reacts · Alt-T thread · Alt-C copies") {
		t.Fatalf("nothing says how it is opened:\n%s", dump(s))
	}
	press(a, tcell.KeyEnter)
	shows("eve step 1 is done", "step 19 is done")
	for range 10 {
		press(a, tcell.KeyPgDn)
	}
	shows("step 200 is done", "bob why?")
	if press(a, tcell.KeyEnter); a.st.Current().Draft.String() != "/reply #50 " {
		t.Errorf("Enter on the open message writes %q", a.st.Current().Draft.String())
	}
	press(a, tcell.KeyEscape)
	shows(folded...)
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift))
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift))
	press(a, tcell.KeyEnter)
	press(a, tcell.KeyPgDn)
	a.typed("/copy\n") // clears the selection
	a.draw()
	shows(folded[:3]...)
}

func TestMatchesAndSendErrorsAreNotFolded(t *testing.T) {
	text := strings.Repeat("a line\n", 50) + "the needle"
	found := chatState().Apply(testMessage("general", "eve", text, 5))
	found.Search = "needle"
	failed := chatState().Posted(client.Pending{Room: "general", ID: "x", Content: text})
	failed = failed.Apply(client.SendFailed{Room: "general", ID: "x", Err: &client.RefusedError{Message: "too long"}})
	for want, st := range map[string]state.State{"the needle": found, "(too long; Alt-Y": failed} {
		a, s := newTestApp(t, 80, 24, st)
		if a.draw(); !strings.Contains(dump(s), want) {
			t.Errorf("no %q on\n%s", want, dump(s))
		}
		s.Fini()
	}
}
