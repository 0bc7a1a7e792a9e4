package markup

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// emphasis maps each delimiter to its style. __ is missing on purpose: it is more often a name, such as __init__.
var emphasis = map[string]Look{"*": Bold, "**": Bold, "***": Bold | Italic, "_": Italic, "~~": Strike}

const (
	delimiters = "*_~"
	mayPrecede = delimiters + `(["'“‘„«—`         // characters that may precede an opening delimiter, apart from spaces
	mayFollow  = delimiters + `)]"'”’“»—.,;:!?…-` // characters that may follow a closing delimiter
)

// line is one line outside code blocks, with its parts of Text.Looks and Text.Drop.
type line struct {
	text  string
	looks []Look
	drop  []bool
}

// runEnd returns the end of the run of equal bytes that starts at an offset.
func (l line) runEnd(at int) int {
	return len(l.text) - len(strings.TrimLeft(l.text[at:], l.text[at:at+1]))
}

// around returns the characters before and after text[from:to]. The ends of the line count as spaces.
func (l line) around(from, to int) (before, after rune) {
	before, after = ' ', ' '
	if from > 0 {
		before, _ = utf8.DecodeLastRuneInString(l.text[:from])
	}
	if to < len(l.text) {
		after, _ = utf8.DecodeRuneInString(l.text[to:])
	}
	return before, after
}

// enclose applies a style to text[from:to], and hides a delimiter of the given size at each end.
func (l line) enclose(from, to, size int, look Look) {
	paint(l.looks[from:to], look)
	mark(l.drop[from : from+size])
	mark(l.drop[to-size : to])
}

// parseCode finds code between equal runs of one or two backticks.
func (l line) parseCode() {
	start, size := -1, 0
	for at := 0; at < len(l.text); at++ {
		if l.text[at] != '`' {
			continue
		}
		end := l.runEnd(at)
		before, after := l.around(at, end)
		switch {
		case start >= 0 && end-at == size && !isSpacedWord(after):
			l.enclose(start, end, size, Code)
			start = -1
		case (start < 0 || end-at == size) && end-at <= 2 && !isSpacedWord(before):
			start, size = at, end-at
		}
		at = end - 1
	}
}

// parseEmphasis finds bold, italic and struck text. Delimiters count only around whole words, so that snake_case,
// 2*3*4 and paths stay as typed. They do not count in code and URLs.
func (l line) parseEmphasis() {
	open := map[string]int{} // the offset of each delimiter that is not closed yet
	for at := 0; at < len(l.text); at++ {
		if strings.IndexByte(delimiters, l.text[at]) < 0 || l.looks[at]&(Code|Link) != 0 {
			continue
		}
		end := l.runEnd(at)
		run := l.text[at:end]
		start, isOpen := open[run]
		switch {
		case emphasis[run] == Plain:
		case isOpen && l.closes(at, end):
			l.enclose(start, end, len(run), emphasis[run])
			delete(open, run)
		case l.opens(at, end):
			open[run] = at
		case run == "*": // a multiplication or a wildcard
			delete(open, run)
		}
		at = end - 1
	}
}

// opens reports whether the delimiter text[from:to] can start emphasis.
func (l line) opens(from, to int) bool {
	before, after := l.around(from, to)
	if unicode.IsSpace(after) || l.text[from] == '_' && strings.ContainsRune(",.;)]", after) { // as in _, err := f()
		return false
	}
	return unicode.IsSpace(before) || strings.ContainsRune(mayPrecede, before) || to-from > 1 && isUnspaced(before)
}

// closes reports whether the delimiter text[from:to] can end emphasis.
func (l line) closes(from, to int) bool {
	before, after := l.around(from, to)
	if unicode.IsSpace(before) || before == '/' && to-from > 1 { // as in **/testdata/**
		return false
	}
	if l.text[from] == '_' && after == '.' {
		if _, next := l.around(from, to+1); isWord(next) { // as in _config_.yml
			return false
		}
	}
	return unicode.IsSpace(after) || strings.ContainsRune(mayFollow, after) || to-from > 1 && isUnspaced(after)
}

// isUnspaced reports whether r is a Chinese, Japanese or Korean character, which may touch a delimiter.
func isUnspaced(r rune) bool {
	return unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul) || strings.ContainsRune("ー、。，：！？（）「」", r)
}

func isSpacedWord(r rune) bool { return isWord(r) && !isUnspaced(r) }

// parseLinks finds the URLs, and returns their offsets. It must run after parseCode, and before parseEmphasis.
func (l line) parseLinks() [][]int {
	links := findLinks(l.text)
	for _, m := range links {
		for end := m[0]; end < m[1]; end++ {
			if l.drop[end] { // the end of the code that contains the URL
				m[1] = end
			}
		}
		// In **https://example.org**, the last characters close the emphasis.
		url := l.text[m[0]:m[1]]
		if bare := strings.TrimRight(url, delimiters); bare != url && l.looks[m[0]]&Code == 0 && l.endsEmphasis(m[0], bare, url[len(url)-1]) {
			m[1] = m[0] + len(strings.TrimRight(bare, ".,;:!?"))
		}
		paint(l.looks[m[0]:m[1]], Link)
	}
	return links
}

// endsEmphasis reports whether a delimiter that follows the URL at an offset closes one before the URL.
func (l line) endsEmphasis(at int, url string, delimiter byte) bool {
	i := strings.LastIndexByte(l.text[:at], delimiter)
	if i < 0 || delimiter == '*' && strings.Contains(url, "*") {
		return false
	}
	return l.opens(len(strings.TrimRight(l.text[:i], string(delimiter))), i+1)
}

// parseQuote reports whether the line is a quotation, and hides its marker. A marker without text only continues a
// quotation.
func (l line) parseQuote(continued bool) bool {
	marker := "> "
	if strings.TrimRight(l.text, " \n") == ">" {
		if marker = ">"; !continued {
			return false
		}
	}
	if !strings.HasPrefix(l.text, marker) {
		return false
	}
	paint(l.looks, Quote)
	mark(l.drop[:len(marker)])
	return true
}
