package tui

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/state"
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
	rows    [][]cell
	isDrawn bool // used since the last pruneLayoutCache
}

// layOut returns the rows of a message. For a multipart message, text is that of the first part.
func (a *app) layOut(r *state.Room, l state.Line, text string, how layout) [][]cell {
	how.incomplete = a.st.Now.Sub(l.At()) >= partsTimeout && r.IsIncomplete(l)
	var parts []string
	for _, part := range r.Parts(l) {
		parts = append(parts, part.Content)
	}
	if len(parts) < 2 && !how.incomplete {
		return a.layOutText(l, text, how)
	}
	if !state.IsConversation(r.Name) && slices.ContainsFunc(r.ForYou, func(m state.Line) bool { return m.Seq == l.Seq }) {
		how.style = a.theme.mention // the mention may be in any part
	}
	for i := range a.longRows {
		if known := &a.longRows[i]; known.layout == how && known.seq == l.Seq && known.text == text && slices.Equal(known.parts, parts) {
			known.isDrawn = true
			return known.rows
		}
	}
	_, whole, _ := a.lineText(r.Whole(l))
	rows := a.layOutText(l, whole, how)
	a.longRows = append(a.longRows, cachedLayout{how, l.Seq, text, parts, rows, true})
	return rows
}

// pruneLayoutCache drops the cached layouts that were not used since the previous call.
func (a *app) pruneLayoutCache() {
	a.longRows = slices.DeleteFunc(a.longRows, func(one cachedLayout) bool { return !one.isDrawn })
	for i := range a.longRows {
		a.longRows[i].isDrawn = false
	}
}

// layOutText returns the rows of a text. For a failed message, the last line of text is the reason.
func (a *app) layOutText(l state.Line, text string, how layout) (rows [][]cell) {
	left, reason := "", ""
	if !how.expanded && !a.matchesSearch(text) {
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
	cells := a.theme.styled(text, how.style, l.Seq, how.search)
	if how.number != 0 {
		cells = slices.Concat(plainCells(fmt.Sprintf("%d ", how.number), a.theme.dim), cells)
	}
	rows = wrapCells(cells, how.width)
	if left != "" {
		rows = append(rows, plainCells(left, a.theme.dim))
	}
	if how.incomplete {
		rows = append(rows, plainCells("… the rest has not come", a.theme.dim))
	}
	if left != "" && reason != "" {
		rows = append(rows, wrapCells(plainCells(reason, how.style), how.width)...)
	}
	return rows
}
