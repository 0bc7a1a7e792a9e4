package markup

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Span is a run of text with a single style.
type Span struct {
	Text  string
	Look  Look
	Block bool // the span is in a fenced code block
	Name  bool // the span is an @name in a right-to-left line, where it must be isolated to keep its @ on the left
}

// Spans splits text into runs of one style, omitting the markup characters.
func Spans(text string) []Span { return Parse(text).spans(text) }

func (t Text) spans(text string) (all []Span) {
	for at := 0; at < len(text); {
		end := at + 1
		for end < len(text) && t.Looks[end] == t.Looks[at] && t.Drop[end] == t.Drop[at] && t.Block[end] == t.Block[at] {
			end++
		}
		if !t.Drop[at] {
			all = append(all, Span{Text: text[at:end], Look: t.Looks[at], Block: t.Block[at]})
		}
		at = end
	}
	return all
}

// Strip returns text as it is displayed, without the markup characters.
func Strip(text string) string {
	var b strings.Builder
	for _, span := range Spans(text) {
		b.WriteString(span.Text)
	}
	return b.String()
}

// Kind determines how Blocks treats a text.
type Kind int

// The kinds of text.
const (
	Message Kind = iota
	Action       // a message with its author's name as the first word
	Literal      // text without formatting; see ParseLiteral
)

// Block is a fenced code block, a quotation, or the text between such blocks.
type Block struct {
	Code, Quote bool
	Runs        []Run
}

// Run is a part of a block with one writing direction. If a text has right-to-left letters, each line outside code
// blocks is a run, including its newline. Otherwise each block is one run.
type Run struct {
	Dir   string // "ltr" or "rtl" for a line, and otherwise empty
	Spans []Span
}

// Blocks sanitizes and parses a text for display in a browser. Unlike Clean, it keeps tabs, so that they are copied.
func Blocks(text string, kind Kind) (all []Block) {
	text = clean(text, "\t")
	parse := Parse
	if kind == Literal {
		parse = ParseLiteral
	}
	for _, span := range parse(text).spans(text) {
		quote := span.Look&Quote != 0
		if n := len(all); n == 0 || all[n-1].Code != span.Block || all[n-1].Quote != quote {
			all = append(all, Block{Code: span.Block, Quote: quote, Runs: []Run{{}}})
		}
		run := &all[len(all)-1].Runs[0]
		run.Spans = append(run.Spans, span)
	}
	if strings.ContainsFunc(text, isRightToLeft) {
		setDirections(all, kind)
	}
	return all
}

// setDirections splits the blocks into lines, and gives each line its direction. A line without letters keeps the
// direction of the line above.
func setDirections(blocks []Block, kind Kind) {
	dir, hasAuthor := "ltr", kind == Action
	for i, block := range blocks {
		if block.Code {
			continue
		}
		blocks[i].Runs = nil
		for _, spans := range splitLines(block.Runs[0].Spans) {
			if letter, ok := firstLetter(spans, hasAuthor); ok && isRightToLeft(letter) {
				dir = "rtl"
			} else if ok {
				dir = "ltr"
			}
			if dir == "rtl" {
				spans = splitNames(spans)
			}
			blocks[i].Runs = append(blocks[i].Runs, Run{dir, spans})
			hasAuthor = false
		}
	}
}

func splitLines(spans []Span) (lines [][]Span) {
	ended := true
	for _, span := range spans {
		for text := range strings.Lines(span.Text) {
			if ended {
				lines = append(lines, nil)
			}
			span.Text, ended = text, strings.HasSuffix(text, "\n")
			lines[len(lines)-1] = append(lines[len(lines)-1], span)
		}
	}
	return lines
}

var (
	atName = regexp.MustCompile(`\B@[A-Za-z0-9][A-Za-z0-9-]*`)
	// addressee matches a name at the start of a line in the form that tab completion inserts.
	addressee = regexp.MustCompile(`^[a-z0-9-]+: `)
)

// firstLetter returns the letter that determines a line's direction. It skips usernames, URLs and code, which are Latin
// in every language.
func firstLetter(spans []Span, hasAuthor bool) (letter rune, ok bool) {
	var b strings.Builder
	for _, span := range spans {
		if span.Look&(Code|Link) == 0 {
			b.WriteString(span.Text)
		}
	}
	text := b.String()
	if hasAuthor {
		_, text, _ = strings.Cut(text, " ")
	}
	text = atName.ReplaceAllString(text, "")
	if strings.ContainsFunc(text, isRightToLeft) {
		text = addressee.ReplaceAllString(text, "")
	}
	runes := []rune(text)
	if i := slices.IndexFunc(runes, unicode.IsLetter); i >= 0 {
		return runes[i], true
	}
	return 0, false
}

// splitNames gives each @name a span of its own.
func splitNames(spans []Span) (all []Span) {
	for _, span := range spans {
		if span.Look&(Code|Link) != 0 {
			all = append(all, span)
			continue
		}
		done := 0
		for _, m := range atName.FindAllStringIndex(span.Text, -1) {
			all = append(all, Span{Text: span.Text[done:m[0]], Look: span.Look})
			all = append(all, Span{Text: span.Text[m[0]:m[1]], Look: span.Look, Name: true})
			done = m[1]
		}
		all = append(all, Span{Text: span.Text[done:], Look: span.Look})
	}
	return slices.DeleteFunc(all, func(span Span) bool { return span.Text == "" })
}

// isRightToLeft reports whether r is a letter of a script that is written from right to left.
func isRightToLeft(r rune) bool {
	return r >= '\u0590' && unicode.IsLetter(r) &&
		unicode.In(r, unicode.Hebrew, unicode.Arabic, unicode.Syriac, unicode.Thaana, unicode.Nko, unicode.Adlam, unicode.Hanifi_Rohingya)
}
