package tui

import (
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// reactedTo returns a state in which bob's message 5 has reactions.
func reactedTo(text string, reactions comms.Fields) state.State {
	m := testMessage("general", "bob", text, 5)
	m.Fields = reactions
	return seen(chatState().Apply(m))
}

// TestReactionsFollowTheLastRowIfTheyFit uses 80 columns, of which the text has 56.
func TestReactionsFollowTheLastRowIfTheyFit(t *testing.T) {
	const two, four = `"reactions":{"👍":["ada","mia"],"👀":["zoe"]}`, `"reactions":{"👍":["ada","mia","zoe","eve"]}`
	for name, test := range map[string]struct {
		text   string
		fields comms.Fields
		want   string
	}{
		"names":                  {"lunch?", two, "lunch?  👍 ada, mia  👀 zoe"},
		"a number of many":       {"lunch?", four, "lunch?  👍 4"},
		"numbers, without space": {strings.Repeat("x", 44), two, strings.Repeat("x", 44) + "  👍 2  👀 1"},
		"a row of their own":     {strings.Repeat("x", 54), two, strings.Repeat("x", 54) + "\n            │          👍 ada, mia  👀 zoe"},
	} {
		a, s := newTestApp(t, 80, 24, reactedTo(test.text, test.fields))
		a.draw()
		if got := texts(s); !strings.Contains(got, test.want+"\n") {
			t.Errorf("%s: got\n%s\nwant %s", name, got, test.want)
		}
		s.Fini()
	}
}

func TestTheLinuxConsoleHasNamesOfEmoji(t *testing.T) {
	t.Setenv("TERM", "linux")
	a, s := newTestApp(t, 80, 24, reactedTo("lunch?", `"reactions":{"👍":["ada"],"❤":["zoe"]}`))
	defer s.Fini()
	a.draw()
	if got := dump(s); !strings.Contains(got, "lunch?  :+1: ada  :red_heart: zoe") {
		t.Errorf("got\n%s", got)
	}
}

// TestPlusReactsToSelectedMessage covers a digit and any argument of /react. Without a selection, + is a character.
func TestPlusReactsToSelectedMessage(t *testing.T) {
	f := chattest.Serve(t, "general")
	a, until := inRooms(t, f, "general")
	a.st = a.st.Apply(testMessage("general", "eve", "hello", 2)).Apply(testMessage("general", "bob", "lunch?", 3))
	a.typed("+1")
	if got := a.st.Current().Draft.String(); got != "+1" {
		t.Fatalf("without a choice the line is %q", got)
	}
	press(a, tcell.KeyCtrlC)
	a.draw()
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift))
	a.typed("+")
	if got, hint := a.st.Current().Draft.String(), a.selectionHint(80); got != "/react #3 " || hint != "1 👍  2 ❤  3 😂  4 🎉  5 👀  6 ✅  or :name" {
		t.Errorf("the line is %q, below it stands %q", got, hint)
	}
	press(a, tcell.KeyEscape)
	if got := a.st.Current().Draft.String(); got != "" || a.st.Chosen != 0 {
		t.Errorf("once it is let go, the line is %q", got)
	}
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift))
	a.typed("+")
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift))
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyDown, 0, tcell.ModShift))
	if got := a.st.Current().Draft.String(); got != "" || a.st.Chosen != 3 {
		t.Errorf("with another choice, the line is %q and #%d chosen", got, a.st.Chosen)
	}
	a.typed("+4")
	if got := a.st.Current().Draft.String(); got != "" || a.st.Chosen != 0 {
		t.Errorf("after a digit the line is %q", got)
	}
	until("the server hears of it", func() bool {
		f.Mu.Lock()
		defer f.Mu.Unlock()
		return len(f.Facts) == 1 && f.Facts[0].Key == "m.3+🎉"
	})
}
