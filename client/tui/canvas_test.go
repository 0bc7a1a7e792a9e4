package tui

import (
	"slices"
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/tui/internal/canvas"
)

// counting counts the output to a screen.
type counting struct {
	tcell.SimulationScreen
	shows, cells int
}

func (c *counting) Show() { c.shows++; c.SimulationScreen.Show() }

func (c *counting) Put(x, y int, text string, style tcell.Style) (rest string, width int) {
	c.cells++
	return c.SimulationScreen.Put(x, y, text, style)
}

func TestIdleClientWritesNothing(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState())
	defer s.Fini()
	counts := &counting{SimulationScreen: s}
	a.screen = counts
	a.draw()
	if counts.shows != 1 || counts.cells == 0 {
		t.Fatalf("the first picture: %d times, %d cells", counts.shows, counts.cells)
	}
	*counts = counting{SimulationScreen: s}
	for range 5 {
		a.draw()
	}
	if counts.shows != 0 || counts.cells != 0 {
		t.Errorf("nothing changed: sent %d times, %d cells", counts.shows, counts.cells)
	}
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, 'x', tcell.ModNone))
	a.draw()
	if counts.shows != 1 || counts.cells != 1 {
		t.Errorf("a key: sent %d times, %d cells", counts.shows, counts.cells)
	}
	*counts = counting{SimulationScreen: s}
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyLeft, 0, tcell.ModNone))
	a.draw()
	if x, y, _ := s.GetCursor(); counts.shows != 1 || counts.cells != 0 || x != 7 || y != 22 {
		t.Errorf("the cursor alone: sent %d times, %d cells, it is at %d,%d", counts.shows, counts.cells, x, y)
	}
}

func TestLinuxConsoleGetsSubstituteSymbols(t *testing.T) {
	st := states()
	for name, want := range map[string]string{"help": "o + !", "answers": "→ bob", "format": "│ func"} {
		a, s := newTestApp(t, 200, 60, st[name])
		defer s.Fini()
		a.canvas.Substitutes = consoleSubstitutes()
		a.draw()
		if shown := dump(s); strings.ContainsAny(shown, "✓↳▌") || !strings.Contains(shown, want) {
			t.Errorf("%s:\n%s", name, shown)
		}
	}
}

func TestCutTextEndsInAnEllipsis(t *testing.T) {
	for text, want := range map[string]string{
		"/pr/1":   "/pr/1",
		"/pr/1  ": "/pr/1",
		"/pr/12":  "/pr/…",
		"日本語":     "日本…",
	} {
		a, s := newTestApp(t, 20, 2, chatState())
		defer s.Fini()
		cells := canvas.PlainCells(text, a.theme.Plain)
		a.canvas.Begin(20, 2)
		a.canvas.Put(0, 0, 5, a.theme.Plain, text)
		a.canvas.PutCells(0, 1, 5, cells)
		a.canvas.End(s)
		if got := strings.Fields(dump(s)); !slices.Equal(got, []string{want, want}) {
			t.Errorf("%q is drawn as %q, want %q", text, got, want)
		}
		if !slices.EqualFunc(cells, canvas.PlainCells(text, a.theme.Plain), func(a, b canvas.Cell) bool { return a.Text == b.Text }) {
			t.Errorf("%q: drawing has changed the cells", text)
		}
	}
}
