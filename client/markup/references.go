package markup

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"positivity-exchange/comms"
)

// Reference is the room or the user that a word such as #general or @ada names. Neither needs to exist.
type Reference struct{ Room, User string }

// IsReference reports whether a room or a user is named.
func (r Reference) IsReference() bool { return r != Reference{} }

var (
	reference = regexp.MustCompile(`[#@][A-Za-z0-9](?:[A-Za-z0-9-]*[A-Za-z0-9])?`)
	// notRoom matches a message or issue number, a colour, and a directive of the C preprocessor.
	notRoom = regexp.MustCompile(`^(?:[\d-]+|[0-9a-f]{6}|fff|include|define|ifn?def|endif|pragma)$`)
)

// FindReferences calls found with the offsets of each #room and @name in displayed text that has no code or links.
func FindReferences(text string, found func(from, to int, r Reference)) {
	l := line{text: text}
	for _, m := range reference.FindAllStringIndex(text, -1) {
		before, after := l.around(m[0], m[1])
		next, _ := utf8.DecodeRuneInString(text[min(m[1]+1, len(text)):])
		if isLatinWord(before) || strings.ContainsRune(`/\&#@_=`, before) || isLatinWord(after) ||
			strings.ContainsRune("./_@(", after) && isLatinWord(next) {
			continue
		}
		switch name := strings.ToLower(text[m[0]+1 : m[1]]); {
		case text[m[0]] == '@' && comms.CheckUserName(name) == nil:
			found(m[0], m[1], Reference{User: name})
		case text[m[0]] == '#' && comms.CheckRoomName(name) == nil && !notRoom.MatchString(name):
			found(m[0], m[1], Reference{Room: name})
		}
	}
}

// isLatinWord reports whether r would continue a name. Letters of other scripts may touch one, as in "@adaさん".
func isLatinWord(r rune) bool { return unicode.Is(unicode.Latin, r) || unicode.IsDigit(r) }

// splitReferences gives each #room and @name a span of its own.
func splitReferences(spans []Span) (all []Span) {
	for _, span := range spans {
		text, done := span.Text, 0
		add := func(to int, r Reference) {
			if to > done {
				span.Text, span.Reference, done = text[done:to], r, to
				all = append(all, span)
			}
		}
		if span.Look&(Code|Link) == 0 {
			FindReferences(text, func(from, to int, r Reference) {
				add(from, Reference{})
				add(to, r)
			})
		}
		add(len(text), Reference{})
	}
	return all
}
