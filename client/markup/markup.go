// Package markup parses the formatting in messages: *bold*, `code`, fenced code blocks and URLs. It also sanitizes
// untrusted text and expands :name: emoji codes. It does not render anything; the terminal client and the router's web
// pages do. Start with Parse in markup.go.
package markup

import (
	"regexp"
	"strings"
)

// Look is a text style.
type Look byte

// Text styles.
const (
	Plain Look = iota
	Bold
	Code
	Link // a URL
)

// String returns the style's name.
func (l Look) String() string { return [...]string{"plain", "bold", "code", "link"}[l] }

// Text describes the formatting of a text. Looks, Drop and Block have one element per byte, plus one at the end.
type Text struct {
	Looks []Look
	Drop  []bool  // markup characters, which are not displayed
	Block []bool  // the byte is in a fenced code block
	Links [][]int // start and end offsets of URLs
}

// Parse finds the formatting in text.
func Parse(text string) Text {
	t := Text{Looks: make([]Look, len(text)+1), Drop: make([]bool, len(text)+1)}
	t.Block = findCodeBlocks(text, t.Drop)
	at := 0
	for line := range strings.Lines(text) {
		end := at + len(line)
		if t.Block[at] {
			paint(t.Looks[at:end], Code)
		} else {
			parseLine(line, t.Looks[at:end], t.Drop[at:end])
		}
		at = end
	}
	t.Links = findLinks(text)
	for _, m := range t.Links {
		paint(t.Looks[m[0]:m[1]], Link)
		clear(t.Drop[m[0]:m[1]])
	}
	return t
}

// Span is a run of text with a single style.
type Span struct {
	Text  string
	Look  Look
	Block bool // the span is in a fenced code block
}

// Spans splits text into runs of one style, omitting the markup characters.
func Spans(text string) (all []Span) {
	t := Parse(text)
	for at := 0; at < len(text); {
		end := at + 1
		for end < len(text) && t.Looks[end] == t.Looks[at] && t.Drop[end] == t.Drop[at] && t.Block[end] == t.Block[at] {
			end++
		}
		if !t.Drop[at] {
			all = append(all, Span{text[at:end], t.Looks[at], t.Block[at]})
		}
		at = end
	}
	return all
}

// urlPattern matches a URL, excluding trailing punctuation.
var urlPattern = regexp.MustCompile(`https?://[^\s<>"]+[^\s<>".,;:!?')\]}]`)

// inline matches *bold* and `code` within a line.
var inline = regexp.MustCompile("(^|[\\s(])(\\*[^\\s*](?:[^*\\n]*[^\\s*])?\\*|`[^`\\n]+`)($|[\\s).,;:!?])")

// parseLine finds *bold* and `code` in one line.
func parseLine(line string, looks []Look, drop []bool) {
	if !strings.ContainsAny(line, "*`") { // Skip the slow regexp for most lines.
		return
	}
	for from := 0; from < len(line); {
		m := inline.FindStringSubmatchIndex(line[from:])
		if m == nil {
			return
		}
		a, b := from+m[4], from+m[5]
		look := Bold
		if line[a] == '`' {
			look = Code
		}
		paint(looks[a:b], look)
		drop[a], drop[b-1] = true, true
		from = b
	}
}

// paint sets every element of looks to the same style.
func paint(looks []Look, with Look) {
	for i := range looks {
		looks[i] = with
	}
}

// findCodeBlocks returns which bytes of text are in fenced code blocks, including the fences, and marks the fences in drop.
// An unclosed block extends to the end of the text. If the text has nothing but fences, they are displayed literally.
func findCodeBlocks(text string, drop []bool) (code []bool) {
	code = make([]bool, len(text)+1)
	inside, at, kept := false, 0, false // at is the line's offset; kept is whether any line has visible content
	for line := range strings.Lines(text) {
		begin, end := at, at+len(line)
		at = end
		content := strings.TrimRight(line, " \n")
		if rest, fence := strings.CutPrefix(content, "```"); fence && !inside {
			inside = true
			if language.MatchString(rest) {
				mark(drop[begin:end])
				mark(code[begin:end])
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
		if rest, fence := strings.CutSuffix(content, "```"); fence {
			inside = false
			if content = rest; rest == "" {
				mark(drop[begin:end])
			} else {
				mark(drop[begin+len(rest) : begin+len(rest)+3])
			}
		}
		kept = kept || content != ""
	}
	if !kept {
		clear(drop)
		return make([]bool, len(text)+1)
	}
	last := len(text) - 1
	for drop[last] {
		last--
	}
	if text[last] == '\n' && last < len(text)-1 { // Drop the newline before a final closing fence.
		drop[last] = true
	}
	return code
}

// language matches what may follow an opening fence: a language name or nothing.
var language = regexp.MustCompile(`^ *[\w+#.-]*$`)

// mark sets all flags to true.
func mark(flags []bool) {
	for i := range flags {
		flags[i] = true
	}
}

// findLinks returns the start and end offsets of the URLs in text. A trailing closing bracket is part of a URL that
// contains the matching opening bracket.
func findLinks(text string) [][]int {
	found := urlPattern.FindAllStringIndex(text, -1)
	for _, m := range found {
		open := map[byte]int{} // number of unclosed brackets, by closing character
		for i, closing := range []byte(")]}") {
			url := text[m[0]:m[1]]
			open[closing] = strings.Count(url, "([{"[i:i+1]) - strings.Count(url, string(closing))
		}
		for ; m[1] < len(text) && open[text[m[1]]] > 0; m[1]++ {
			open[text[m[1]]]--
		}
	}
	return found
}
