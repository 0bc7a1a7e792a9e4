package markup

import (
	"strings"
	"unicode"

	"github.com/rivo/uniseg"

	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
)

// maxMarks limits the combining marks per character, because more would overlap the rows above.
const maxMarks = 4

// tabWidth is the number of spaces that replace a tab.
const tabWidth = 4

// Clean sanitizes untrusted text for display. It expands tabs, and removes control characters other than newlines,
// invisible and bidirectional formatting characters, and excess combining marks. A soft line break becomes a space, so that
// a name or a topic cannot start a line.
func Clean(s string) string { return clean(s, strings.Repeat(" ", tabWidth)) }

// CleanMessage is like Clean for text that may have several lines.
func CleanMessage(s string) string { return Clean(textformat.NormalizeBreaks(s)) }

// CleanTextOf is CleanMessage for a text of r. In a program's output, tabs align columns as they did in its terminal.
func CleanTextOf(r comms.Record, text string) string {
	if !strings.Contains(text, "\t") || !IsOutput(r) {
		return CleanMessage(text)
	}
	const tabStop = 8
	var aligned strings.Builder
	for line := range strings.Lines(CleanKeepingTabs(text)) {
		for cell := range strings.SplitAfterSeq(line, "\t") {
			cell, hasTab := strings.CutSuffix(cell, "\t")
			aligned.WriteString(cell)
			if hasTab {
				aligned.WriteString(strings.Repeat(" ", tabStop-uniseg.StringWidth(cell)%tabStop))
			}
		}
	}
	return aligned.String()
}

// CleanKeepingTabs is like CleanMessage for text that users may copy.
func CleanKeepingTabs(s string) string { return clean(textformat.NormalizeBreaks(s), "\t") }

// clean is like Clean, and replaces each tab with the given text.
func clean(s, tab string) string {
	if !strings.ContainsFunc(s, needsCheck) {
		return s
	}
	var b strings.Builder
	marks := 0
	for _, r := range s {
		switch {
		case r == '\t':
			b.WriteString(tab)
		case textformat.IsSoftBreak(r):
			b.WriteByte(' ')
		case r != '\n' && Hidden(r):
			continue
		case isMark(r):
			if marks++; marks <= maxMarks {
				b.WriteRune(r)
			}
			continue
		default:
			b.WriteRune(r)
		}
		marks = 0
	}
	return b.String()
}

// needsCheck reports whether Clean has to examine r.
func needsCheck(r rune) bool { return r < 0x20 && r != '\n' || r >= 0x7f }

// Hidden reports whether r could control the terminal, hide text or change its direction. U+FFFD is allowed, because
// it shows that the input had invalid UTF-8.
func Hidden(r rune) bool {
	switch {
	case r < 0x20, r >= 0x7f && r < 0xa0, // C0 control characters, DEL and C1 control characters
		r >= 0x202a && r <= 0x202e, r >= 0x2066 && r <= 0x2069, r == 0x200e, r == 0x200f, r == 0x061c, // bidirectional text controls
		r == 0x200b, r == 0x2060, r == 0x2028, r == 0x2029, r == 0xfeff, r == 0x00ad,
		r >= 0xfff0 && r <= 0xfff8, r >= 0xe0000 && r <= 0xe001f, r >= 0xe0080 && r <= 0xe0fff:
		return true
	}
	return false
}

// isMark reports whether r is a combining mark. Variation selectors and joiners do not count, because emoji use many
// of them.
func isMark(r rune) bool {
	return r != 0xfe0f && r != 0xfe0e && r != 0x200d && (unicode.Is(unicode.Mn, r) || unicode.Is(unicode.Me, r))
}
