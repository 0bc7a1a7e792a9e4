package tui

import (
	"hash/fnv"
	"slices"
	"strconv"
	"strings"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/markup"
	"positivity-exchange/comms"
)

// cell is one grapheme cluster as it is drawn.
type cell struct {
	text  string
	width int          // in columns
	style *tcell.Style // colours and hyperlink; shared by many cells
	code  bool         // part of a fenced code block
}

// codeBar precedes each row of a fenced code block.
const codeBar = "▌ "

// blank reports whether the cell is a space, at which a row may break.
func (c cell) blank() bool { return c.text == " " }

// styled converts sanitized text to cells, with links, *bold*, code and search highlighting. id makes the message's
// link IDs unique, because a terminal treats adjacent rows with one link ID as a single wrapped link.
func (t theme) styled(text string, base tcell.Style, id uint64, search string) []cell {
	if search == "" && !strings.ContainsAny(text, "*`") && !strings.Contains(text, "://") { // the common case
		return plainCells(text, base)
	}
	marked := markup.Parse(text)
	looks := [...]tcell.Style{markup.Plain: base, markup.Bold: base.Bold(true), markup.Code: t.code, markup.Link: base}
	styles := make([]tcell.Style, len(text)+1) // by byte of the text
	for i, look := range marked.Looks {
		styles[i] = looks[look]
	}
	for i, m := range marked.Links {
		url := text[m[0]:m[1]]
		h := fnv.New64a()
		h.Write([]byte(url + strconv.FormatUint(id, 10) + strconv.Itoa(i))) //nolint:errcheck // never fails
		paint(styles[m[0]:m[1]], base.Underline(true).Url(url).UrlId(strconv.FormatUint(h.Sum64(), 36)))
	}
	if search != "" {
		highlight(text, search, styles)
	}
	cells := make([]cell, 0, len(text))
	at := 0
	for cluster, columns := range clusters(text) {
		if !marked.Drop[at] {
			cells = append(cells, cell{cluster, columns, &styles[at], marked.Block[at]})
		}
		at += len(cluster)
	}
	return cells
}

// plainCells converts sanitized text to cells of one style.
func plainCells(text string, style tcell.Style) []cell {
	cells := make([]cell, 0, len(text))
	for cluster, columns := range clusters(text) {
		cells = append(cells, cell{text: cluster, width: columns, style: &style})
	}
	return cells
}

// highlight applies reverse video to every occurrence of search in text.
func highlight(text, search string, styles []tcell.Style) {
	finder := comms.NewFinder(search)
	for at := 0; ; {
		from, to := finder.Find(text[at:])
		if from < 0 {
			return
		}
		for i := at + from; i < at+to; i++ {
			styles[i] = styles[i].Reverse(true)
		}
		at += to
	}
}

// paint sets every element of styles to one style.
func paint(styles []tcell.Style, with tcell.Style) {
	for i := range styles {
		styles[i] = with
	}
}

// wrapCells wraps cells into rows of at most width columns, between words where possible. Spaces may overhang the end
// of a row, and are dropped before an overlong word, so that they never produce an empty row. Code rows start with
// codeBar and keep their spaces.
func wrapCells(cells []cell, width int) (rows [][]cell) {
	for first := true; first || len(cells) > 0; first = false {
		end := slices.IndexFunc(cells, func(c cell) bool { return c.code != cells[0].code })
		if end < 0 {
			end = len(cells)
		}
		part := cells[:end]
		if cells = cells[end:]; len(cells) > 0 && part[end-1].text == "\n" {
			part = part[:end-1] // the next part starts a new row anyway
		}
		if len(part) > 0 && part[0].code {
			rows = append(rows, codeRows(part, width)...)
		} else {
			rows = append(rows, wrapWords(part, width)...)
		}
	}
	return rows
}

// codeRows wraps a fenced code block.
func codeRows(cells []cell, width int) (rows [][]cell) {
	var bar []cell
	for _, r := range codeBar {
		bar = append(bar, cell{text: string(r), width: 1, style: cells[0].style, code: true})
	}
	row, used := slices.Clone(bar), len(bar)
	for _, c := range cells {
		lineEnd := c.text == "\n"
		if lineEnd || used+c.width > width && used > len(bar) {
			rows = append(rows, row)
			row, used = slices.Clone(bar), len(bar)
		}
		if !lineEnd {
			row = append(row, c)
			used += c.width
		}
	}
	return append(rows, row)
}

// wrapWords wraps text outside code blocks.
func wrapWords(cells []cell, width int) (rows [][]cell) {
	begin, word, used := 0, 0, 0 // start of the row, start of its last word, and its width so far
	for i := range cells {
		c := &cells[i]
		switch {
		case c.text == "\n" || c.text == "\r\n":
			rows = append(rows, cells[begin:i])
			begin, word, used = i+1, i+1, 0
			continue
		case c.blank():
			word = i + 1
		case used+c.width > width && i > begin:
			if word > begin {
				if row := cells[begin : word-1]; slices.ContainsFunc(row, func(c cell) bool { return !c.blank() }) {
					rows = append(rows, row)
				}
				begin, used = word, cellsWidth(cells[word:i])
			}
			if used+c.width > width && i > begin { // a word longer than the row
				rows = append(rows, cells[begin:i])
				begin, word, used = i, i, 0
			}
		}
		used += c.width
	}
	return append(rows, cells[begin:])
}

// cellsWidth returns the total width of cells in columns.
func cellsWidth(cells []cell) (width int) {
	for i := range cells {
		width += cells[i].width
	}
	return width
}

// wrap wraps plain text like wrapCells.
func wrap(text string, width int) []string {
	var lines []string
	for _, row := range wrapWords(plainCells(text, tcell.StyleDefault), width) {
		var b strings.Builder
		for _, c := range row {
			b.WriteString(c.text)
		}
		lines = append(lines, b.String())
	}
	return lines
}

// wrapDraft wraps a draft into rows of at most width columns, after spaces where possible, and converts the byte
// offset cursor to a row and column. It keeps all spaces, so that the cursor can be anywhere; a space may overhang a
// full row.
func wrapDraft(text string, width, cursor int) (lines []string, row, column int) {
	var begins []int             // byte offset of each line
	begin, word, used := 0, 0, 0 // offsets of the line and of its last word, and its width so far
	to := 0                      // offset after the current cluster
	flush := func(end, next int) {
		lines, begins = append(lines, text[begin:end]), append(begins, begin)
		begin = next
	}
	for cluster, columns := range clusters(text) {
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
			used = textWidth(text[word:from])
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
	return lines, row, textWidth(lines[row][:min(cursor-begins[row], len(lines[row]))])
}

// shorten cuts text to width columns, with an ellipsis if it was longer.
func shorten(text string, width int) string {
	if textWidth(text) <= width {
		return text
	}
	end, used := 0, 0
	for cluster, columns := range clusters(text) {
		if used += columns; used >= width {
			break
		}
		end += len(cluster)
	}
	return text[:end] + "…"
}
