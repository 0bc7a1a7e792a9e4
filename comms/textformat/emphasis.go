package textformat

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Users paste commands, JSON and source code without marking them as code, and a hidden asterisk changes their
// meaning. The rules in this file are therefore stricter than CommonMark's flanking rules: in doubt, a marker is text.

// emphasis maps each delimiter to its style. __ is missing on purpose: it is more often a name, such as __init__.
var emphasis = map[string]Look{"*": Bold, "**": Bold, "***": Bold | Italic, "_": Italic, "~": Strike, "~~": Strike}

const (
	delimiters = "*_~"
	mayPrecede = `(["'“‘„«—`         // characters that may precede an opening delimiter, apart from spaces
	mayFollow  = `)]"'”’“»—.,;:!?…-` // characters that may follow a closing delimiter

	// The ASCII punctuation with which the text between two delimiters of one character may start and end.
	mayStart = `@#$(["'`
	mayEnd   = `.,:!?)]"'%+#`

	// maxSkipped limits the escaped markers within emphasis, because each one makes the parser read the text again.
	maxSkipped = 8
	// maxNested is the length of the longest sequence of delimiters that can be useful, such as ~~_**.
	maxNested = 5
)

// codeSigns matches an assignment, a pipeline, a command's option or a character class.
var codeSigns = regexp.MustCompile(` [-+:=!]?= | && | \|\|? | --?[a-z]|\[[!^]?\w-\w`)

// singleQuote matches a quotation mark, but no apostrophe within a word.
var singleQuote = regexp.MustCompile(`'\B|\B'`)

// marker is a run of one delimiter character, with any backslashes before its characters.
type marker struct {
	from, to int
	skipped  int // the escaped markers that would have closed this one
	markerKind
}

type markerKind struct {
	run     string // the marker without backslashes
	escaped bool
}

