package tui

import (
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/comms"
)

// TestReplyTargetIsShownAboveTheReply includes an old message that has to be loaded.
func TestReplyTargetIsShownAboveTheReply(t *testing.T) {
	f := chattest.Serve(t, "go")
	f.Past = 900
	a, until := newOfflineApp(t, "go", f.Addr())
	a.logIn(t, f)
	until("the end of the room is loaded", func() bool { return a.st.Current().Joined && a.st.Current().Has(900) })
	to := comms.Answer{User: "bob", Seq: 7}
	old := testMessage("go", "eve", to.Content("that was long ago"), 901)
	old.Fields = to.Fields()
	a.applySessionEvent(old)
	a.st = a.st.Focus(true)
	shows := func(want string) bool {
		a.draw()
		return strings.Contains(strings.Join(strings.Fields(strings.ReplaceAll(dump(a.screen.(tcell.SimulationScreen)), "│", " ")), " "), want)
	}
	if !shows("eve ↳ bob #7") {
		t.Errorf("before it is loaded:\n%s", dump(a.screen.(tcell.SimulationScreen)))
	}
	a.afterDraw()
	until("it is loaded", func() bool { return shows("↳ bob: message 7") })

	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift))
	if !shows("Enter replies · + reacts · Alt-T thread · Alt-C copies") {
		t.Errorf("chosen is #%d:\n%s", a.st.Chosen, dump(a.screen.(tcell.SimulationScreen)))
	}
	a.typed("\nindeed\n")
	if !shows("that was long ago ada ↳ @eve indeed") || a.st.Chosen != 0 {
		t.Errorf("after it:\n%s", dump(a.screen.(tcell.SimulationScreen)))
	}
	until("it is sent", func() bool { f.Mu.Lock(); defer f.Mu.Unlock(); return len(f.Said) == 1 })
	if got := f.Said[0]; got.Content != "bob #7: @eve indeed" || got.Answers != 7 {
		t.Errorf("sent is %+v", got)
	}
}

func TestReplyToUserCountsAsMention(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState())
	defer s.Fini()
	m := testMessage("go", "bob", comms.Answer{User: "ada", Seq: 9}.Content("yes"), 10)
	m.Fields = comms.Answer{Seq: 9}.Fields()
	before := a.st.Room("go").Mentions()
	if !a.rings(m) {
		t.Error("no bell rings")
	}
	if a.st.Room("go").Mentions() != before+1 {
		t.Errorf("%d mentions", a.st.Room("go").Mentions())
	}
}

func TestExcerptsHaveNoMarkup(t *testing.T) {
	for text, want := range map[string]string{
		"run `make` *now*":        "run make now",
		"see\n```go\nx**2\n```":   "see x**2",
		"2*3*4 and a lone ` tick": "2*3*4 and a lone ` tick",
	} {
		to := comms.Answer{User: "bob", Seq: 5}
		reply := testMessage("general", "eve", to.Content("ok"), 6)
		reply.Fields = to.Fields()
		a, s := newTestApp(t, 80, 24, chatState().Apply(testMessage("general", "bob", text, 5)).Apply(reply))
		if a.draw(); !strings.Contains(dump(s), "↳ bob: "+want) {
			t.Errorf("the quote of %q is not %q:\n%s", text, want, dump(s))
		}
		s.Fini()
	}
}
