package view

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/rivo/uniseg"

	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/comms"
)

// This file implements copy mode (state.OverlayBare), in which only messages fill the screen. The terminal's own
// selection then copies the text as written, without a name column or added line breaks.

// CopyRow is one screen row in copy mode.
type CopyRow struct {
	text      string
	head      bool // the row is a heading with the time and author of the message below
	continues bool // the line continues in the next row
}

// CopyRows lays out the i-th line in w columns. It returns no rows for lines other than messages.
func (f *Frame) CopyRows(r *state.Room, i, w int) (rows []CopyRow) {
	l, shown := f.State.Displayed(r, i)
	if l.Kind != comms.KindMessage || !shown {
		return nil
	}
	if above := f.lineAbove(r, i); above == nil || above.Kind != comms.KindMessage || f.State.Author(*above) != f.State.Author(l) || !f.SameDay(above.At(), l.At()) {
		rows = append(rows, CopyRow{text: f.Clock(l.At()) + " " + textio.OneLine(f.State.MarkedAuthor(l)), head: true})
	}
	for line := range strings.SplitSeq(textWithFiles(r, l), "\n") {
		from, at, used := 0, 0, 0
		for cluster, columns := range canvas.Clusters(line) {
			if used+columns > w && used > 0 { // the terminal would wrap here too
				rows = append(rows, CopyRow{text: line[from:at], continues: true})
				from, used = at, 0
			}
			at, used = at+len(cluster), used+columns
		}
		rows = append(rows, CopyRow{text: line[from:]})
	}
	return rows
}

// DrawCopyMode draws a room in copy mode. It returns the screen's rows, and the records that begin and end there.
func (f *Frame) DrawCopyMode(r *state.Room, w, h int) (screen []CopyRow, begun, ended []uint64) {
	screen = make([]CopyRow, h)
	y, hidden := h-1, r.Under
	for i := len(r.Lines) - 1 - r.Scroll; i >= 0 && y >= 0; i-- {
		rows := f.CopyRows(r, i, w)
		for j := len(rows) - 1 - max(0, min(hidden, len(rows)-1)); j >= 0 && y >= 0; j-- {
			style := f.Theme.Plain
			if rows[j].head {
				style = f.Theme.Dim
			}
			f.Canvas.Put(0, y, w, style, rows[j].text)
			screen[y] = rows[j]
			y--
			if j == 0 || rows[j-1].head {
				begun = append(begun, r.Lines[i].Seq)
			}
			if j == len(rows)-1 {
				ended = append(ended, r.Lines[i].Seq)
			}
		}
		hidden = 0
	}
	return screen, begun, ended
}

// SoftWrapSequence returns terminal output that writes each line again in one piece, so that the terminal
// wraps it and treats it as one line: a long link can then be selected whole. It skips lines
// with multi-rune grapheme clusters, which a terminal may draw wider than measured.
func SoftWrapSequence(rows []CopyRow, w int) string {
	var b strings.Builder
	for y := 0; y < len(rows); y++ {
		from, text, last := y, rows[y].text, rows[y].text
		for ; rows[y].continues && y+1 < len(rows); y++ {
			last = rows[y+1].text
			text += last
		}
		if rows[from].head || uniseg.GraphemeClusterCount(text) != utf8.RuneCountInString(text) {
			continue
		}
		fmt.Fprintf(&b, "\x1b[%d;1H%s", from+1, text)
		if canvas.TextWidth(last) < w {
			b.WriteString("\x1b[K") // erase the rest of the row, so that no padding is copied
		}
	}
	// Save the cursor and colours, and enable automatic wrapping for this write.
	return "\x1b7\x1b[m\x1b[?7h" + b.String() + "\x1b[?7l\x1b8"
}
