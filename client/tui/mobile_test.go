package tui

import (
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/canvas"
)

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
		"new line":    {80, func(a *app) { a.receiveKeys("\x0f") }, func(a *app) bool { return a.st.Current().Draft.String() == "\n" }},
		"cancels":     {80, func(a *app) { a.chat.Selection().Select(1) }, func(a *app) bool { return a.st.Chosen == 0 }},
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
