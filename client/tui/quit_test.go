package tui

import (
	"strings"
	"testing"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/term"
)

// TestQuitNeedsConfirmationWhileServing accepts the confirmation while the prompt is visible, unless the user has
// sent a message since.
func TestQuitNeedsConfirmationWhileServing(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState())
	defer s.Fini()
	now := noon
	a.opts.Now, a.opts.RunsCluster = func() time.Time { return now }, true
	quits := func() bool {
		a.st.Notice, a.quitting.wanted = "", true // as Ctrl-C does
		return a.shouldQuit()
	}
	wait := func(d time.Duration) {
		for end := now.Add(d); now.Before(end); now = now.Add(250 * time.Millisecond) {
			a.expireNotice()
		}
	}
	if quits() || a.st.Notice != quitStopsCluster {
		t.Errorf("it did not ask, but said %q", a.st.Notice)
	}
	a.st = a.st.Focus(false)
	wait(time.Minute)
	if a.st = a.st.Focus(true); !quits() {
		t.Error("it asks again what can still be read")
	}
	a.quitting.wanted, a.quitting.askedAt = false, time.Time{}
	quits()
	wait(time.Minute)
	if quits() {
		t.Error("it takes an answer to a question of a minute ago")
	}
	a.st = a.st.Update("general", func(r *state.Room) { r.Draft = r.Draft.Set("not yet") })
	a.submitInput()
	if quits() {
		t.Error("it ends though its user has gone on talking")
	}
	a.opts.RunsCluster = false
	if !quits() {
		t.Error("a client alone asks")
	}
}

func TestWhichTerminalsReportFocus(t *testing.T) {
	for _, c := range []struct {
		term, tmux string
		tells      bool
	}{{"xterm-kitty", "", true}, {"xterm-256color", "/tmp/tmux-0/default,1,0", false}, {"screen", "", false}, {"tmux-256color", "", false}} {
		t.Setenv("TERM", c.term)
		t.Setenv("TMUX", c.tmux)
		t.Setenv("STY", "")
		if (*term.Terminal)(nil).ReportsFocus() != c.tells {
			t.Errorf("%+v", c)
		}
	}
}

// TestInterruptClearsLineThenQuits checks that undo restores the line. In an empty line the key prompts, and a second
// one quits unless the user has typed in between.
func TestInterruptClearsLineThenQuits(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState())
	defer s.Fini()
	now := noon
	a.opts.Now = func() time.Time { return now }
	interrupt := func() (ends bool) {
		a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyCtrlC, 0, tcell.ModCtrl))
		return a.shouldQuit()
	}
	a.typed("half a sentence")
	if interrupt() || !a.st.Current().Draft.Empty() || a.st.Notice != "" {
		t.Errorf("the line is %q, the notice %q", a.st.Current().Draft.String(), a.st.Notice)
	}
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, 'z', tcell.ModAlt))
	if got := a.st.Current().Draft.String(); got != "half a sentence" {
		t.Errorf("undone: %q", got)
	}
	interrupt()
	if interrupt() || a.st.Notice != "Ctrl-C again quits" {
		t.Errorf("in an empty line it says %q", a.st.Notice)
	}
	a.typed("another")
	if emptied, asked := interrupt(), interrupt(); emptied || asked || a.st.Notice != "Ctrl-C again quits" {
		t.Errorf("after another line it says %q", a.st.Notice)
	}
	if a.typed("/names\n"); interrupt() {
		t.Error("it ends though its user has gone on since")
	}
	now = now.Add(time.Minute)
	if interrupt() || !interrupt() {
		t.Error("the second one in a row quits")
	}
}

// TestPanesCanBeHidden also checks narrow windows, and that panes stay hidden after a restart.
func TestPanesCanBeHidden(t *testing.T) {
	a, s := newTestApp(t, 140, 24, chatState())
	defer s.Fini()
	for key, pane := range map[tcell.Key]string{tcell.KeyF7: " music", tcell.KeyF8: "│ mia"} {
		a.st = a.st.Take("music")
		if a.draw(); !strings.Contains(dump(s), pane) {
			t.Errorf("no %q on\n%s", pane, dump(s))
		}
		if press(a, key); strings.Contains(dump(s), pane) || a.st.Save().HideRooms != a.st.HideRooms {
			t.Errorf("%q is still on\n%s", pane, dump(s))
		}
		press(a, key)
	}
	s.SetSize(80, 24)
	a.draw()
	if press(a, tcell.KeyF8); a.st.HidePeople || a.st.Notice != "this pane requires a window of at least 134 columns" {
		t.Errorf("hidden where it was not: %v, %q", a.st.HidePeople, a.st.Notice)
	}
}

func TestQuitKeyWorksInEveryOverlay(t *testing.T) {
	for overlay := state.OverlayNone; overlay <= state.OverlayQRCode; overlay++ {
		a, s := newTestApp(t, 80, 24, chatState())
		a.st.Overlay = overlay
		a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyCtrlQ, 0, tcell.ModCtrl))
		if !a.shouldQuit() {
			t.Errorf("Ctrl-Q does not quit in overlay %d", overlay)
		}
		s.Fini()
	}
}
