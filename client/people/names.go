package people

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"positivity-exchange/client/markup"
	"positivity-exchange/comms/displayname"
)

// entry is a cached profile, with what Name and ShortName need of it on every frame.
type entry struct {
	Profile
	name, first     string   // the sanitized display name, and its first word
	look, firstLook string   // see lookOf
	looks           []string // look, firstLook and the look of the username, each once; nil if nobody has the name
	needsUsername   bool     // the display name is never shown by itself
}

func newEntry(user string, p Profile) entry {
	e := entry{Profile: p, looks: []string{lookOf(user)}}
	words := strings.Fields(markup.Clean(p.Name))
	if len(words) == 0 {
		return e
	}
	e.name, e.first = strings.Join(words, " "), words[0]
	e.look, e.firstLook = lookOf(e.name), lookOf(e.first)
	e.looks = slices.Compact(slices.Sorted(slices.Values(append(e.looks, e.look, e.firstLook))))
	e.needsUsername = p.Bot || e.firstLook == "" || strings.ContainsFunc(e.name, isSyntax)
	return e
}

// externalSuffix ends every name that a Cache returns for an external account.
const externalSuffix = " " + displayname.ExternalMark

// maxMarkedName is the number of characters above which a display name could push its mark off the screen.
const maxMarkedName = 32

// ExternalMark returns the text that follows the name of an external account, with a leading space, and otherwise "".
func (p Profile) ExternalMark() string {
	if p.External {
		return externalSuffix
	}
	return ""
}

// CutMark splits a name that a Cache has returned into the name itself and its Profile.ExternalMark.
func CutMark(name string) (bare, mark string) {
	bare = strings.TrimSuffix(name, externalSuffix)
	return bare, name[len(bare):]
}

// withoutFakeMark removes the brackets from a display name that imitates the mark of an external account.
func withoutFakeMark(name string) string {
	if !strings.Contains(lookOf(name), lookOf(displayname.ExternalMark)) {
		return name
	}
	return strings.Map(func(r rune) rune {
		if r != '(' && r != ')' && unicode.In(r, unicode.Ps, unicode.Pe) {
			return -1
		}
		return r
	}, name)
}

// isSyntax reports whether a name with r could imitate what clients put around names, as in "#general", "[board]",
// "ada, bob", "ada?" or "ada: hello".
func isSyntax(r rune) bool {
	isInWord := unicode.In(r, unicode.L, unicode.N, unicode.M) && !strings.ContainsRune("ːꓽ", r) // These resemble a colon.
	return !isInWord && !strings.ContainsRune(" -.'’\u200c\u200d", r)
}

// lookOf returns the same text for names that a reader could confuse, such as "Mia Wong", "mia-wong" and "Mla W0ng".
func lookOf(name string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == 'i', r == '1':
			return 'l'
		case r == '0':
			return 'o'
		case unicode.In(r, unicode.L, unicode.N, unicode.M):
			return r
		}
		return -1
	}, strings.ReplaceAll(displayname.Skeleton(name), "rn", "m"))
}

// Name returns a user's display name, sanitized, or the username if there is none. It returns "ps42 (Priya Sharma)" for
// a bot, and if the display name resembles the username, display name or first name of another user in the cache. The
// username comes first, so that neither truncation nor a right-to-left name can hide it. The name of an external account
// ends with its mark, so that every place that shows a name has it.
func (c *Cache) Name(user string) string {
	name, _ := c.names(user)
	return name
}

// ShortName is like Name for narrow columns. It returns only the first name if that identifies the user, and only the
// username where Name returns both.
func (c *Cache) ShortName(user string) string {
	_, short := c.names(user)
	return short
}

// FullName is like Name, but always includes the username.
func (c *Cache) FullName(user string) string {
	e := c.entry(user, true)
	return e.fullName(user) + e.ExternalMark()
}

func (e entry) fullName(user string) string {
	if e.name != "" && !strings.EqualFold(e.name, user) {
		return user + " (" + e.name + ")"
	}
	return user
}

func (c *Cache) names(user string) (name, short string) {
	e := c.entry(user, true)
	name, short = c.unmarkedNames(user, e)
	return name + e.ExternalMark(), short + e.ExternalMark()
}

func (c *Cache) unmarkedNames(user string, e entry) (name, short string) {
	if e.name == "" || (e.External && utf8.RuneCountInString(e.name) > maxMarkedName) {
		return user, user
	}
	if c.recorder != nil {
		return c.recorder.cache.unmarkedNames(user, e)
	}
	c.mu.RLock()
	isShared, isFirstShared := c.looks[e.look] > 1, c.looks[e.firstLook] > 1
	c.mu.RUnlock()
	switch {
	case strings.EqualFold(e.name, user):
		return e.name, e.name
	case isShared || e.needsUsername:
		return e.fullName(user), user
	case isFirstShared || strings.HasSuffix(e.first, "."): // "Dr." is no first name.
		return e.name, e.name
	}
	return e.name, e.first
}
