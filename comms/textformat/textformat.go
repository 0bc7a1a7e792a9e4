// Package textformat parses the formatting in messages: *bold*, **bold**, _italic_, ~strike~, ~~strike~~,
// > quotations, `code`, fenced code blocks, lists, headings, tables, links, #room and @name. The display and the mention
// rule share it, so that they agree on what is code, a link or a quotation. Start with Parse.
package textformat

import (
	"cmp"
	"math/bits"
	"regexp"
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
	for content := range strings.Lines(text) {
		end := at + len(content)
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

// findCodeBlocks returns which bytes of text are in fenced code blocks, including the fences, and marks the fences in drop.
// An unclosed block extends to the end of the text. A fence that opens a block on the last line is displayed literally,
// and so are the fences of a text that has nothing else.
func findCodeBlocks(text string, drop []bool) (code []bool, fences []Fence) {
	code = make([]bool, len(text)+1)
	inside, at, kept := false, 0, false // at is the line's offset; kept is whether any line has visible content
	lastContent := len(strings.TrimRight(text, blanks))
	for line := range strings.Lines(text) {
		begin, end := at, at+len(line)
		at = end
		content := strings.TrimRight(line, blanks)
		if !inside && strings.HasPrefix(content, "\\```") {
			drop[begin] = true
		}
		rest, opens := strings.CutPrefix(content, "```")
		if opens && !inside && (end < lastContent || !oneWord.MatchString(rest)) {
			inside = true
			if isFenceLabel(rest) {
				mark(drop[begin:end])
				mark(code[begin:end])
				if name := strings.TrimSpace(rest); name != "" {
					fences = append(fences, Fence{end, end, strings.ToLower(name)})
				}
				continue
			}
			mark(drop[begin : begin+3]) // The code starts on the fence's line.
			begin, content = begin+3, rest
		}
		if !inside {
			kept = kept || content != ""
			continue
		}
		mark(code[end-len(line) : end])
		codeEnd := end
		if rest, fence := strings.CutSuffix(content, "```"); fence {
			inside, codeEnd = false, begin+len(rest)
			if content = rest; rest == "" {
				mark(drop[begin:end])
			} else {
				mark(drop[begin+len(rest) : begin+len(rest)+3])
			}
		}
		if n := len(fences); n > 0 && fences[n-1].To == begin {
			fences[n-1].To = codeEnd
		}
		kept = kept || content != ""
	}
	if !kept {
		clear(drop)
		return make([]bool, len(text)+1), nil
	}
	last := len(text) - 1
	for drop[last] {
		last--
	}
	if text[last] == '\n' && last < len(text)-1 { // Drop the newline before a final closing fence.
		drop[last] = true
	}
	return code, fences
}

// TrimOpenFence removes the last line from the start of a folded message if that line opens a code block. Without the
// code, the fence would be displayed.
func TrimOpenFence(start string) (trimmed string) {
	defer contain.Recover(func() { trimmed = start })
	continued := start + "\ncode"
	drop := make([]bool, len(continued)+1)
	if code, _ := findCodeBlocks(continued, drop); drop[len(start)] && code[len(start)+1] {
		return start[:max(0, strings.LastIndexByte(start, '\n'))]
	}
	return start
}

// blanks is the white space that may end a line.
const blanks = " \t\n"

// oneWord matches a single word or nothing, which is too little to open a block on the last line.
var oneWord = regexp.MustCompile(`^[ \t]*[\w+#.-]*$`)

// mark sets all flags to true.
func mark(flags []bool) {
	for i := range flags {
		flags[i] = true
	}
}
