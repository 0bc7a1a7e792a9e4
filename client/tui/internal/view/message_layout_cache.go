package view

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/canvas"
)

// partsTimeout is how long a multipart message may be incomplete before the screen shows that parts are missing.
const partsTimeout = 5 * time.Second

// layout holds everything except the text that determines a message's rows.
type layout struct {
	width, foldedRows int
	style             tcell.Style
	search            string // text to highlight
	expanded          bool
	incomplete        bool   // the message's last parts have not arrived
	number            uint64 // sequence number shown before the text; 0: none
}

// cachedLayout holds the rows of a long message. Layout is slow, and each key press needs the rows several times.
type cachedLayout struct {
	layout
	seq     uint64   // the message's first record
	text    string   // displayed text of that record
	parts   []string // texts of all parts
	rows    [][]canvas.Cell
	isDrawn bool // used since the last PruneLayoutCache
}

// layOut returns the rows of a message. For a multipart message, text is that of the first part.
func (f *Frame) layOut(r *state.Room, l state.Line, text string, how layout) [][]canvas.Cell {
	how.incomplete = f.State.Now.Sub(l.At()) >= partsTimeout && r.IsIncomplete(l)
	var parts []string
	for _, part := range r.Parts(l) {
		parts = append(parts, part.Content)
	}
	if len(parts) < 2 && !how.incomplete {
		return f.layOutText(l, text, how)
	}
	if !state.IsConversation(r.Name) && slices.ContainsFunc(r.ForYou, func(m state.Line) bool { return m.Seq == l.Seq }) {
		how.style = f.Theme.Mention // the mention may be in any part
	}
	for i := range f.Cache.longRows {
		if known := &f.Cache.longRows[i]; known.layout == how && known.seq == l.Seq && known.text == text && slices.Equal(known.parts, parts) {
			known.isDrawn = true
			return known.rows
		}
	}
	_, whole, _ := f.LineText(r.Whole(l))
	rows := f.layOutText(l, whole, how)
	f.Cache.longRows = append(f.Cache.longRows, cachedLayout{how, l.Seq, text, parts, rows, true})
	return rows
}

// PruneLayoutCache drops the cached layouts that were not used since the previous call.
func (f *Frame) PruneLayoutCache() {
	f.Cache.longRows = slices.DeleteFunc(f.Cache.longRows, func(one cachedLayout) bool { return !one.isDrawn })
	for i := range f.Cache.longRows {
		f.Cache.longRows[i].isDrawn = false
	}
}

// layOutText returns the rows of a text. For a failed message, the last line of text is the reason.
func (f *Frame) layOutText(l state.Line, text string, how layout) (rows [][]canvas.Cell) {
	left, reason := "", ""
	if !how.expanded && !f.matchesSearch(text) {
		said := text
		if l.Reason != "" {
			at := strings.LastIndexByte(text, '\n')
			said, reason = text[:at], text[at+1:]
		}
		if said, left = fold(said, how.width, how.foldedRows); left != "" {
			text = said
		}
		if left != "" && l.Fields.Change() != "" {
			left += " (edited)"
		}
	}
	cells := f.Theme.Styled(text, how.style, l.Seq, how.search)
	if how.number != 0 {
		cells = slices.Concat(canvas.PlainCells(fmt.Sprintf("%d ", how.number), f.Theme.Dim), cells)
	}
	rows = canvas.WrapCells(cells, how.width)
	if left != "" {
		rows = append(rows, canvas.PlainCells(left, f.Theme.Dim))
	}
	if how.incomplete {
		rows = append(rows, canvas.PlainCells("… the rest has not come", f.Theme.Dim))
	}
	if left != "" && reason != "" {
		rows = append(rows, canvas.WrapCells(canvas.PlainCells(reason, how.style), how.width)...)
	}
	return rows
}
