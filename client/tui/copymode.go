package tui

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/rivo/uniseg"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file implements copy mode (state.OverlayBare), in which only messages fill the screen. The terminal's own
// selection then copies the text as written, without a name column or added line breaks.

// copyRow is one screen row in copy mode.
type copyRow struct {
	text      string
	head      bool // the row shows the time and author of the following text
	continues bool // the line continues in the next row
}

// copyRows lays out the i-th line in w columns. It returns no rows for lines other than messages.
func (a *app) copyRows(r *state.Room, i, w int) (rows []copyRow) {
	l, shown := a.shownLine(r, i)
	if l.Kind != comms.KindMessage || !shown {
		return nil
	}
	if above := a.lineAbove(r, i); above == nil || above.Kind != comms.KindMessage || above.User != l.User || !a.sameDay(above.At(), l.At()) {
		rows = append(rows, copyRow{text: a.clock(l.At()) + " " + oneLine(l.User), head: true})
	}
	for line := range strings.SplitSeq(Clean(r.Whole(l).Text()), "\n") {
		from, at, used := 0, 0, 0
		for cluster, columns := range clusters(line) {
			if used+columns > w && used > 0 { // the terminal would wrap here too
				rows = append(rows, copyRow{text: line[from:at], continues: true})
				from, used = at, 0
			}
			at, used = at+len(cluster), used+columns
		}
		rows = append(rows, copyRow{text: line[from:]})
	}
	return rows
}

func (a *app) drawCopyMode(w, h int) {
	a.drawn.height, a.drawn.copyRows = h, make([]copyRow, h)
	r := a.fillScreen(a.st.Current())
	a.drawn.room, a.drawn.records = r.Name, a.drawn.records[:0]
	y, hidden := h-1, r.Under
	for i := len(r.Lines) - 1 - r.Scroll; i >= 0 && y >= 0; i-- {
		rows := a.copyRows(r, i, w)
		for j := len(rows) - 1 - max(0, min(hidden, len(rows)-1)); j >= 0 && y >= 0; j-- {
			style := a.theme.plain
			if rows[j].head {
				style = a.theme.dim
			}
			a.put(0, y, w, style, rows[j].text)
			a.drawn.copyRows[y] = rows[j]
			if y--; j == 0 {
				a.drawn.records = append(a.drawn.records, r.Lines[i].Seq)
			}
		}
		hidden = 0
	}
	a.st = a.st.Shown(a.drawn.records)
}

// rewriteWrappedRows writes each line again in one piece, so that the terminal wraps it and treats it as one line: a
// long link can then be selected whole. It skips lines with multi-rune grapheme clusters, which a terminal may draw
// wider than measured.
func (a *app) rewriteWrappedRows(w int) {
	var b strings.Builder
	for y := 0; y < len(a.drawn.copyRows); y++ {
		from, text, last := y, a.drawn.copyRows[y].text, a.drawn.copyRows[y].text
		for ; a.drawn.copyRows[y].continues && y+1 < len(a.drawn.copyRows); y++ {
			last = a.drawn.copyRows[y+1].text
			text += last
		}
		if a.drawn.copyRows[from].head || uniseg.GraphemeClusterCount(text) != utf8.RuneCountInString(text) {
			continue
		}
		fmt.Fprintf(&b, "\x1b[%d;1H%s", from+1, text)
		if textWidth(last) < w {
			b.WriteString("\x1b[K") // erase the rest of the row, so that no padding is copied
		}
	}
	// Save the cursor and colours, and enable automatic wrapping for this write.
	a.writeTTY("\x1b7\x1b[m\x1b[?7h" + b.String() + "\x1b[?7l\x1b8")
}
