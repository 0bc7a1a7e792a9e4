package textformat

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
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

// parseCode finds code between equal runs of up to three backticks. A backslash before the opening run makes both runs
// text. A backslash before the closing run only is part of the code, as in a Windows path.
func (l line) parseCode() {
	start, size, escaped := -1, 0, false
	for at := 0; at < len(l.text); at++ {
		if l.text[at] != '`' {
			continue
		}
		end := l.runEnd(at)
		from := len(strings.TrimSuffix(l.text[:at], `\`))
		before, after := l.around(from, end)
		isDelimiter := end-at < len(fence) || (end-at == len(fence) && strings.Contains(l.text[end:], fence))
		switch {
		case start >= 0 && end-at == size && !isSpacedWord(after):
			if escaped {
				mark(l.drop[start-1 : start])
				mark(l.drop[from:at])
			} else {
				l.enclose(start, end, size, Code)
			}
			start = -1
		case from < at && (start >= 0 || before == '\\'):
		case (start < 0 || end-at == size) && isDelimiter && !isSpacedWord(before):
			start, size, escaped = at, end-at, from < at
		}
		at = end - 1
	}
}

// isUnspaced reports whether r is a Chinese, Japanese or Korean character, which may touch a delimiter.
func isUnspaced(r rune) bool {
	return unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul) || strings.ContainsRune("ー、。，：！？（）「」", r)
}

func isSpacedWord(r rune) bool { return IsWord(r) && !isUnspaced(r) }

// parseQuote reports whether the line is a quotation, and hides its marker. A marker without text only continues a
// quotation.
func (l line) parseQuote(continued bool) bool {
	text, escaped := strings.CutPrefix(l.text, `\`)
	sign := "> "
	if strings.TrimRight(text, blanks) == ">" {
		if !continued {
			return false
		}
		sign = ">"
	}
	if !strings.HasPrefix(text, sign) {
		return false
	}
	if escaped {
		l.drop[0] = true
		return false
	}
	paint(l.looks, Quote)
	mark(l.drop[:len(sign)])
	return true
}

// bullet matches the start of a list item, possibly in a quotation.
var bullet = regexp.MustCompile(`^(?:> )?([ \t]{0,16}(?:[-*+•]|\d{1,3}[.)]) )[^\s]`)

// findBullet returns the offsets of the line's indentation and list sign, which are equal if it is not a list item.
func (l line) findBullet() (from, to int) {
	m := bullet.FindStringSubmatchIndex(l.text)
	if m == nil || l.looks[0]&Code != 0 {
		return 0, 0
	}
	return m[2], m[3]
}

// IsWord reports whether r is part of a word.
func IsWord(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) || unicode.IsMark(r) }
