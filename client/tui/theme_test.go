package tui

import (
	"fmt"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/canvas"
)

// TestUsersGetDistinctColours checks that colours of users who have left are reused only when no other is free, and
// that no user's colour changes.
func TestUsersGetDistinctColours(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState())
	defer s.Fini()
	a.theme = canvas.NewTheme("dark", 256, tcell.ColorDefault)
	n := len(a.theme.Names)
	looks := map[tcell.Style]string{}
	join := func(from, to int) {
		for i := from; i < to; i++ {
			name := fmt.Sprint("user-", i)
			a.st = a.st.Apply(client.Presence{Room: "general", Joined: []string{name}})
			style := a.view().NameStyle(name)
			if other := looks[style]; other != "" {
				t.Errorf("%s looks like %s", name, other)
			}
			looks[style] = name
		}
	}
	join(0, n)
	first := a.view().NameStyle("user-0")
	a.st = a.st.Apply(client.Presence{Room: "general", Left: []string{"user-1"}})
	delete(looks, a.view().NameStyle("user-1"))
	join(n, n+1)
	if a.view().NameStyle("user-0") != first {
		t.Error("a colour has changed")
	}
	a.view().NameStyle("one too many")
}

func TestThemes(t *testing.T) {
	coloured := func(look canvas.Theme) bool {
		fg, _, _ := look.Warn.Decompose()
		return fg != tcell.ColorDefault && len(look.Names) > 0
	}
	for name, want := range map[string]bool{"auto": true, "rich": true, "dark": true, "light": true, "mono": false} {
		if coloured(canvas.NewTheme(name, 256, tcell.ColorDefault)) != want || coloured(canvas.NewTheme(name, 0, tcell.ColorDefault)) {
			t.Errorf("%s has colours: %v", name, !want)
		}
	}
	if canvas.NewTheme("auto", 16, tcell.ColorWhite).Warn == canvas.NewTheme("auto", 16, tcell.ColorBlack).Warn {
		t.Error("yellow on white cannot be read")
	}
	// no-color.org: the configuration file overrides the variable.
	a, s := newTestApp(t, 80, 24, state.State{})
	defer s.Fini()
	a.opts.NoColor = "1"
	for name, want := range map[string]bool{"": false, "auto": false, "rich": true, "light": true, "mono": false} {
		a.configure(profile.Config{Theme: name})
		if coloured(a.themeFor(tcell.ColorDefault)) != want {
			t.Errorf("with NO_COLOR, %q has colours: %v", name, !want)
		}
	}
}

func TestGuestsHaveNoColourInTheUserList(t *testing.T) {
	st := state.State{Page: state.PageChat, User: "ada", Login: state.Login{HasNames: true}}.Open("go")
	st = st.Apply(client.Joined{Room: "go", Users: []string{"bob", "gus"}, Count: 2, Own: []string{"bob"}})
	a, s := newTestApp(t, 140, 24, st)
	defer s.Fini()
	a.draw()
	cells, w, _ := s.GetContents()
	x := w - a.drawn.columns.Side + 2
	if bob, gus := cells[w+x], cells[2*w+x]; bob.Style != a.view().NameStyle("bob") || gus.Style != a.theme.Guest || gus.Runes[0] != 'g' {
		t.Errorf("bob is %+v, and the guest is %+v", bob, gus)
	}
}
