package canvas

import (
	"math"
	"slices"
	"strings"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/comms/textformat"
)

// Cell is one grapheme cluster as it is drawn.
type Cell struct {
	Text  string
	Width int          // width in screen columns
	Style *tcell.Style // colours and hyperlink; shared by many cells
	bar   *tcell.Style // the style of codeBar in a fenced code block, and otherwise nil
	look  textformat.Look
}

// codeBar precedes each row of a fenced code block.
const codeBar = "▌ "

func (c Cell) inCode() bool { return c.bar != nil }

// blank reports whether the cell is a space, at which a row may break.
func (c Cell) blank() bool { return c.Text == " " }

// WrapCells wraps cells into rows of at most width columns, between words where possible. Spaces may overhang the end
// of a row, and are dropped before an overlong word, so that they never produce an empty row. Code rows start with
// codeBar and keep their spaces.
func WrapCells(cells []Cell, width int) (rows [][]Cell) {
	for first := true; first || len(cells) > 0; first = false {
		end := slices.IndexFunc(cells, func(c Cell) bool { return c.inCode() != cells[0].inCode() || c.inTable() != cells[0].inTable() })
		if end < 0 {
			end = len(cells)
		}
		part := cells[:end]
		if cells = cells[end:]; len(cells) > 0 && part[end-1].Text == "\n" {
			part = part[:end-1] // drop the trailing newline; the following cells start a new row anyway
		}
		if len(part) > 0 && part[0].inCode() {
			rows = append(rows, codeRows(part, width)...)
		} else if len(part) > 0 && part[0].inTable() {
			rows = append(rows, tableRows(part, width)...)
		} else {
			rows = append(rows, wrapLines(part, width)...)
		}
	}
	return rows
}

// codeRows wraps a fenced code block.
func codeRows(cells []Cell, width int) (rows [][]Cell) {
	var bar []Cell
	for _, r := range codeBar {
		bar = append(bar, Cell{Text: string(r), Width: 1, Style: cells[0].bar, bar: cells[0].bar})
	}
	row, used := slices.Clone(bar), len(bar)
	for _, c := range cells {
		lineEnd := c.Text == "\n"
		if lineEnd || used+c.Width > width && used > len(bar) {
			rows = append(rows, row)
			row, used = slices.Clone(bar), len(bar)
		}
		if !lineEnd {
			row = append(row, c)
			used += c.Width
		}
	}
	return append(rows, row)
}

// wrapLines wraps text outside code blocks. The further rows of a list item start below its text.
func wrapLines(cells []Cell, width int) (rows [][]Cell) {
	isBullet := func(c Cell) bool { return c.look&textformat.Bullet != 0 }
	if !slices.ContainsFunc(cells, isBullet) {
		return wrapWords(cells, width)
	}
	for _, line := range wrapWords(cells, math.MaxInt) {
		start := 0 // of the item's text
		for i, c := range line {
			if isBullet(c) {
				start = i + 1
			}
		}
		lead, indent := line[:start], CellsWidth(line[:start])
		if start == 0 || indent > width/2 {
			rows = append(rows, wrapWords(line, width)...)
			continue
		}
		for _, row := range wrapWords(line[start:], width-indent) {
			rows = append(rows, slices.Concat(lead, row))
			lead = PlainCells(strings.Repeat(" ", indent), *line[0].Style)
		}
	}
	return rows
}

// wrapWords wraps text without indentation.
func wrapWords(cells []Cell, width int) (rows [][]Cell) {
	begin, word, used := 0, 0, 0 // start of the row, start of its last word, and its width so far
	for i := range cells {
		c := &cells[i]
		switch {
		case c.Text == "\n" || c.Text == "\r\n":
			rows = append(rows, cells[begin:i])
			begin, word, used = i+1, i+1, 0
			continue
		case c.blank():
			word = i + 1
		case used+c.Width > width && i > begin:
			if word > begin {
				if row := cells[begin : word-1]; slices.ContainsFunc(row, func(c Cell) bool { return !c.blank() }) {
					rows = append(rows, row)
				}
				begin, used = word, CellsWidth(cells[word:i])
			}
			if used+c.Width > width && i > begin { // a word longer than the row
				rows = append(rows, cells[begin:i])
				begin, word, used = i, i, 0
			}
		}
		used += c.Width
	}
	return append(rows, cells[begin:])
}

// CellsWidth returns the total width of cells in columns.
func CellsWidth(cells []Cell) (width int) {
	for i := range cells {
		width += cells[i].Width
	}
	return width
}

// Wrap wraps plain text like WrapCells.
func Wrap(text string, width int) []string {
	var lines []string
	for _, row := range wrapWords(PlainCells(text, tcell.StyleDefault), width) {
		var b strings.Builder
		for _, c := range row {
			b.WriteString(c.Text)
		}
		lines = append(lines, b.String())
	}
	return lines
}

// WrapDraft wraps a draft into rows of at most width columns, after spaces where possible, and converts the byte
// offset cursor to a row and column. It keeps all spaces, so that the cursor can be anywhere; a space may overhang a
// full row.
func WrapDraft(text string, width, cursor int) (lines []string, row, column int) {
	var begins []int             // byte offset of each line
	begin, word, used := 0, 0, 0 // offsets of the line and of its last word, and its width so far
	to := 0                      // offset after the current cluster
	flush := func(end, next int) {
		lines, begins = append(lines, text[begin:end]), append(begins, begin)
		begin = next
	}
	for cluster, columns := range Clusters(text) {
		from := to
		to += len(cluster)
		switch blank := cluster == " "; {
		case cluster == "\n" || cluster == "\r\n":
			flush(from, to)
			word, used = to, 0
			continue
		case used+columns <= width || used == 0 || blank && used <= width:
		case word > begin && !blank:
			flush(word, word)
			used = TextWidth(text[word:from])
			if used+columns > width && used > 0 {
				flush(from, from)
				used = 0
			}
		default: // a word longer than the line, or many blanks
			flush(from, from)
			used = 0
		}
		if used += columns; cluster == " " {
			word = to
		}
	}
	flush(len(text), len(text))
	for row = len(lines) - 1; begins[row] > cursor; row-- {
	}
	return lines, row, TextWidth(lines[row][:min(cursor-begins[row], len(lines[row]))])
}
