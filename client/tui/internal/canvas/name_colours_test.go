package canvas

import (
	"testing"

	"github.com/gdamore/tcell/v2"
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
		names := NewTheme("auto", 256, background).Names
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
				if colourDistance(name, other) < minDifference {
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
			look := NewTheme(name, colours, tcell.ColorDefault)
			styles := []tcell.Style{look.Plain, look.Dim, look.Bold, look.code, look.Warn, look.Bad, look.Selected, look.Mention, look.Guest}
			shown := map[tcell.Color]bool{}
			for _, person := range look.Names {
				styles = append(styles, look.Plain.Foreground(person))
				shown[tcell.FindColor(person, palette)] = true
			}
			if len(shown) < len(look.Names) {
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
