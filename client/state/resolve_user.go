package state

import (
	"cmp"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"positivity-exchange/comms"
	"positivity-exchange/comms/displayname"
	"positivity-exchange/comms/wordsearch"
)

// maxCandidates is how many users the error for an ambiguous name lists.
const maxCandidates = 5

// UserMatch is a user whom the start of a text may name.
type UserMatch struct {
	User       string
	Rest       string // the text after the name, including the space or comma before it
	IsUsername bool
	IsPartial  bool // the text has only one word of the display name
}

// NormalizeUser strips a leading '@' from a typed username, and lowercases it if the result is a valid name.
func NormalizeUser(typed string) string {
	typed = strings.TrimPrefix(strings.TrimSpace(typed), "@")
	if name := strings.ToLower(typed); comms.CheckUserName(name) == nil {
		return name
	}
	return typed
}

// FirstWord returns text up to its first space or comma.
func FirstWord(text string) string { return text[:strings.IndexAny(text+" ", " ,")] }

// KnowsUser reports whether the client has seen a username, as an account or as a guest.
func (s State) KnowsUser(user string) bool {
	isListed := user == s.User || s.Owned.Has(user) || s.Personal.Ignores(user)
	return isListed || slices.Contains(s.KnownUsers(), user) ||
		slices.ContainsFunc(s.Current().Lines, func(l *Line) bool { return l.User == user })
}

// NamedUsers returns the known users whose username or complete display name is text or, if hasRest is true, its start.
// If there are none, isExact is false, and it returns the users whose names have a word that begins as text does.
func (s State) NamedUsers(text string, hasRest bool) (matches []UserMatch, isExact bool) {
	first := FirstWord(text)
	rest := text[len(first):]
	matches = slices.DeleteFunc(s.matchDisplayNames(text), func(m UserMatch) bool {
		return m.IsPartial || (m.Rest != "" && !hasRest)
	})
	username := NormalizeUser(first)
	isListed := slices.ContainsFunc(matches, func(m UserMatch) bool { return m.User == username })
	if !isListed && s.KnowsUser(username) && (hasRest || rest == "") {
		matches = append(matches, UserMatch{User: username, Rest: rest})
	}
	if len(matches) > 0 {
		// The longest name comes first. Namesakes keep their order, whoever has posted last.
		slices.SortFunc(matches, func(a, b UserMatch) int { return cmp.Or(len(a.Rest)-len(b.Rest), strings.Compare(a.User, b.User)) })
		return matches, true
	}
	if !hasRest {
		rest = ""
	}
	for _, user := range s.MatchUsers(s.KnownUsers(), first) {
		matches = append(matches, UserMatch{User: user, Rest: rest})
	}
	return matches, false
}

// UsersByDisplayName returns the known users whose complete display name is text or, if hasRest is true, its start. If
// there are none, it returns those whose display name has the first word of text, unless that is a username.
func (s State) UsersByDisplayName(text string, hasRest bool) []UserMatch {
	matches := slices.DeleteFunc(s.matchDisplayNames(text), func(m UserMatch) bool { return m.Rest != "" && !hasRest })
	hasComplete := slices.ContainsFunc(matches, func(m UserMatch) bool { return !m.IsPartial })
	if hasComplete || s.KnowsUser(NormalizeUser(FirstWord(text))) {
		return slices.DeleteFunc(matches, func(m UserMatch) bool { return m.IsPartial })
	}
	return matches
}

// FirstName returns the word with which the text after an @ begins, without the punctuation or honorific that follows it.
func FirstName(text string) string {
	for end := range nameEnds(text) {
		return text[:end]
	}
	return ""
}

// continuesName matches a text that continues the name before it. A possessive, a dash and a Japanese or Korean
// honorific do not.
var continuesName = regexp.MustCompile(`^(?:[^\PL\p{Hiragana}様님씨]|[\pM\pN]|[-._/@][\pL\pN]|['’](?:[^\PLs]|s\pL))`)

// nameEnds yields the offsets in the first line of text at which a name can end.
func nameEnds(text string) iter.Seq[int] {
	return func(yield func(int) bool) {
		previous, _ := utf8.DecodeRuneInString(text)
		if text == "" || !(unicode.IsLetter(previous) || unicode.IsDigit(previous)) {
			return
		}
		for i, r := range text[:min(len(text), 2*displayname.MaxBytes)] + "\n" {
			isJoined := strings.ContainsRune(" -._/@'’", previous) && unicode.IsLetter(r)
			isEnd := i > 0 && previous != ' ' && !isJoined && !continuesName.MatchString(text[i:min(len(text), i+16)])
			if (isEnd && !yield(i)) || r == '\n' {
				return
			}
			previous = r
		}
	}
}

// UsersNamedAt returns the known users whose complete display name begins the text after an @, longest name first.
func (s State) UsersNamedAt(text string) (matches []UserMatch) {
	ends := map[string]int{}
	for end := range nameEnds(text) {
		key := displayname.Key(text[:end])
		ends[key] = cmp.Or(ends[key], end)
	}
	for _, user := range s.MatchUsers(append(s.UsersToMention(), s.User), FirstName(text)) {
		if end := ends[displayname.Key(s.Profiles.Get(user).Name)]; end > 0 {
			matches = append(matches, UserMatch{User: user, Rest: text[end:]})
		}
	}
	slices.SortFunc(matches, func(a, b UserMatch) int { return cmp.Or(len(a.Rest)-len(b.Rest), strings.Compare(a.User, b.User)) })
	return matches
}

