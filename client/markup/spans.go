// Package markup prepares messages for display. It splits a text into the styled spans that package textformat finds,
// sanitizes untrusted text and expands :name: emoji codes. It renders nothing; the clients and the router's web pages
// do. Start with Blocks, which prepares a text for HTML.
package markup

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
	"positivity-exchange/resources/contain"
)

// Span is a run of text with a single style.
type Span struct {
	Text  string
	Look  textformat.Look
	Block bool   // the span is in a fenced code block
	URL   string // where a Link leads

	// Only Blocks sets the remaining fields.
	Host bool // the span is the host of a link with a label, in place of its URL
	textformat.Reference

	Name string // displayed in place of User, if it is not empty; see KeepMentions
}

// Spans splits text into runs of one style, omitting the markup characters.
func Spans(text string) []Span { return spansOf(textformat.Parse(text), text, false) }

// spansOf is like Spans. If onlyHosts is set, a link with a label shows its host instead of its URL.
func spansOf(t textformat.Text, text string, onlyHosts bool) (all []Span) {
	defer contain.Recover(func() { all = []Span{{Text: text}} })
	text, links := t.Displayed(text), t.Links
	for at, end := 0, 0; at < len(text); at = end {
		for len(links) > 0 && links[0].To <= at {
			links = links[1:]
		}
		limit := len(text)
		span := Span{Look: t.Looks[at], Block: t.Block[at]}
		if span.Look&textformat.Link != 0 {
			span.URL, limit = links[0].URL, links[0].To
			span.Host = onlyHosts && links[0].HasLabel() && at == links[0].From
		}
		end = at + 1
		for end < limit && t.Looks[end] == t.Looks[at] && t.Drop[end] == t.Drop[at] && t.Block[end] == t.Block[at] {
			end++
		}
		span.Text = text[at:end]
		if span.Host {
			span.Text, end = HostOf(span.URL), limit
		}
		if !t.Drop[at] {
			all = append(all, span)
		}
	}
	return all
}

