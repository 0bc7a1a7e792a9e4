package canvas

import (
	"hash/fnv"
	"slices"
	"strconv"
	"strings"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/markup"
	"positivity-exchange/comms"
)

// Cell is one grapheme cluster as it is drawn.
type Cell struct {
	Text  string
	Width int          // width in screen columns
	Style *tcell.Style // colours and hyperlink; shared by many cells
	code  bool         // part of a fenced code block
}

// codeBar precedes each row of a fenced code block.
const codeBar = "▌ "

// blank reports whether the cell is a space, at which a row may break.
func (c Cell) blank() bool { return c.Text == " " }

// Styled converts sanitized text to cells, with links, *bold*, code and search highlighting. id makes the message's
// link IDs unique, because a terminal treats adjacent rows with one link ID as a single wrapped link.
func (t Theme) Styled(text string, base tcell.Style, id uint64, search string) []Cell {
	if search == "" && !strings.ContainsAny(text, "*`") && !strings.Contains(text, "://") { // Fast path for text without markup, links or search matches.
		return PlainCells(text, base)
	}
	marked := markup.Parse(text)
	looks := [...]tcell.Style{markup.Plain: base, markup.Bold: base.Bold(true), markup.Code: t.code, markup.Link: base}
	styles := make([]tcell.Style, len(text)+1) // the style of each byte of the text
	for i, look := range marked.Looks {
		styles[i] = looks[look]
	}
	for i, m := range marked.Links {
		url := text[m[0]:m[1]]
		h := fnv.New64a()
		h.Write([]byte(url + strconv.FormatUint(id, 10) + strconv.Itoa(i)))
		paint(styles[m[0]:m[1]], base.Underline(true).Url(url).UrlId(strconv.FormatUint(h.Sum64(), 36)))
	}
	if search != "" {
		highlight(text, search, styles)
	}
	cells := make([]Cell, 0, len(text))
	at := 0
	for cluster, columns := range Clusters(text) {
		if !marked.Drop[at] {
			cells = append(cells, Cell{cluster, columns, &styles[at], marked.Block[at]})
		}
		at += len(cluster)
	}
	return cells
}

// PlainCells converts sanitized text to cells of one style.
func PlainCells(text string, style tcell.Style) []Cell {
	cells := make([]Cell, 0, len(text))
	for cluster, columns := range Clusters(text) {
		cells = append(cells, Cell{Text: cluster, Width: columns, Style: &style})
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

// WrapCells wraps cells into rows of at most width columns, between words where possible. Spaces may overhang the end
// of a row, and are dropped before an overlong word, so that they never produce an empty row. Code rows start with
// codeBar and keep their spaces.
func WrapCells(cells []Cell, width int) (rows [][]Cell) {
	for first := true; first || len(cells) > 0; first = false {
		end := slices.IndexFunc(cells, func(c Cell) bool { return c.code != cells[0].code })
		if end < 0 {
			end = len(cells)
		}
		part := cells[:end]
		if cells = cells[end:]; len(cells) > 0 && part[end-1].Text == "\n" {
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
func codeRows(cells []Cell, width int) (rows [][]Cell) {
	var bar []Cell
	for _, r := range codeBar {
		bar = append(bar, Cell{Text: string(r), Width: 1, Style: cells[0].Style, code: true})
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

// wrapWords wraps text outside code blocks.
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

// Shorten cuts text to width columns, with an ellipsis if it was longer.
func Shorten(text string, width int) string {
	if TextWidth(text) <= width {
		return text
	}
	end, used := 0, 0
	for cluster, columns := range Clusters(text) {
		if used += columns; used >= width {
			break
		}
		end += len(cluster)
	}
	return text[:end] + "…"
}
