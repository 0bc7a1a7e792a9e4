package textformat

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"positivity-exchange/resources/contain"
)

// Reference is the room or the user that a word such as #general or @ada names. Neither needs to exist, and
// the name may be too long to be valid.
type Reference struct {
	Room, User string
	// Dashed is the whole word if User ends before a dash, as in "@bob-" and "@bob--thanks". It is a valid username too.
	Dashed string
}

// IsReference reports whether a room or a user is named.
func (r Reference) IsReference() bool { return r != Reference{} }

// MeansEveryone reports whether @name addresses all members of a room.
func MeansEveryone(name string) bool { return name == "channel" || name == "everyone" }

// MeansRoom reports whether @name addresses a room rather than a user.
func MeansRoom(name string) bool { return name == "here" || MeansEveryone(name) }

var (
	// A room is named by its name or its title. One that begins with a Latin letter ends before other scripts, as in "#devへ".
	reference = regexp.MustCompile(
		`#[\p{Latin}\d](?:[\p{Latin}\pM\d_-]*[\p{Latin}\d])?|#\pL(?:[\pL\pM\pN_-]*[\pL\pM\pN])?|[@＠][A-Za-z0-9-]+`,
	)
	// notRoom matches a message or issue number, a colour, and a directive of the C preprocessor.
	notRoom = regexp.MustCompile(`^(?:[\d-]+|[0-9a-f]{6}|fff|include|define|ifn?def|endif|pragma)$`)
)

// FindReferences calls found with the offsets of each #room and @name in displayed text that has no code or links.
func FindReferences(text string, found func(from, to int, r Reference)) {
	l, lastEnd := line{text: text}, -1
	for _, m := range reference.FindAllStringIndex(text, -1) {
		before, after := l.around(m[0], m[1])
		next, _ := utf8.DecodeRuneInString(text[min(m[1]+1, len(text)):])
		isListed := before == '/' && lastEnd == m[0]-1 // as in @ada/@bob
		continuesWord := isLatinWord(before) || strings.ContainsRune(`/\&#@_=`, before)
		isContinued := isLatinWord(after) || (strings.ContainsRune("./_@(", after) && isLatinWord(next))
		if (continuesWord && !isListed) || isContinued {
			continue
		}
		lastEnd = m[1]
		sign, size := utf8.DecodeRuneInString(text[m[0]:])
		switch name := strings.ToLower(text[m[0]+size : m[1]]); {
		case sign != '#':
			r := userReference(name)
			found(m[0], m[0]+size+len(r.User), r)
		case !notRoom.MatchString(name):
			found(m[0], m[1], Reference{Room: name})
		}
	}
}

// userReference returns the reference of the word after an @. A hyphen at its end, or two in a row, are punctuation.
func userReference(word string) Reference {
	name, _, _ := strings.Cut(word, "--")
	if name = strings.TrimSuffix(name, "-"); name == word || name == "" {
		return Reference{User: word}
	}
	return Reference{User: name, Dashed: word}
}

// AtNames returns the name of each @name in a message that is outside code and links, in lowercase.
func AtNames(text string) []string { return AtUsers(text, func(string) bool { return false }) }

// AtUsers is like AtNames, but returns a Reference.Dashed instead of its name if isUser reports that it is a username.
func AtUsers(text string, isUser func(name string) bool) (names []string) {
	defer contain.Recover(nil)
	if !strings.ContainsAny(text, "@＠") {
		return nil
	}
	t := Parse(text)
	for at, end := 0, 0; at < len(text); at = end {
		for end < len(text) && t.Looks[end] == t.Looks[at] && t.Drop[end] == t.Drop[at] {
			end++
		}
		if t.Drop[at] || t.Looks[at]&(Code|Link) != 0 {
			continue
		}
		FindReferences(text[at:end], func(_, _ int, r Reference) {
			if r.Dashed != "" && isUser(r.Dashed) {
				names = append(names, r.Dashed)
			} else if r.User != "" {
				names = append(names, r.User)
			}
		})
	}
	return names
}

// WithoutCode returns a message with spaces in place of its code and of any other backticks.
func WithoutCode(text string) string {
	if !strings.Contains(text, "`") {
		return text
	}
	prose := []byte(text)
	for i, look := range Parse(text).Looks[:len(text)] {
		if look&Code != 0 || prose[i] == '`' {
			prose[i] = ' '
		}
	}
	return string(prose)
}

// isLatinWord reports whether r would continue a name. Letters of other scripts may touch one, as in "@adaさん".
func isLatinWord(r rune) bool { return unicode.Is(unicode.Latin, r) || unicode.IsDigit(r) }
