package tui

import (
	"strings"
	"testing"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/canvas"
)

// TestEscActsAsAltPrefix applies only if Esc had nothing to close.
func TestEscActsAsAltPrefix(t *testing.T) {
	for name, c := range map[string]struct {
		before func(*app)
		wait   time.Duration
		keys   string // after Esc
		draft  string
		opens  int // overlay
	}{
		"the palette":               {nil, time.Second, "k", "", state.OverlayPalette},
		"with a capital, as phones": {nil, 0, "K", "", state.OverlayPalette},
		"a key without Alt":         {nil, 0, "o", "o", state.OverlayNone},
		"one key alone":             {nil, 0, "tk", "tk", state.OverlayNone},
		"a new line":                {func(a *app) { a.typed("one") }, 0, "\ntwo", "one\ntwo", state.OverlayNone},
		"a command":                 {nil, 0, "/msg bob a secret", "/msg bob a secret", state.OverlayNone},
		"too late":                  {nil, 2 * time.Second, "k", "k", state.OverlayNone},
		"Esc once more":             {nil, 0, "\x1bk", "k", state.OverlayNone},
		"it ends a choice":          {func(a *app) { a.chat.Selection().Select(1) }, 0, "k", "k", state.OverlayNone},
		"it ends the search":        {func(a *app) { a.st.Search = "joins" }, 0, "k", "k", state.OverlayNone},
		"it removes a notice":       {func(a *app) { a.Say("no") }, 0, "k", "k", state.OverlayNone},
		"it closes the palette":     {func(a *app) { a.openPalette() }, 0, "k", "k", state.OverlayNone},
	} {
		a, s := newTestApp(t, 44, 22, chatState())
		now := noon
		a.opts.Now = func() time.Time { return now }
		if c.before != nil {
			c.before(a)
		}
		press(a, tcell.KeyEscape)
		a.draw()
		if shown := strings.Contains(dump(s), "Alt-K rooms · Alt-A next"); shown != (c.before == nil || c.draft == "one\ntwo") {
			t.Errorf("%s: the lowest line tells of Alt: %t\n%s", name, shown, dump(s))
		}
		now = now.Add(c.wait)
		if a.typed(c.keys); a.st.Current().Draft.String() != c.draft || a.st.Overlay != c.opens {
			t.Errorf("%s: the line is %q, the overlay %d", name, a.st.Current().Draft.String(), a.st.Overlay)
		}
		s.Fini()
	}
}

// TestTextAfterEscStaysInItsRoom covers a first letter that would open another room with Alt. A user who means Alt
// looks at that room before typing.
func TestTextAfterEscStaysInItsRoom(t *testing.T) {
	for wait, want := range map[time.Duration]string{typingWindow / 2: "general: are you there?", typingWindow: "go: re you there?"} {
		a, s := newTestApp(t, 44, 22, chatState())
		defer s.Fini()
		now := noon
		a.opts.Now = func() time.Time { return now }
		press(a, tcell.KeyEscape)
		a.typed("a")
		now = now.Add(wait)
		a.typed("re you there?")
		if got := a.st.Active + ": " + a.st.Current().Draft.String(); got != want {
			t.Errorf("after %v: %q, want %q", wait, got, want)
		}
		a.st = a.st.Edit(func(in lineedit.Input) lineedit.Input { return in.Set("") })
		press(a, tcell.KeyEscape)
		if a.typed("/ban eve"); wait < typingWindow && a.st.Current().Draft.String() != "/ban eve" {
			t.Errorf("a command becomes %q", a.st.Current().Draft.String())
		}
	}
}

func TestStatusLineCanBeTapped(t *testing.T) {
	for tapped, c := range map[string]struct {
		width   int
		prepare func(*app)
		done    func(*app) bool
	}{
		"Alt-K rooms": {44, nil, func(a *app) bool { return a.st.Overlay == state.OverlayPalette }},
		"? help":      {44, nil, func(a *app) bool { return a.st.Overlay == state.OverlayHelp }},
		"1 unread":    {80, nil, func(a *app) bool { return a.st.Active == "go" }},
		"Alt-A next":  {80, nil, func(a *app) bool { return a.st.Active == "go" }},
		"new line":    {80, func(a *app) { press(a, tcell.KeyEscape) }, func(a *app) bool { return a.st.Current().Draft.String() == "\n" }},
		"cancels":     {80, func(a *app) { a.chat.Selection().Select(1) }, func(a *app) bool { return a.st.Chosen == 0 && !a.altPrefixPending() }},
	} {
		a, s := newTestApp(t, c.width, 22, chatState())
		if c.prepare != nil {
			c.prepare(a)
		}
		a.draw()
		rows := strings.Split(dump(s), "\n")
		before, _, there := strings.Cut(rows[21], tapped)
		if a.clicked(canvas.TextWidth(before)+1, 21, tcell.Button1); !there || !c.done(a) {
			t.Errorf("%s: nothing happens in %q", tapped, rows[21])
		}
		s.Fini()
	}
}
