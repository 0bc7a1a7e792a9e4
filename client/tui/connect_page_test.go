package tui

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
)

func TestConnectPageUsesLineEditingKeys(t *testing.T) {
	for name, c := range map[string]struct {
		keys []tcell.Key
		want string
	}{
		"left":         {[]tcell.Key{tcell.KeyLeft}, "router:8X1"},
		"left, right":  {[]tcell.Key{tcell.KeyLeft, tcell.KeyRight}, "router:81X"},
		"home":         {[]tcell.Key{tcell.KeyHome}, "Xrouter:81"},
		"home, end":    {[]tcell.Key{tcell.KeyHome, tcell.KeyEnd}, "router:81X"},
		"ctrl-a":       {[]tcell.Key{tcell.KeyCtrlA}, "Xrouter:81"},
		"ctrl-w":       {[]tcell.Key{tcell.KeyCtrlW}, "X"},
		"ctrl-w, undo": {[]tcell.Key{tcell.KeyCtrlW, tcell.KeyCtrlUnderscore}, "router:81X"},
		"backspace":    {[]tcell.Key{tcell.KeyBackspace2}, "router:8X"},
		"delete":       {[]tcell.Key{tcell.KeyHome, tcell.KeyDelete}, "Xouter:81"},
		"no newline":   {[]tcell.Key{tcell.KeyPgUp, tcell.KeyCtrlN, tcell.KeyF1}, "router:81X"},
	} {
		a, s := newTestApp(t, 80, 24, state.State{Connect: state.Connect{Router: lineedit.NewInput("router:81"), Field: state.FieldServer}})
		for _, key := range c.keys {
			a.handleTerminalEvent(tcell.NewEventKey(key, 0, tcell.ModNone))
		}
		a.typed("X")
		if got := a.st.Connect.Router.String(); got != c.want || a.st.Page != state.PageConnect || a.st.Overlay != state.OverlayNone {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
		s.Fini()
	}
}

// TestCancelledLoginResultIsIgnored covers an error and a session; the page shows another address by then.
func TestCancelledLoginResultIsIgnored(t *testing.T) {
	for name, answers := range map[string]bool{"an error": false, "a session": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a, _ := newOfflineApp(t, "go", "")
				f, router := chattest.ServeInBubble(t, "go"), "silent:1"
				if a.opts.Dial = f.Dial; answers {
					router = f.Addr()
				}
				a.st = state.State{Connect: state.Connect{Router: lineedit.NewInput(router), Name: lineedit.NewInput("ada")}}
				a.typed("\n")
				late := <-a.effects.Results
				a.typed("x")
				late()
				if a.chat.Session() != nil || a.st.Page != state.PageConnect || a.st.Connect.Error != "" || a.st.Connect.Busy {
					t.Errorf("%+v", a.st.Connect)
				}
			})
		})
	}
}

// TestConnectPageInASmallWindow expects the error or else the key hint, and the end of the input with the cursor.
func TestConnectPageInASmallWindow(t *testing.T) {
	for name, c := range map[string]struct {
		connect state.Connect
		want    string
	}{
		"an error":    {state.Connect{Error: "could not reach localhost:8080: connection refused"}, "could not reach\nlocalhost:8080:\n"},
		"nothing yet": {state.Connect{}, "Enter connects ·\nEsc quits\n"},
	} {
		c.connect.Router, c.connect.Name, c.connect.Field = lineedit.NewInput("localhost:8080"), lineedit.NewInput("a-name-that-is-rather-long"), state.FieldName
		a, s := newTestApp(t, 20, 4, state.State{Connect: c.connect})
		a.draw()
		s.Show()
		want := "name   -rather-long\nserver calhost:8080\n" + c.want
		if got := dump(s); got != want {
			t.Errorf("%s: got\n%s\nwant\n%s", name, got, want)
		}
		if x, y, visible := s.GetCursor(); x != 19 || y != 0 || !visible {
			t.Errorf("%s: the cursor is at %d, %d", name, x, y)
		}
		s.Fini()
	}
}

func TestTypingReplacesRejectedOrPrefilledField(t *testing.T) {
	fails := func(a *app) { // runs a login to its failure
		a.typed("\n")
		for a.st.Connect.Busy {
			(<-a.effects.Results)()
		}
	}
	for name, c := range map[string]struct {
		before func(*app)
		typed  string
		want   string // server and name
	}{
		"the name is taken": {func(a *app) { fails(a) }, "bob", "host:1 bob"},
		"it is corrected":   {func(a *app) { fails(a); press(a, tcell.KeyEnd) }, "2", "host:1 ada2"},
		"from its start":    {func(a *app) { fails(a); press(a, tcell.KeyHome) }, "m", "host:1 mada"},
		"it is deleted":     {func(a *app) { fails(a); press(a, tcell.KeyBackspace) }, "", "host:1 "},
		"it is pasted": {func(a *app) {
			fails(a)
			a.handleTerminalEvent(tcell.NewEventPaste(true))
			a.typed("bob")
			a.handleTerminalEvent(tcell.NewEventPaste(false))
		}, "", "host:1 bob"},
		"no name at all": {func(a *app) { a.st.Connect.GoTo(state.FieldName); a.typed("a d\n") }, "bob", "host:1 bob"},
		"the code is wrong": {func(a *app) {
			fails(a)
			a.typed("k7m2-9qxe-hz3x")
			fails(a)
		}, "efgh", "host:1 efgh"},
		"nobody answers": {func(a *app) {
			a.opts.Dial = func(context.Context, string) (net.Conn, error) { return nil, errors.New("no answer") }
			a.st.Connect.GoTo(state.FieldServer)
			fails(a)
		}, "other:2", "other:2 ada"},
		"no address":                {func(a *app) { a.st.Connect.GoTo(state.FieldServer); a.typed("a:b:c\n") }, "other:2", "other:2 ada"},
		"the name of the last time": {func(a *app) { a.st.Connect.GoTo(state.FieldServer); press(a, tcell.KeyDown) }, "bob", "host:1 bob"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := chattest.ServeInBubble(t, "go")
				f.GiveNames("A", map[string]string{"ada": "another user's key"})
				a, _ := newOfflineApp(t, "go", "host:1")
				a.opts.Dial = func(ctx context.Context, _ string) (net.Conn, error) { return f.Dial(ctx, f.Addr()) }
				a.st.Page, a.st.Connect = state.PageConnect, state.Connect{Router: lineedit.NewInput("host:1"), Name: lineedit.NewInput("ada"), Field: state.FieldName}
				c.before(a)
				a.typed(c.typed)
				page := a.st.Connect
				if got := page.Router.String() + " " + page.Name.String(); got != c.want {
					t.Errorf("the page has %q, want %q", got, c.want)
				}
			})
		})
	}
}

func TestOnlyEnterAnswersTheKnownClusterQuestion(t *testing.T) {
	a, s := newTestApp(t, 80, 24, state.State{Connect: state.Connect{Name: lineedit.NewInput("ada"), Known: "old:1"}})
	defer s.Fini()
	for _, keys := range []string{"any day now", "\n", "\n", "no"} {
		a.typed(keys)
		if a.st.Connect.Known == "" {
			t.Fatalf("%q has answered the question", keys)
		}
	}
	a.typed("\n")
	if c := a.st.Connect; c.Known != "" || c.Busy || c.Name.String() != "ada" {
		t.Errorf("after the answer, the page is %+v, want no question, no login and the name ada", c)
	}
}
