package tui

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/comms"
)

// TestEditRecordsTakeNoRow includes the end of the room, which must be reachable after scrolling.
func TestEditRecordsTakeNoRow(t *testing.T) {
	st := chatState()
	for seq := uint64(5); seq < 40; seq++ {
		m := testMessage("general", "bob", "step", seq)
		if seq%3 == 0 || seq > 35 {
			m.Content, m.Fields = "edited #1", comms.ChangeOf(1, "one").Fields()
		}
		st = st.Apply(m)
	}
	a, s := newTestApp(t, 80, 10, st)
	defer s.Fini()
	a.draw()
	atEnd := dump(s)
	if strings.Contains(atEnd, "edited #") || strings.Contains(atEnd, "new") {
		t.Errorf("the screen has\n%s", atEnd)
	}
	for range 20 {
		a.scrollRows(1)
		a.draw()
	}
	for range 20 {
		a.scrollRows(-1)
	}
	a.draw()
	if !a.st.Current().AtEnd() || dump(s) != atEnd {
		t.Errorf("after scrolling up and down it has\n%s\nnot\n%s", dump(s), atEnd)
	}
}

func TestSelectionKeysAreHintedAndFillTheInputLine(t *testing.T) {
	own := testMessage("general", "ada", "a *typo*", 5)
	own.Own = true
	a, s := newTestApp(t, 80, 24, chatState().Apply(own).Apply(testMessage("general", "eve", "buy!", 6)).WithPersonal(nil))
	defer s.Fini()
	a.draw()
	chosen := func(want string) {
		t.Helper()
		a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift))
		a.draw()
		if rows := strings.Split(strings.TrimSpace(dump(s)), "\n"); !strings.Contains(rows[len(rows)-1], want) {
			t.Errorf("the status line is %q, want %q", rows[len(rows)-1], want)
		}
	}
	draft := func(key tcell.Key, want string) {
		t.Helper()
		press(a, key)
		if got := a.st.Current().Draft.String(); got != want {
			t.Errorf("%s puts %q into the line, want %q", tcell.KeyNames[key], got, want)
		}
		press(a, tcell.KeyCtrlC)
	}
	chosen("Enter edits")
	draft(tcell.KeyEnter, "/edit #? restarting the seed now")
	chosen("Enter replies · + reacts · Alt-T thread · Alt-C copies · Esc cancels")
	draft(tcell.KeyEnter, "/reply #6 ")
	chosen("Enter edits · Delete deletes · + reacts · Alt-T thread · Esc cancels")
	draft(tcell.KeyEnter, "/edit #5 a *typo*")
	press(a, tcell.KeyDelete)
	if got := dump(s); !strings.Contains(got, "Enter deletes · Alt-C copies · Esc cancels") {
		t.Errorf("nothing says how the message is deleted:\n%s", got)
	}
	press(a, tcell.KeyCtrlC)
	draft(tcell.KeyDelete, "/delete #5")
	a.typed("hello")
	press(a, tcell.KeyHome)
	draft(tcell.KeyDelete, "ello")
	press(a, tcell.KeyEscape)
	draft(tcell.KeyEnter, "")
	draft(tcell.KeyDelete, "")
}

func TestRoomOwnerIsOfferedDeletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "general")
		f.Past = 3
		f.GiveNames("A", map[string]string{})
		a, shown := startOnDevice(t, f, t.TempDir())
		defer a.leave(t)
		a.until(t, "the room is loaded", func() bool { return a.st.Current().Has(3) })
		a.draw()
		a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift))
		a.chat.Maintain()
		a.until(t, "the key is offered", func() bool {
			return strings.Contains(shown(), "Enter replies · Delete deletes · + reacts")
		})
	})
}
