package top

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/gdamore/tcell/v2"
	"github.com/rivo/uniseg"

	"positivity-exchange/client/markup"
	"positivity-exchange/comms"
)

// span is text in one style. The text must be understandable without the style, since plain-text output has none.
type span struct {
	text  string
	style tcell.Style
}

// line is the content of one screen row.
type line []span

// plain returns an unstyled span. Much of the text comes from servers, so control characters and newlines are
// removed.
func plain(text string) span { return span{text: strings.ReplaceAll(markup.Clean(text), "\n", " ")} }

func dim(text string) span  { return span{plain(text).text, tcell.StyleDefault.Dim(true)} }
func bold(text string) span { return span{plain(text).text, tcell.StyleDefault.Bold(true)} }
func errorSpan(text string) span {
	return span{plain(text).text, tcell.StyleDefault.Foreground(tcell.ColorMaroon).Bold(true)}
}

// badIf returns text in the error style if isBad is true, and unstyled otherwise.
func badIf(isBad bool, text string) span {
	if isBad {
		return errorSpan(text)
	}
	return plain(text)
}

func blanks(n int) span { return span{text: strings.Repeat(" ", max(0, n))} }

func (s span) width() int {
	if utf8.RuneCountInString(s.text) == len(s.text) { // Fast path for ASCII; uniseg is slow.
		return len(s.text)
	}
	return uniseg.StringWidth(s.text)
}

func (l line) width() (width int) {
	for _, s := range l {
		width += s.width()
	}
	return width
}

func (l line) String() string {
	var text strings.Builder
	for _, s := range l {
		text.WriteString(s.text)
	}
	return strings.TrimRight(text.String(), " ")
}

// cut truncates the line to width, with an ellipsis if it does not fit.
func (l line) cut(width int) (part line) {
	if l.width() <= width {
		return l
	}
	for _, s := range l {
		if s.width() < width {
			part, width = append(part, s), width-s.width()
			continue
		}
		text := ""
		for clusters := uniseg.NewGraphemes(s.text); clusters.Next() && clusters.Width() < width; width -= clusters.Width() {
			text += clusters.Str()
		}
		return append(part, span{text + "…", s.style})
	}
	return part
}

// wrapped word-wraps a span to width. Continuation rows are indented.
func wrapped(s span, width int) (rows []row) {
	next := span{style: s.style}
	for _, word := range strings.Fields(s.text) {
		if next.text != "" && next.width()+1+uniseg.StringWidth(word) > width {
			rows, next.text = append(rows, row{line: line{next}}), " "
		}
		if next.text != "" {
			next.text += " "
		}
		next.text += word
	}
	return append(rows, row{line: line{next}})
}

// row is a line of a section.
type row struct {
	line  line
	id    string      // stable across reports, so that the selection survives reordering; empty: not selectable
	opens comms.Focus // the page that Enter opens; zero: none
}

// section is a part of a page.
type section struct {
	heading  line // title row; nil if the section has none
	rows     []row
	priority bool // the section gets rows before the others
}

// column describes a table column.
type column struct {
	title     string
	right     bool // right-aligned, for numbers
	dropOrder int  // on narrow screens the highest values are dropped first; 0: never dropped
}

// tableRow is a row of a table. If it has fewer cells than there are columns, the last cell spans the rest.
type tableRow struct {
	row
	cells []span
}

// withoutColumn removes a column from a table, except from rows whose last cell spans several columns.
func withoutColumn(title string, columns []column, rows []tableRow) ([]column, []tableRow) {
	at := slices.IndexFunc(columns, func(c column) bool { return c.title == title })
	for i, r := range rows {
		if len(r.cells) == len(columns) {
			rows[i].cells = slices.Delete(r.cells, at, at+1)
		}
	}
	return slices.Delete(columns, at, at+1), rows
}

// minNoteWidth is the width reserved for the last column, whose text may have any length.
const minNoteWidth = 16

// table arranges rows in columns that fit width.
func table(columns []column, all []tableRow, width int) section {
	last := len(columns) - 1
	titles := make([]span, len(columns))
	widths := make([]int, len(columns))
	for i, c := range columns {
		titles[i] = bold(c.title)
		widths[i] = titles[i].width()
		for _, r := range all {
			if i < len(r.cells)-1 || len(r.cells) == len(columns) {
				widths[i] = max(widths[i], min(r.cells[i].width(), max(width/4, 22)))
			}
		}
	}
	widths[last] = min(widths[last], minNoteWidth)
	total := len(columns) - 1
	for _, w := range widths {
		total += w
	}
	for spare := slices.MaxFunc(columns, func(a, b column) int { return a.dropOrder - b.dropOrder }).dropOrder; spare > 0 && total > width; spare-- {
		for i, c := range columns {
			if c.dropOrder == spare {
				total, widths[i] = total-widths[i]-1, 0
			}
		}
	}
	gap := 1
	if total+2*len(columns) <= width {
		gap = 2
	}
	arrange := func(cells []span) (l line) {
		for i, cell := range cells {
			switch {
			case i == len(cells)-1 && (i < last || !columns[i].right && widths[i] > 0):
				l = append(l, cell)
			case widths[i] == 0:
			case columns[i].right:
				l = append(l, blanks(widths[i]-cell.width()), cell, blanks(gap))
			default:
				fits := line{cell}.cut(widths[i])
				l = append(append(l, fits...), blanks(widths[i]-fits.width()+gap))
			}
		}
		return l
	}
	s, before := section{heading: arrange(titles)}, map[string]int{}
	for _, r := range all {
		if before[r.id]++; before[r.id] > 1 { // IDs can repeat: private rooms share one name, and two shards can briefly have the same name.
			r.id += fmt.Sprint(" ", before[r.id])
		}
		r.line = arrange(r.cells)
		s.rows = append(s.rows, r.row)
	}
	return s
}
