package comms

import (
	"regexp"
	"strings"
	"sync"
	"unicode/utf8"
)

// Mentions reports whether text contains user as a whole word, in any case and with or without an @. Occurrences in
// code, URLs, email addresses and paths do not count. The user argument may also be any other keyword.
func Mentions(text, user string) bool {
	text, user = strings.ToLower(text), strings.ToLower(user)
	if user == "" || !strings.Contains(text, user) { // Fast path: most texts do not contain the name at all.
		return false
	}
	if !nonProse().MatchString(user) { // Blank out code, URLs and paths, unless the keyword itself looks like one.
		text = nonProse().ReplaceAllString(text, " ")
	}
	isShort := utf8.RuneCountInString(user) <= 2
	for from := 0; ; {
		i := strings.Index(text[from:], user)
		if i < 0 {
			return false
		}
		i += from
		from = i + len(user)
		if !wordContinuesBefore(text[:i], isShort) && !wordContinuesAfter(text[from:], isShort) {
			return true
		}
	}
}

// lazyRegexp returns a regular expression that is compiled on first use, to keep program startup fast.
func lazyRegexp(expression string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) })
}

// nonProse matches the parts of lowercase text that cannot contain mentions: code, URLs, email addresses, hosts,
// paths, file names, and references such as ada/project#12.
var nonProse = lazyRegexp("(?s:```.*?(?:```|$))|`[^`\n]+`" +
	`|(?:[a-z][a-z0-9+.-]*://|www\.)[^\s<>"]+` +
	`|[\pL\pN_.+%-]+@[\pL\pN][^\s<>"]*` +
	`|(?:^|[\s("'=])(?:~|\.{1,2})?/[^\s<>"]+` +
	`|[\pL\pN_-]+(?:/[\pL\pN_-]+)*(?:\.[\pL\pN_-]+)+(?:[/:?#][^\s<>"]*)?` +
	`|[\pL\pN_-]+/[\pL\pN_-]+#\d+`)

var (
	// wordBefore matches text that ends in the middle of a word, such as "don'" before "t".
	wordBefore = lazyRegexp(`(?:[\pL\pN-]|[\pL\pN]['’ʼ_])$`)

	// elidedArticle matches text that ends in an elided article, as in "l'ada" and "dell'ada".
	elidedArticle = lazyRegexp(`(?:^|[^\pL])(?:d|l|\pL*qu|\pL*ll)['’ʼ]$`)

	// wordAfter matches text that continues the preceding word, such as "'t" after "don".
	wordAfter = lazyRegexp(`^(?:[\pL\pN-]|_[\pL\pN]|['’ʼ][tn](?:[^\pL]|$))`)

	// For names of one or two letters, an apostrophe continues the word, as in "o'clock", except in a possessive 's.
	shortBefore = lazyRegexp(`['’ʼ]$`)
	shortAfter  = lazyRegexp(`^['’ʼ](?:[\pLs]\pL|[^\PLs])`)
)

// wordContinuesBefore reports whether a name that directly follows text is only the end of a longer word.
func wordContinuesBefore(text string, isShort bool) bool {
	return (wordBefore().MatchString(text) || isShort && shortBefore().MatchString(text)) && !elidedArticle().MatchString(text)
}

// wordContinuesAfter reports whether a name that directly precedes text is only the start of a longer word.
func wordContinuesAfter(text string, isShort bool) bool {
	return wordAfter().MatchString(text) || isShort && shortAfter().MatchString(text)
}
