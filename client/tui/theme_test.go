package tui

import (
	"fmt"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
)

// TestNamesCanBeRead on the terminal's background, and on both black and white if it is not
// known; and nobody's looks like another's.
func TestNamesCanBeRead(t *testing.T) {
	for background, c := range map[tcell.Color]struct {
		on       []tcell.Color
		contrast float64
		atLeast  int
	}{
		tcell.ColorDefault:             {[]tcell.Color{tcell.ColorBlack, tcell.ColorWhite}, 3, 8},
		tcell.ColorBlack:               {[]tcell.Color{tcell.ColorBlack}, 4.5, 15},
		tcell.ColorWhite:               {[]tcell.Color{tcell.ColorWhite}, 4.5, 10},
		tcell.NewRGBColor(0, 43, 54):   {[]tcell.Color{tcell.NewRGBColor(0, 43, 54)}, 4.5, 12}, // Solarized
		tcell.NewRGBColor(40, 44, 52):  {[]tcell.Color{tcell.NewRGBColor(40, 44, 52)}, 4.5, 12},
		tcell.NewRGBColor(253, 246, 2): {[]tcell.Color{tcell.NewRGBColor(253, 246, 2)}, 4.5, 8},
	} {
		names := newTheme("auto", 256, background).names
		if len(names) < c.atLeast {
			t.Errorf("%v: only %d colours", background, len(names))
		}
		for i, name := range names {
			for _, on := range c.on {
				if got := contrast(name, on); got < c.contrast {
					t.Errorf("%v: %v has a contrast of %.1f", background, name, got)
				}
			}
			for _, other := range names[:i] {
				if difference(name, other) < minDifference {
					t.Errorf("%v: %v looks like %v", background, name, other)
				}
			}
		}
	}
}

// TestNothingHasTheColourOfTheBackground, as xterm shows the colours that a terminal has.
func TestNothingHasTheColourOfTheBackground(t *testing.T) {
	xterm := []int32{0x000000, 0xcd0000, 0x00cd00, 0xcdcd00, 0x0000ee, 0xcd00cd, 0x00cdcd, 0xe5e5e5, 0x7f7f7f, 0xff0000, 0x00ff00, 0xffff00, 0x5c5cff, 0xff00ff, 0x00ffff, 0xffffff}
	for name, background := range map[string]tcell.Color{"light": tcell.ColorWhite, "dark": tcell.ColorBlack} {
		for _, colours := range []int{8, 16, 88, 256} {
			var palette []tcell.Color
			for i := range colours {
				palette = append(palette, tcell.PaletteColor(i))
			}
			look := newTheme(name, colours, tcell.ColorDefault)
			styles := []tcell.Style{look.plain, look.dim, look.bold, look.code, look.warn, look.bad, look.selected, look.mention, look.guest}
			shown := map[tcell.Color]bool{}
			for _, person := range look.names {
				styles = append(styles, look.plain.Foreground(person))
				shown[tcell.FindColor(person, palette)] = true
			}
			if len(shown) < len(look.names) {
				t.Errorf("%s, %d colours: two people look alike", name, colours)
			}
			for i, style := range styles {
				fg, _, _ := style.Decompose()
				if fg == tcell.ColorDefault {
					continue
				}
				if fg = tcell.FindColor(fg, palette); fg < tcell.PaletteColor(16) {
					fg = tcell.NewHexColor(xterm[fg-tcell.PaletteColor(0)])
				}
				if got := contrast(fg, background); got < 1.8 {
					t.Errorf("%s, %d colours: style %d has a contrast of %.1f", name, colours, i, got)
				}
			}
		}
	}
}

// TestPeopleHaveTheirOwnColours while there are free ones; those of people who have left count
// as free once there is no other, and nobody's changes meanwhile.
func TestPeopleHaveTheirOwnColours(t *testing.T) {
	a, s := showing(t, 80, 24, chat())
	defer s.Fini()
	a.theme = newTheme("dark", 256, tcell.ColorDefault)
	n := len(a.theme.names)
	looks := map[tcell.Style]string{}
	join := func(from, to int) {
		for i := from; i < to; i++ {
			name := fmt.Sprint("user-", i)
			a.st = a.st.Apply(client.Presence{Room: "general", Joined: []string{name}})
			style := a.nameStyle(name)
			if other := looks[style]; other != "" {
				t.Errorf("%s looks like %s", name, other)
			}
			looks[style] = name
		}
	}
	join(0, n)
	first := a.nameStyle("user-0")
	a.st = a.st.Apply(client.Presence{Room: "general", Left: []string{"user-1"}})
	delete(looks, a.nameStyle("user-1"))
	join(n, n+1)
	if a.nameStyle("user-0") != first {
		t.Error("a colour has changed")
	}
	a.nameStyle("one too many")
}

func TestThemes(t *testing.T) {
	coloured := func(look theme) bool {
		fg, _, _ := look.warn.Decompose()
		return fg != tcell.ColorDefault && len(look.names) > 0
	}
	for name, want := range map[string]bool{"auto": true, "rich": true, "dark": true, "light": true, "mono": false} {
		if coloured(newTheme(name, 256, tcell.ColorDefault)) != want || coloured(newTheme(name, 0, tcell.ColorDefault)) {
			t.Errorf("%s has colours: %v", name, !want)
		}
	}
	if newTheme("auto", 16, tcell.ColorWhite).warn == newTheme("auto", 16, tcell.ColorBlack).warn {
		t.Error("yellow on white cannot be read")
	}
	// no-color.org: the configuration file counts more than the variable.
	a, s := showing(t, 80, 24, state.State{})
	defer s.Fini()
	a.opts.NoColor = "1"
	for name, want := range map[string]bool{"": false, "auto": false, "rich": true, "light": true, "mono": false} {
		a.opts.Config.Theme = name
		if coloured(a.themeFor(tcell.ColorDefault)) != want {
			t.Errorf("with NO_COLOR, %q has colours: %v", name, !want)
		}
	}
}
