package tui

import (
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/state"
)

func TestNotificationsAreWrappedForTmux(t *testing.T) {
	for kind, want := range map[string]string{
		"osc9": "\x1b]9;bob: a,b\x1b\\", "osc777": "\x1b]777;notify;bob;a,b\x1b\\", "none": "",
		"osc99": "\x1b]99;i=px:d=0;bob\x1b\\\x1b]99;i=px:p=body;a,b\x1b\\",
	} {
		if got := notificationSequence(kind, "bob", "a;b"); got != want {
			t.Errorf("%s: %q", kind, got)
		}
	}
	if got, want := wrapForTmuxPassthrough(notificationSequence("osc9", "bob", "hi")), "\x1bPtmux;\x1b\x1b]9;bob: hi\x1b\x1b\\\x1b\\"; got != want {
		t.Errorf("through tmux: %q", got)
	}
}

func TestMouse(t *testing.T) {
	a, s := newTestApp(t, 60, 24, full())
	defer s.Fini()
	a.draw()
	a.handleTerminalEvent(tcell.NewEventMouse(40, 10, tcell.WheelUp, tcell.ModNone))
	if r := a.st.Current(); r.Scroll != 1 || r.Under != 1 { // three rows, at two per message
		t.Errorf("the wheel scrolled by %d lines and %d rows", r.Scroll, r.Under)
	}
	a.handleTerminalEvent(tcell.NewEventMouse(40, 10, tcell.WheelDown, tcell.ModNone))
	s.SetSize(80, 24)
	a.draw() // now there is a room list
	a.handleTerminalEvent(tcell.NewEventMouse(3, 5, tcell.Button1, tcell.ModNone))
	if !a.st.Room("room-000").AtEnd() || a.st.Active != "room-004" {
		t.Errorf("then by %d; the click opened %s", a.st.Room("room-000").Scroll, a.st.Active)
	}
	for _, at := range [][2]int{{3, 0}, {3, 23}, {79, 23}, {0, 0}} {
		a.handleTerminalEvent(tcell.NewEventMouse(at[0], at[1], tcell.Button1, tcell.ModNone))
	}
}

// TestNextUnreadHintIgnoresTheVisibleRoom covers a terminal that does not report regaining focus, where pressing the
// key marks the active room as read.
func TestNextUnreadHintIgnoresTheVisibleRoom(t *testing.T) {
	away := chatState().ReadAll().Focus(false).Apply(testMessage("general", "bob", "ada?", 6))
	for name, c := range map[string]struct {
		st      state.State
		offered bool
		room    string
	}{
		"the open one alone": {away, false, "general"},
		"another as well":    {away.Apply(testMessage("go", "bob", "hi", 2)), true, "go"},
	} {
		a, s := newTestApp(t, 120, 24, c.st)
		a.draw()
		if offered := strings.Contains(dump(s), "Alt-A next"); offered != c.offered {
			t.Errorf("%s: offered: %v", name, offered)
		}
		a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, 'a', tcell.ModAlt))
		if a.st.Active != c.room {
			t.Errorf("%s: it opens #%s and says %q", name, a.st.Active, a.st.Notice)
		}
		s.Fini()
	}
}
