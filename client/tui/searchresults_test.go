package tui

import (
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"
)

// reversedRows returns the rows of the screen that are reversed from the first character to the last.
func reversedRows(s tcell.SimulationScreen) (rows []string) {
	cells, w, h := s.GetContents()
	for y, row := range strings.Split(dump(s), "\n")[:h] {
		first := len(row) - len(strings.TrimLeft(row, " │"))
		if _, _, attrs := cells[y*w+min(first, w-1)].Style.Decompose(); row != "" && attrs&tcell.AttrReverse != 0 {
			rows = append(rows, strings.Join(strings.Fields(row), " "))
		}
	}
	return rows
}

// TestSelectedMatchIsHighlighted distinguishes it from neighbouring matches, in the list and in the conversation
// after Enter.
func TestSelectedMatchIsHighlighted(t *testing.T) {
	a, s := newTestApp(t, 80, 24, room(1, 60))
	defer s.Fini()
	a.st.HideRooms = true
	a.draw()
	a.typed("/search message\n")
	press(a, tcell.KeyDown)
	press(a, tcell.KeyDown)
	a.draw()
	if got := reversedRows(s); len(got) != 1 || got[0] != "bob message 58 14:21" {
		t.Errorf("in the list %q is reversed", got)
	}
	press(a, tcell.KeyEnter)
	if got := dump(s); a.st.Chosen != 58 || !strings.Contains(got, "Enter replies") {
		t.Errorf("chosen is #%d on\n%s", a.st.Chosen, got)
	}
	if press(a, tcell.KeyEscape); a.st.Chosen != 0 || a.st.Search != "" {
		t.Errorf("after Esc, #%d is chosen, and the search is for %q", a.st.Chosen, a.st.Search)
	}
}