// Strip returns text as it is displayed, without the markup characters.
func Strip(text string) string {
	var b strings.Builder
	for _, span := range Spans(text) {
		if span.Look&textformat.Border != 0 {
			span.Text = strings.ReplaceAll(span.Text, "|", " | ")
		}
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
	Literal      // text without formatting; see textformat.ParseLiteral
)

// Block is a fenced code block, a quotation, a table, or the text between such blocks.
type Block struct {
	Code, Quote, Table bool
	Runs               []Run
}

// Rows returns the cells of a table by row. The first row is the header.
func (b Block) Rows() (rows [][]Run) {
	for _, spans := range splitLines(b.Runs[0].Spans) {
		cells := []Run{{}}
		for _, span := range spans {
			if span.Look&textformat.Border != 0 {
				cells = append(cells, make([]Run, len(span.Text))...)
			} else if span.Text = strings.TrimSuffix(span.Text, "\n"); span.Text != "" {
				cells[len(cells)-1].Spans = append(cells[len(cells)-1].Spans, span)
			}
		}
		rows = append(rows, cells)
	}
	return rows
}

// Run is a part of a block with one writing direction and indentation. If a text has right-to-left letters or a list,
// each line outside code blocks is a run, including its newline. Otherwise each block is one run.
type Run struct {
	Dir    string // "ltr" or "rtl" for a line, and otherwise empty
	Bullet string // the indentation and sign of a list item, which precede Spans
	Dot    bool   // the sign is displayed as a dot
	Spans  []Span
}

// maxDepth is the deepest level of a nested list that gets its own indentation.
const maxDepth = 3

// Depth returns how deeply a list item is nested, from 0 to maxDepth.
func (r Run) Depth() int {
	bullet := strings.ReplaceAll(r.Bullet, "\t", "  ")
	return min((len(bullet)-len(strings.TrimLeft(bullet, " ")))/2, maxDepth)
}

// Blocks sanitizes and parses a text for display in a browser. Unlike Clean, it keeps tabs, so that they are copied.
func Blocks(text string, kind Kind) []Block { return BlocksWith(textformat.Parse, text, kind) }

// BlocksWith is like Blocks with another parser for formatted text, such as highlight.Parse.
func BlocksWith(parse func(string) textformat.Text, text string, kind Kind) (all []Block) {
	text = CleanKeepingTabs(text)
	defer contain.Recover(func() { all = []Block{{Runs: []Run{{Spans: []Span{{Text: text}}}}}} })
	contain.Inject("layout", text)
	if kind == Literal {
		parse = textformat.ParseLiteral
	}
	parsed := parse(text)
	spans, hasList := spansOf(parsed, text, true), false
	if strings.ContainsAny(text, "#@＠") {
		spans = splitReferences(spans)
	}
	for _, span := range spans {
		hasList = hasList || span.Look&textformat.Bullet != 0
		quote, table := span.Look&textformat.Quote != 0, span.Look&textformat.Table != 0
		if n := len(all); n == 0 || all[n-1].Code != span.Block || all[n-1].Quote != quote || all[n-1].Table != table {
			all = append(all, Block{Code: span.Block, Quote: quote, Table: table, Runs: []Run{{}}})
		}
		run := &all[len(all)-1].Runs[0]
		run.Spans = append(run.Spans, span)
	}
	if hasList || strings.ContainsFunc(text, isRightToLeft) {
		splitRuns(all, kind, parsed)
	}
	return all
}

// splitRuns splits the blocks into lines, and gives each line its direction and bullet. A line without letters keeps the
// direction of the line above.
func splitRuns(blocks []Block, kind Kind, parsed textformat.Text) {
	dir, hasAuthor := "ltr", kind == Action
	for i, block := range blocks {
		if block.Code || block.Table {
			continue
		}
		blocks[i].Runs = nil
		for _, spans := range splitLines(block.Runs[0].Spans) {
			if letter, ok := firstLetter(spans, hasAuthor); ok && isRightToLeft(letter) {
				dir = "rtl"
			} else if ok {
				dir = "ltr"
			}
			run := Run{Dir: dir, Spans: spans}
			if spans[0].Look&textformat.Bullet != 0 {
				run.Bullet, run.Spans = spans[0].Text, spans[1:]
				run.Dot = parsed.ShowsDot(strings.TrimSpace(run.Bullet))
			}
			blocks[i].Runs = append(blocks[i].Runs, run)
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

// addressee matches a name at the start of a line in the form that tab completion inserts.
var addressee = regexp.MustCompile(`^[a-z0-9-]+: `)

// firstLetter returns the letter that determines a line's direction. It skips names, URLs and code, which are Latin
// in every language.
func firstLetter(spans []Span, hasAuthor bool) (letter rune, ok bool) {
	var b strings.Builder
	for _, span := range spans {
		if span.Look&(textformat.Code|textformat.Link) == 0 && !span.IsReference() {
			b.WriteString(span.Text)
		}
	}
	text := b.String()
	if hasAuthor {
		_, text, _ = strings.Cut(text, " ")
	}
	if strings.ContainsFunc(text, isRightToLeft) {
		text = addressee.ReplaceAllString(text, "")
	}
	runes := []rune(text)
	if i := slices.IndexFunc(runes, unicode.IsLetter); i >= 0 {
		return runes[i], true
	}
	return 0, false
}

// isRightToLeft reports whether r is a letter of a script that is written from right to left.
func isRightToLeft(r rune) bool {
	return r >= '\u0590' && unicode.IsLetter(r) &&
		unicode.In(r, unicode.Hebrew, unicode.Arabic, unicode.Syriac, unicode.Thaana, unicode.Nko, unicode.Adlam, unicode.Hanifi_Rohingya)
}

// splitReferences gives each #room and @name a span of its own.
func splitReferences(spans []Span) (all []Span) {
	for _, span := range spans {
		text, done := span.Text, 0
		add := func(to int, r textformat.Reference) {
			if to > done {
				span.Text, span.Reference, done = text[done:to], r, to
				all = append(all, span)
			}
		}
		if span.Look&(textformat.Code|textformat.Link) == 0 {
			textformat.FindReferences(text, func(from, to int, r textformat.Reference) {
				if comms.CheckUserName(r.User) == nil || (r.Room != "" && len(r.Room) <= comms.MaxRoomName) {
					add(from, textformat.Reference{})
					add(to, r)
				}
			})
		}
		add(len(text), textformat.Reference{})
	}
	return all
}

// KeepMentions turns each @name in blocks that is not a key of names into ordinary text, and returns blocks. The
// values are the names to display.
func KeepMentions(blocks []Block, names map[string]string) []Block {
	for _, block := range blocks {
		for _, run := range block.Runs {
			for i, span := range run.Spans {
				name, isMention := names[span.User]
				run.Spans[i].Name = name
				if !isMention {
					run.Spans[i].User = ""
				}
			}
		}
	}
	return blocks
}

// HostOf returns the host and port of a web link.
func HostOf(url string) string {
	_, rest, _ := strings.Cut(url, "://")
	return strings.ToLower(rest[:strings.IndexAny(rest+"/", "/?#")])
}
