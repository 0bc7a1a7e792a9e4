package tui

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"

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

// TestTextAfterEscIsNoShortcut covers first letters that would open another room, or mark rooms as read, with Alt.
func TestTextAfterEscIsNoShortcut(t *testing.T) {
	for _, c := range []struct {
		first  string
		wait   time.Duration
		rest   string
		want   string
		isRead bool
	}{
		{"a", typingWindow / 2, "re you there?", "general: are you there?", false},
		{"a", typingWindow, "re you there?", "go: re you there?", false},
		{"/", 0, "ban eve", "general: /ban eve", false},
		{"h", time.Second, "ello", "general: hello", false},
		{"h", altPrefixTimeout, "ello", "general: ello", true},
	} {
		synctest.Test(t, func(t *testing.T) {
			a, s := newTestApp(t, 44, 22, chatState())
			defer s.Fini()
			press(a, tcell.KeyEscape)
			a.typed(c.first)
			<-time.After(c.wait)
			a.settle()
			a.typed(c.rest)
			if got := a.st.Active + ": " + a.st.Draft().String(); got != c.want {
				t.Errorf("after %v: %q, want %q", c.wait, got, c.want)
			}
			if isRead := len(a.st.News()) == 0; isRead != c.isRead && a.st.Active == "general" {
				t.Errorf("%s after %v: all rooms are read: %v", c.first, c.wait, isRead)
			}
		})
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
