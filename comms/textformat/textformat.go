// Package textformat parses the formatting in messages: *bold*, **bold**, _italic_, ~strike~, ~~strike~~,
// > quotations, `code`, fenced code blocks, lists, headings, tables, links, #room and @name. The display and the mention
// rule share it, so that they agree on what is code, a link or a quotation. Start with Parse.
package textformat

import (
	"cmp"
	"math/bits"
	"slices"
	"strings"

	"positivity-exchange/resources/contain"
)

// Look is a set of text styles.
type Look uint16

// Text styles.
const (
	Bold Look = 1 << iota
	Italic
	Strike
	Quote
	Code
	Link   // an address or its label; never combined with Code
	Bullet // the start of a list item, up to its text
	Table  // a row of a table, with its newline; the first row is the header
	Border // the pipe between two cells of a table

	// Package highlight adds one of these to parts of a code block.
	Keyword
	String // also an added line of a diff
	Constant
	Comment
	Symbol  // the name of a function, type or key
	Removed // a removed line of a diff

	Plain  Look = 0
	Syntax      = Keyword | String | Constant | Comment | Symbol | Removed
)

// lookNames has the name of each bit of a Look.
var lookNames = []string{
	"bold", "italic", "strike", "quote", "code", "link", "bullet", "table", "border",
	"keyword", "string", "constant", "comment", "symbol", "removed",
}

// SyntaxName returns the name of the style of Syntax that l includes, or "".
func (l Look) SyntaxName() string {
	if l&Syntax == 0 {
		return ""
	}
	return lookNames[bits.TrailingZeros16(uint16(l&Syntax))]
}

// Is reports whether l includes the style with the given name. It is for templates.
func (l Look) Is(name string) bool {
	bit := slices.Index(lookNames, name)
	return bit >= 0 && l&(1<<bit) != 0
}

// String returns the names of the styles.
func (l Look) String() string {
	names := slices.DeleteFunc(slices.Clone(lookNames), func(name string) bool { return !l.Is(name) })
	return cmp.Or(strings.Join(names, "+"), "plain")
}

// Text describes the formatting of a text. Looks, Drop and Block have one element per byte, plus one at the end.
type Text struct {
	Looks []Look
	Drop  []bool   // markup characters, which are not displayed
	Block []bool   // the byte is in a fenced code block
	Links []Target // in the order of the text

	Fences    []Fence
	mayBeDiff bool // a line outside code blocks starts with a plus
}

// Fence is a code block that names its language.
type Fence struct {
	From, To int    // offsets of the code
	Language string // in lowercase
}

// ShowsDot reports whether the sign of a list item is displayed as a dot. The minus of a diff is not.
func (t Text) ShowsDot(sign string) bool { return !t.mayBeDiff && (sign == "-" || sign == "*") }

// Parse finds the formatting in text. If the parser panics, the text has none.
func Parse(text string) (t Text) {
	defer contain.Recover(func() { t = unformatted(text) })
	contain.Inject("markup", text)
	t = Text{Looks: make([]Look, len(text)+1), Drop: make([]bool, len(text)+1)}
	t.Block, t.Fences = findCodeBlocks(text, t.Drop)
	at, quoted := 0, false
	var bullets [][]Look
	var current table
	for at < len(text) {
		end := t.lineEnd(text, at)
		content := text[at:end]
		l := line{content, t.Looks[at:end], t.Drop[at:end]}
		if quoted = !t.Block[at] && l.parseQuote(quoted); t.Block[at] {
			paint(l.looks, Code)
		} else {
			l.parseCode()
			t.mayBeDiff = t.mayBeDiff || strings.HasPrefix(strings.TrimLeft(content, "> \t"), "+")
		}
		parts, isRow := current.parseRow(l, text[end:], t.Block[at])
		if !isRow {
			parts = [][2]int{{0, len(content)}}
		}
		for _, part := range parts {
			t.parseInline(text, at+part[0], at+part[1])
		}
		if size := headingMarker(text, at, end); size > 0 && !t.Block[at] && !isRow {
			paint(l.looks, Bold)
			mark(l.drop[:size])
		}
		if from, to := l.findBullet(); to > from && !isRow {
			bullets = append(bullets, l.looks[from:to])
		}
		at = end
	}
	t.removeCodeFromLinks()
	if len(bullets) > 1 { // A single line that starts with a dash or a number is not a list.
		for _, bullet := range bullets {
			paint(bullet, Bullet)
		}
	}
	return t
}

// lineEnd returns the end of the line that starts at an offset. Prose after a closing fence counts as a line of its own.
func (t *Text) lineEnd(text string, at int) int {
	end := at + 1
	for end < len(text) && text[end-1] != '\n' && t.Block[end] == t.Block[at] {
		end++
	}
	return end
}

func (t *Text) removeCodeFromLinks() {
	for _, link := range t.Links {
		for i := link.Label; i < link.To; i++ {
			t.Looks[i] &^= Code
		}
	}
}

// ParsePhrase is like Parse for a part of a line, such as an answer of a poll. "> 5 days" is no quotation there.
func ParsePhrase(text string) (t Text) {
	defer contain.Recover(func() { t = unformatted(text) })
	t = unformatted(text)
	line{text, t.Looks[:len(text)], t.Drop[:len(text)]}.parseCode()
	t.parseInline(text, 0, len(text))
	t.removeCodeFromLinks()
	return t
}

// parseInline finds the links and the emphasis in text[from:to], which is a line or a cell of a table.
func (t *Text) parseInline(text string, from, to int) {
	l := line{text[from:to], t.Looks[from:to], t.Drop[from:to]}
	links := l.parseLinks(true)
	l.parseEmphasis()
	for _, link := range links {
		l.showLabel(link)
		t.Links = append(t.Links, link.movedBy(from))
	}
}

// ParseLiteral is like Parse for text that has no formatting, such as a file name or a topic. It finds only addresses.
func ParseLiteral(text string) (t Text) {
	defer contain.Recover(func() { t = unformatted(text) })
	t = unformatted(text)
	t.Links = line{text, t.Looks, t.Drop}.parseLinks(false)
	return t
}

func unformatted(text string) Text {
	size := len(text) + 1
	return Text{Looks: make([]Look, size), Drop: make([]bool, size), Block: make([]bool, size)}
}

// MayHaveMarkup is a quick test for texts that need no parsing.
func MayHaveMarkup(text string) bool {
	return strings.ContainsAny(text, delimiters+"`>@#\n") || strings.Contains(text, "://") || mayHaveWWW(text)
}

// paint adds a style to every element of looks.
func paint(looks []Look, with Look) {
	for i := range looks {
		looks[i] |= with
	}
}

// IsSoftBreak reports whether r is one of the characters other than a newline with which editors end a line.
func IsSoftBreak(r rune) bool {
	return r == '\v' || r == '\f' || r == '\u0085' || r == '\u2028' || r == '\u2029'
}

// NormalizeBreaks replaces soft line breaks with newlines. Dropping them as control characters would join two words.
func NormalizeBreaks(text string) string {
	if !strings.ContainsFunc(text, IsSoftBreak) { // strings.Map would also hide invalid UTF-8.
		return text
	}
	return strings.Map(func(r rune) rune {
		if IsSoftBreak(r) {
			return '\n'
		}
		return r
	}, text)
}

// blanks is the white space that may end a line.
const blanks = " \t\n"

// mark sets all flags to true.
func mark(flags []bool) {
	for i := range flags {
		flags[i] = true
	}
}