// ResolveUser is the rule for scripts and search filters, which cannot ask. It returns the known user whom text names
// or, if hasRest is true, whom its start names. Display names match without regard to case and accents, and so does one
// of their words. Text that names no known user is a username, as is a word that begins with '@'.
//
// A display name never replaces a known username. If text could mean several users, the error lists them.
func (s State) ResolveUser(text string, hasRest bool) (UserMatch, error) {
	first := FirstWord(text)
	asUsername := UserMatch{User: NormalizeUser(first), Rest: text[len(first):], IsUsername: true}
	if first == "" || first[0] == '@' {
		return asUsername, nil
	}
	matches := slices.DeleteFunc(s.matchDisplayNames(text), func(m UserMatch) bool { return m.Rest != "" && !hasRest })
	hasOneWord := func(m UserMatch) bool { return m.Rest == asUsername.Rest }
	if s.KnowsUser(asUsername.User) && (hasRest || asUsername.Rest == "") {
		matches = slices.DeleteFunc(matches, hasOneWord)
		if !slices.ContainsFunc(matches, func(m UserMatch) bool { return m.User == asUsername.User }) {
			matches = slices.Insert(matches, 0, asUsername)
		}
	} else if slices.ContainsFunc(matches, func(m UserMatch) bool { return !hasOneWord(m) }) {
		matches = slices.DeleteFunc(matches, func(m UserMatch) bool { return m.IsPartial })
	}
	if len(matches) == 1 && hasRest {
		matches = append(matches, s.mistypedNames(text, matches[0])...)
	}
	switch len(matches) {
	case 0:
		return asUsername, nil
	case 1:
		return matches[0], nil
	}
	var names []string
	for _, m := range matches[:min(len(matches), maxCandidates)] {
		names = append(names, "@"+s.Profiles.FullName(m.User))
	}
	if more := len(matches) - maxCandidates; more > 0 {
		names = append(names, fmt.Sprint(more, " more"))
	}
	return UserMatch{}, fmt.Errorf("the name is ambiguous; use @ and a username: %s", strings.Join(names, " or "))
}

// matchDisplayNames returns the known users whose display name begins text, or contains its first word.
func (s State) matchDisplayNames(text string) (matches []UserMatch) {
	ends := map[string]int{} // where each folded prefix of text ends
	for i, r := range text[:min(len(text), 2*displayname.MaxBytes)] + " " {
		if r != ' ' && r != ',' {
			continue
		}
		if prefix := displayname.Key(text[:i]); ends[prefix] == 0 {
			ends[prefix] = i
		}
		if r == ',' && !strings.HasPrefix(text[i:], ", ") { // This comma separates users.
			break
		}
	}
	first := FirstWord(text)
	word := displayname.Fold(first)
	isUnspaced := strings.ContainsFunc(word, func(r rune) bool { return unicode.In(r, unicode.Han, unicode.Hangul) })
	for _, user := range s.MatchUsers(append(s.KnownUsers(), s.User), first) {
		name := displayname.Fold(s.Profiles.Get(user).Name)
		if end := ends[displayname.Key(name)]; end > 0 {
			matches = append(matches, UserMatch{User: user, Rest: text[end:]})
		} else if slices.Contains(strings.Fields(name), word) || isUnspaced && strings.Contains(name, word) {
			matches = append(matches, UserMatch{User: user, Rest: text[len(first):], IsPartial: true})
		}
	}
	return matches
}

// mistypedNames returns the other users whose display name continues the matched name with the same initial as text
// does: Sam Lee, if "sam le" has matched sam.
func (s State) mistypedNames(text string, m UserMatch) (others []UserMatch) {
	next := []rune(displayname.Fold(FirstWord(strings.TrimLeft(m.Rest, " "))))
	if len(next) == 0 {
		return nil
	}
	words := strings.Fields(displayname.Fold(strings.TrimSuffix(text, m.Rest)))
	prefix := strings.Join(words, " ") + " " + string(next[0])
	for _, user := range s.MatchUsers(s.KnownUsers(), FirstWord(text)) {
		if user != m.User && strings.HasPrefix(displayname.Fold(s.Profiles.Get(user).Name), prefix) {
			others = append(others, UserMatch{User: user})
		}
	}
	return others
}

// ResolveAuthor replaces the value of each from: filter in a search query with a username, if the value is "me" or a display
// name; see ResolveUser. After an error, the query is unchanged.
func (s State) ResolveAuthor(query string) (string, error) {
	resolved := query
	for _, value := range wordsearch.AuthorFilters(query) {
		switch m, err := s.ResolveUser(value, false); {
		case strings.EqualFold(value, "me"):
			resolved = wordsearch.WithAuthor(resolved, value, s.User)
		case err != nil:
			return query, err
		case !m.IsUsername:
			resolved = wordsearch.WithAuthor(resolved, value, m.User)
		}
	}
	return resolved, nil
}
