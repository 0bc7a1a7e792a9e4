package canvas

import (
	"hash/fnv"
	"slices"
	"strconv"
	"strings"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/highlight"
	"positivity-exchange/comms/textformat"
	"positivity-exchange/comms/wordsearch"
)

// Styled converts sanitized text to cells, with its formatting, links and search highlighting. id makes the message's
// link IDs unique, because a terminal treats adjacent rows with one link ID as a single wrapped link.
func (t Theme) Styled(text string, base tcell.Style, id uint64, search string) []Cell {
	if search == "" && !textformat.MayHaveMarkup(text) {
		return PlainCells(text, base)
	}
	return t.cells(text, highlight.Parse(text), base, id, search)
}

// Literal is like Styled for text that has no formatting.
func (t Theme) Literal(text string, base tcell.Style, id uint64, search string) []Cell {
	return t.cells(text, textformat.ParseLiteral(text), base, id, search)
}

// Phrase is like Styled for a part of a line; see textformat.ParsePhrase.
func (t Theme) Phrase(text string, base tcell.Style, id uint64, search string) []Cell {
	return t.cells(text, textformat.ParsePhrase(text), base, id, search)
}

func (t Theme) cells(text string, marked textformat.Text, base tcell.Style, id uint64, search string) []Cell {
	styles := make([]tcell.Style, len(text)+1) // the style of each byte of the text
	for i, look := range marked.Looks {
		styles[i] = t.styleOf(look, base)
	}
	// A link with a label shows its whole URL too, because not every terminal supports hyperlinks.
	text = marked.Displayed(text)
	for i, link := range marked.Links {
		h := fnv.New64a()
		h.Write([]byte(link.URL + strconv.FormatUint(id, 10) + strconv.Itoa(i)))
		linkID := strconv.FormatUint(h.Sum64(), 36)
		linked := map[textformat.Look]tcell.Style{} // Style.Url copies the URL, so it must not run for each byte.
		for at := link.Label; at < link.To; at++ {
			look := marked.Looks[at]
			if look&textformat.Link == 0 {
				continue
			}
			if _, isKnown := linked[look]; !isKnown {
				linked[look] = styles[at].Underline(true).Url(link.URL).UrlId(linkID)
			}
			styles[at] = linked[look]
		}
	}
	if search != "" {
		markMatches(text, search, styles)
	}
	cells := make([]Cell, 0, len(text))
	at, bar := 0, new(t.code)
	for cluster, columns := range Clusters(text) {
		if marked.Looks[at]&textformat.Quote != 0 && (at == 0 || text[at-1] == '\n') {
			cells = append(cells, PlainCells(quoteBar, t.Dim)...)
		}
		if !marked.Drop[at] {
			cell := Cell{Text: cluster, Width: columns, Style: &styles[at], look: marked.Looks[at]}
			if marked.Block[at] {
				cell.bar = bar
			}
			if cell.look&textformat.Bullet != 0 && marked.ShowsDot(cluster) {
				cell.Text = "•"
			}
			cells = append(cells, cell)
		}
		at += len(cluster)
	}
	return cells
}

// quoteBar replaces the "> " of a quotation.
const quoteBar = "│ "

// styleOf returns the style of formatted text whose unformatted style is base.
func (t Theme) styleOf(look textformat.Look, base tcell.Style) tcell.Style {
	if look&textformat.Code != 0 {
		base = t.code
	}
	if look&textformat.Syntax != 0 && t.syntax != nil {
		base = t.syntax[look&textformat.Syntax]
	}
	if look&textformat.Border != 0 {
		return t.Dim
	}
	if look&textformat.Bold != 0 {
		base = base.Bold(true)
	}
	if look&textformat.Italic != 0 {
		base = base.Italic(true)
	}
	if look&textformat.Strike != 0 {
		base = base.StrikeThrough(true)
	}
	if look&textformat.Quote != 0 { // The rows into which a quotation wraps have no bar.
		base = base.Dim(true)
	}
	return base
}

// PlainCells converts sanitized text to cells of one style.
func PlainCells(text string, style tcell.Style) []Cell {
	cells := make([]Cell, 0, len(text))
	for cluster, columns := range Clusters(text) {
		cells = append(cells, Cell{Text: cluster, Width: columns, Style: &style})
	}
	return cells
}

// AppendNote appends unformatted text, such as "(edited)", to a message. After a code block or a table, the note starts a
// new row.
func AppendNote(cells []Cell, note string, style tcell.Style) []Cell {
	if n := len(cells); n > 0 && (cells[n-1].inCode() || cells[n-1].inTable()) && note != "" {
		note = strings.TrimLeft(note, " ")
	}
	return append(cells, PlainCells(note, style)...)
}

// JoinLines replaces the line breaks in cells with spaces.
func JoinLines(cells []Cell) []Cell {
	for i := range cells {
		if cells[i].Text == "\n" {
			cells[i].Text, cells[i].Width = " ", 1
		}
	}
	return cells
}

// markMatches applies reverse video to the parts of text that match a search query.
func markMatches(text, search string, styles []tcell.Style) {
	for _, hit := range wordsearch.Hits(search, text) {
		for i := hit.From; i < hit.To; i++ {
			styles[i] = styles[i].Reverse(true)
		}
	}
}

// ShortenCells cuts cells to at most width columns, and marks the cut with an ellipsis. A link that is cut keeps its
// whole URL.
func ShortenCells(cells []Cell, width int) []Cell {
	used := CellsWidth(cells)
	if used <= width {
		return cells
	}
	for len(cells) > 0 && used >= width {
		last := cells[len(cells)-1]
		cells, used = cells[:len(cells)-1], used-last.Width
		if used < width {
			return append(cells, Cell{Text: "…", Width: 1, Style: last.Style})
		}
	}
	return nil
}

// eachReference calls found with the range of cells of each #room and @name in a row.
func eachReference(row []Cell, found func(first, end int, r textformat.Reference)) {
	var text strings.Builder
	offsets := make([]int, len(row))
	for i, c := range row {
		offsets[i] = text.Len()
		if c.look&(textformat.Code|textformat.Link) != 0 {
			text.WriteByte(' ')
		} else {
			text.WriteString(c.Text)
		}
	}
	textformat.FindReferences(text.String(), func(from, to int, r textformat.Reference) {
		first, _ := slices.BinarySearch(offsets, from)
		end, _ := slices.BinarySearch(offsets, to)
		found(first, end, r)
	})
}

// ReferenceAt returns the #room or @name at a column of a row.
func ReferenceAt(row []Cell, column int) (r textformat.Reference) {
	eachReference(row, func(first, end int, found textformat.Reference) {
		if CellsWidth(row[:first]) <= column && column < CellsWidth(row[:end]) {
			r = found
		}
	})
	return r
}

// MarkMentions makes each @name in a message bold that is among names, and returns message.
func MarkMentions(message []Cell, names []string) []Cell {
	if len(names) == 0 {
		return message
	}
	eachReference(message, func(first, end int, r textformat.Reference) {
		if !slices.Contains(names, r.User) {
			return
		}
		for i := first; i < end; i++ {
			message[i].Style = new(message[i].Style.Bold(true))
		}
	})
	return message
}
