package textformat

import (
	"regexp"
	"strings"
)

var (
	heading = regexp.MustCompile(`^(#{1,6}) +(\S.*)`)
	// prose matches the start of a sentence or of Markdown, and rarely a command or a line of a configuration file.
	prose = regexp.MustCompile(`^(?:(?:\p{Lu}[\p{Ll}']*|I'\w+)[,:]? \pL\S* \S|\p{Lu}\p{Ll}+[.!?]\s|[^\x00-\x7f]|` +
		`(?:#{2,6}|[-*+>]|\d{1,3}[.)]) |\*\*|\||` + "```)")
	startsLower = regexp.MustCompile(`^[a-z]`)
)

// headingMarker returns the size of the marker if the line text[from:to] is a heading, and otherwise 0. A comment in
// a script starts in the same way, so the lines around it decide.
func headingMarker(text string, from, to int) int {
	if text[from] != '#' {
		return 0
	}
	m := heading.FindStringSubmatchIndex(strings.TrimRight(text[from:to], blanks))
	if m == nil {
		return 0
	}
	level, title := m[3], text[from+m[4]:from+m[5]]
	next := strings.TrimLeft(text[to:], "\n")
	precedesProse := prose.MatchString(next[:min(len(next), 200)] + "\n")
	startsParagraph := from == 0 || strings.HasSuffix(text[:from], "\n\n")
	isBanner := strings.HasSuffix(title, " #") || strings.HasSuffix(title, "##")
	isHeading := precedesProse || !startsLower.MatchString(title)
	if level == 1 {
		isHeading = precedesProse && startsParagraph && !startsLower.MatchString(title)
	}
	if !isHeading || isBanner {
		return 0
	}
	return m[4]
}

// maxColumns limits the work of laying out a table.
const maxColumns = 20

// delimiterRow matches the line below the header of a table with at least two columns.
var delimiterRow = regexp.MustCompile(`^ *\|?(?: *:?-+:? *\|)+ *:?-+:? *\|? *$`)

// table is the table that the previous line belongs to. The zero value means that there is none.
type table struct {
	columns    int
	rows       int  // including the header and the delimiter row
	hasBorders bool // the rows start with a pipe
}

// parseRow returns the offsets of the cells if l starts or continues a table, and hides everything between them except
// one pipe. rest is the text after l. It must run after parseCode.
func (t *table) parseRow(l line, rest string, isCodeBlock bool) (cells [][2]int, isRow bool) {
	if !strings.Contains(l.text, "|") || l.looks[0]&Quote != 0 || isCodeBlock {
		*t = table{}
		return nil, false
	}
	if t.rows == 1 {
		t.rows++
		mark(l.drop)
		return nil, true
	}
	hasBorder := strings.HasPrefix(strings.TrimLeft(l.text, " "), "|")
	cells = l.splitCells(t.columns)
	if continues := t.rows > 0 && hasBorder == t.hasBorders && (hasBorder || len(cells) > 1); !continues {
		*t, cells = table{}, l.splitCells(0)
		below, _, _ := strings.Cut(rest, "\n")
		columns := strings.Count(strings.Trim(below, blanks+"|"), "|") + 1
		if columns != len(cells) || columns > maxColumns || !delimiterRow.MatchString(below) {
			return nil, false
		}
		t.columns, t.hasBorders = columns, hasBorder
		paint(l.looks, Bold)
	}
	t.rows++
	paint(l.looks, Table)
	l.hideBorders(cells)
	return cells, true
}

// isPipe reports whether the byte at an offset can separate cells.
func (l line) isPipe(at int) bool {
	return l.text[at] == '|' && l.looks[at]&Code == 0 && !strings.HasSuffix(l.text[:at], `\`)
}

// splitCells returns the offsets of a row's cells without their padding. If limit is not 0, the cell with that number
// has the rest of the row.
func (l line) splitCells(limit int) (cells [][2]int) {
	from, end := len(l.text)-len(strings.TrimLeft(l.text, blanks)), len(strings.TrimRight(l.text, blanks))
	if l.isPipe(from) {
		from++
	}
	if end > from && l.isPipe(end-1) {
		end--
	}
	for at := from; at <= end; at++ {
		if at == end || l.isPipe(at) && len(cells)+1 != limit {
			start := at - len(strings.TrimLeft(l.text[from:at], blanks))
			cells = append(cells, [2]int{start, start + len(strings.TrimRight(l.text[start:at], blanks))})
			from = at + 1
		}
	}
	return cells
}

// hideBorders hides the padding, the outer pipes and the backslashes of escaped pipes, and marks the inner pipes.
func (l line) hideBorders(cells [][2]int) {
	done := 0
	for i, cell := range cells {
		mark(l.drop[done:cell[0]])
		if i > 0 {
			pipe := done + strings.IndexByte(l.text[done:], '|')
			l.drop[pipe], l.looks[pipe] = false, Table|Border
		}
		for at := cell[0]; at < cell[1]; at++ {
			l.drop[at] = l.drop[at] || strings.HasPrefix(l.text[at:], `\|`) && l.looks[at]&Code == 0
		}
		done = cell[1]
	}
	mark(l.drop[done:len(strings.TrimSuffix(l.text, "\n"))])
}