// markerAt returns the marker that starts at an offset, if there is one.
func (l line) markerAt(at int) (m marker, ok bool) {
	m = marker{from: at, to: at}
	var sign byte
	for {
		next := m.to
		if strings.HasPrefix(l.text[next:], `\`) {
			next++
		}
		if next == len(l.text) || strings.IndexByte(delimiters, l.text[next]) < 0 || l.looks[next]&(Code|Link) != 0 {
			break
		}
		if sign != 0 && l.text[next] != sign {
			break
		}
		sign, m.to = l.text[next], next+1
	}
	m.run = strings.ReplaceAll(l.text[m.from:m.to], `\`, "")
	m.escaped = len(m.run) < m.to-m.from
	return m, m.to > m.from
}

// parseEmphasis finds bold, italic and struck text. Delimiters do not count in code, in URLs, and in what looks like
// source code.
func (l line) parseEmphasis() {
	if !strings.ContainsAny(l.text, delimiters) || l.isStatement() {
		return
	}
	sourceEnds := l.findSource()
	open := map[markerKind]marker{} // the markers that are not closed yet
	for at := 0; at < len(l.text); at++ {
		if end, isSource := sourceEnds[at]; isSource {
			at = end
			continue
		}
		m, ok := l.markerAt(at)
		if !ok {
			continue
		}
		at = m.to - 1
		switch {
		case emphasis[m.run] == Plain:
		case l.closes(m) && l.closeEmphasis(open, m):
		case l.opens(m):
			delete(open, markerKind{m.run, true}) // Without its backslash, that marker would be replaced too.
			open[m.markerKind] = m
		case m.markerKind == markerKind{run: "*"}: // a multiplication or a wildcard
			delete(open, m.markerKind)
		}
	}
}

// closeEmphasis pairs a marker with an open one, and reports whether that was possible. If either is escaped, it hides
// their backslashes and formats nothing.
func (l line) closeEmphasis(open map[markerKind]marker, closer marker) (closed bool) {
	for _, escaped := range []bool{true, false} {
		opener, isOpen := open[markerKind{closer.run, escaped}]
		if !isOpen || closed && closer.escaped {
			continue
		}
		if !l.enclosesProse(opener, closer) {
			delete(open, opener.markerKind)
			continue
		}
		closed = true
		if opener.escaped || closer.escaped {
			l.hideBackslashes(opener)
			l.hideBackslashes(closer)
			opener.skipped++
			open[opener.markerKind] = opener // An unescaped opener stays open, as in *a\* b*.
			if opener.escaped || opener.skipped > maxSkipped {
				delete(open, opener.markerKind)
			}
			continue
		}
		l.enclose(opener.from, closer.to, len(closer.run), emphasis[closer.run])
		for kind, m := range open {
			if m.from >= opener.from { // Styles nest, and never overlap.
				delete(open, kind)
			}
		}
	}
	return closed
}

func (l line) hideBackslashes(m marker) {
	for at := m.from; at < m.to; at++ {
		l.drop[at] = l.text[at] == '\\'
	}
}

// skipBack returns the start of the delimiters that precede an offset, which may belong to enclosing styles.
func (l line) skipBack(at int) int {
	from := max(0, at-maxNested)
	return from + len(strings.TrimRight(l.text[from:at], delimiters))
}

// skipForward returns the end of the delimiters that follow an offset.
func (l line) skipForward(at int) int {
	to := min(len(l.text), at+maxNested)
	return to - len(strings.TrimLeft(l.text[at:to], delimiters))
}

// opens reports whether the characters around a marker let it start emphasis.
func (l line) opens(m marker) bool {
	before, after := l.around(l.skipBack(m.from), m.to)
	switch {
	case unicode.IsSpace(after), unicode.IsMark(after), strings.ContainsRune(",;)]}", after):
		return false
	case before == after && isStraightQuote(before): // as in "*"
		return false
	case unicode.IsSpace(before), strings.ContainsRune(mayPrecede, before):
		return true
	}
	return len(m.run) > 1 && isUnspaced(before) && (IsWord(after) || !IsWord(before))
}

// closes reports whether the characters around a marker let it end emphasis.
func (l line) closes(m marker) bool {
	end := l.skipForward(m.to)
	before, after := l.around(m.from, end)
	switch {
	case unicode.IsSpace(before), strings.ContainsRune(`/\([{`, before): // as in **/testdata/** and count(*)
		return false
	case before == after && isStraightQuote(before):
		return false
	case after == '.' && len(m.run) == 1:
		_, next := l.around(m.from, end+1)
		return !IsWord(next) // as in _config_.yml and *test*.go
	case unicode.IsSpace(after), strings.ContainsRune(mayFollow, after):
		return true
	}
	return len(m.run) > 1 && isUnspaced(after) && (IsWord(before) || !IsWord(after))
}

// enclosesProse reports whether the text between two markers is more likely to be emphasized than to be code.
func (l line) enclosesProse(opener, closer marker) bool {
	content := l.prose(opener.to, closer.from)
	if !strings.ContainsFunc(content, func(r rune) bool { return IsWord(r) || unicode.Is(unicode.So, r) }) {
		return false
	}
	before, after := l.around(l.skipBack(opener.from), l.skipForward(closer.to))
	if before == '"' && strings.Contains(content, `"`) || (before == '\'' || after == '\'') && singleQuote.MatchString(content) {
		return false // The markers are in different strings.
	}
	if len(opener.run) > 1 {
		touchesBracket := strings.ContainsRune("([", before) || strings.ContainsRune(`)]"`, after)
		return !touchesBracket || isBalanced(content)
	}
	if isStraightQuote(before) && isStraightQuote(after) {
		return false // a string, as in -name '*test*'
	}
	if opener.run == "_" && (strings.HasPrefix(l.text[closer.to:], " =") || strings.HasSuffix(l.text[:opener.from], "= ")) {
		return false // a name in an assignment, such as _fields_
	}
	first, _ := utf8.DecodeRuneInString(content)
	last, _ := utf8.DecodeLastRuneInString(content)
	if opener.run == "~" && (unicode.IsDigit(first) || strings.ContainsAny(content, `/\`)) {
		return false // an estimate or a path, as in ~5 to 7~ and ~ada/notes~
	}
	return isEdge(first, mayStart) && isEdge(last, mayEnd) && isBalanced(content) && !codeSigns.MatchString(content)
}

// prose returns text[from:to] as it is displayed, with a letter in place of each byte of code and URLs.
func (l line) prose(from, to int) string {
	var b strings.Builder
	for at := from; at < to; at++ {
		switch {
		case l.looks[at]&(Code|Link) != 0:
			b.WriteByte('x')
		case !l.drop[at]:
			b.WriteByte(l.text[at])
		}
	}
	return b.String()
}

// isEdge reports whether r is a letter, a digit, a non-ASCII character, or one of the allowed signs.
func isEdge(r rune, allowed string) bool {
	return r >= utf8.RuneSelf || IsWord(r) || strings.ContainsRune(allowed, r)
}

func isStraightQuote(r rune) bool { return r == '"' || r == '\'' }

// isBalanced reports whether text closes the brackets and double quotes that it opens, and no others.
func isBalanced(text string) bool {
	depth := 0
	for _, c := range []byte(text) {
		switch c {
		case '(', '[', '{':
			depth++
		case ')', ']', '}':
			depth--
		}
		if depth < 0 {
			return false
		}
	}
	return depth == 0 && strings.Count(text, `"`)%2 == 0
}

// findSource returns the parts of the line that are source code, as a map from the first offset of each part to its
// last. These are the brackets of calls, subscripts, objects, arrays of strings and shell tests, and the patterns of a
// shell's case statement.
func (l line) findSource() map[int]int {
	ends := map[int]int{}
	var open []int
	for at, c := range []byte(l.text) {
		switch {
		case l.looks[at]&(Code|Link) != 0:
		case c == '(' || c == '[' || c == '{':
			open = append(open, at)
			if c == '(' && l.opensSource(at) {
				ends[at] = len(l.text) // The arguments may continue on the next line.
			}
		case c == ')' && len(open) == 0 && strings.HasSuffix(l.text[:at], "*"):
			ends[0] = at
		case (c == ')' || c == ']' || c == '}') && len(open) > 0:
			start := open[len(open)-1]
			open = open[:len(open)-1]
			if l.opensSource(start) {
				ends[start] = at
			}
		}
	}
	return ends
}

// opensSource reports whether the opening bracket at an offset is part of source code.
func (l line) opensSource(at int) bool {
	before, after := l.around(l.skipBack(at), at+1)
	followsName := before < utf8.RuneSelf && IsWord(before) || before == '$'
	return followsName || l.text[at] == '{' || l.text[at] == '[' && strings.ContainsRune(`"'[ `, after)
}

// isStatement reports whether the line ends like a line of a C-like language.
func (l line) isStatement() bool {
	text := strings.TrimRight(l.text, blanks)
	return strings.HasSuffix(text, ");") || strings.HasSuffix(text, "{") || strings.HasSuffix(text, " */")
}
