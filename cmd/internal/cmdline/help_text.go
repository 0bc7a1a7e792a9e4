package cmdline

import "strings"

// HelpWidth is the maximum width of a line of help.
const HelpWidth = 80

// maxTermWidth is the width of the longest term that shares a line with its description.
const maxTermWidth = 24

// Text formats the page for a terminal.
func (p HelpPage) Text() string {
	var out strings.Builder
	wrap(&out, "", 2, p.Name+" - "+p.Summary)
	for _, part := range []Section{{Heading: "Examples", Literal: p.Examples}, {Heading: "Usage", Literal: p.Usages}} {
		if len(part.Literal) > 0 {
			out.WriteString("\n" + part.Heading + ":\n")
		}
		for _, line := range part.Literal {
			wrap(&out, "  ", 6, line)
		}
	}
	for i, s := range p.Sections {
		if introduced := i > 0 && s.Heading == "" && s.Text == "" && strings.HasSuffix(p.Sections[i-1].Text, ":"); !introduced {
			out.WriteString("\n")
		}
		if s.Heading != "" {
			out.WriteString(s.Heading + ":\n")
		}
		if s.Text != "" {
			wrap(&out, "", 0, s.Text)
		}
		for _, line := range s.Literal {
			wrap(&out, "  ", 6, line)
		}
		column := p.termWidth(s) + 4
		for _, row := range s.Rows {
			term := "  " + row.Term
			if width(term)+2 > column {
				wrap(&out, "  ", 4, row.Term)
				term = ""
			}
			wrap(&out, term+strings.Repeat(" ", column-width(term)), column, row.Text)
		}
	}
	return out.String()
}

// termWidth returns the width of a table's first column. Tables with headings align with those of the same kind, flags
// or commands.
func (p HelpPage) termWidth(table Section) int {
	isFlags := func(s Section) bool { return len(s.Rows) > 0 && strings.HasPrefix(s.Rows[0].Term, "--") }
	rows := table.Rows[:len(table.Rows):len(table.Rows)]
	for _, s := range p.Sections {
		if table.Heading != "" && s.Heading != "" && isFlags(s) == isFlags(table) {
			rows = append(rows, s.Rows...)
		}
	}
	widest := 0
	for _, row := range rows {
		if width(row.Term) <= maxTermWidth {
			widest = max(widest, width(row.Term))
		}
	}
	return widest
}

// wrap writes prefix and text in lines of at most HelpWidth columns, and indents all lines after the first. It splits
// a word only if the word does not fit on a line, as a long default path may not.
func wrap(out *strings.Builder, prefix string, indent int, text string) {
	line, space := prefix, ""
	for word := range strings.FieldsSeq(text) {
		if space != "" && width(line+space+word) > HelpWidth {
			out.WriteString(line + "\n")
			line, space = strings.Repeat(" ", indent), ""
		}
		line, space = line+space+word, " "
		for runes := []rune(line); len(runes) > HelpWidth; runes = []rune(line) {
			out.WriteString(string(runes[:HelpWidth]) + "\n")
			line = strings.Repeat(" ", indent) + string(runes[HelpWidth:])
		}
	}
	out.WriteString(line + "\n")
}

// width returns an upper bound of the columns that text needs: no character is wider than its UTF-8 encoding is long.
func width(text string) int { return len(text) }
