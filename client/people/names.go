package people

import (
	"slices"
	"strings"
	"unicode"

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
// username comes first, so that neither truncation nor a right-to-left name can hide it.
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
	if e := c.entry(user, true); e.name != "" && !strings.EqualFold(e.name, user) {
		return user + " (" + e.name + ")"
	}
	return user
}

func (c *Cache) names(user string) (name, short string) {
	e := c.entry(user, true)
	if e.name == "" {
		return user, user
	}
	if c.recorder != nil {
		return c.recorder.cache.names(user)
	}
	c.mu.RLock()
	isShared, isFirstShared := c.looks[e.look] > 1, c.looks[e.firstLook] > 1
	c.mu.RUnlock()
	switch {
	case strings.EqualFold(e.name, user):
		return e.name, e.name
	case isShared || e.needsUsername:
		return c.FullName(user), user
	case isFirstShared || strings.HasSuffix(e.first, "."): // "Dr." is no first name.
		return e.name, e.name
	}
	return e.name, e.first
}
