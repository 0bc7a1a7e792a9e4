package comms

import (
	"regexp"
	"strings"
	"sync"
	"unicode/utf8"

	"positivity-exchange/comms/linktext"
	"positivity-exchange/comms/textformat"
	"positivity-exchange/resources/contain"
)

// Mentions reports whether text contains user as a whole word, in any case and with or without an @. Occurrences in
// code, URLs, email addresses and paths do not count. A name with an @ may touch letters of other scripts than Latin,
// as in "@adaさん". The user argument may also be any other keyword.
func Mentions(text, user string) bool {
	defer contain.Recover(nil)
	contain.Inject("mentions", text)
	text, user = strings.ToLower(text), strings.ToLower(user)
	if user == "" || !strings.Contains(text, user) { // Fast path: most texts do not contain the name at all.
		return false
	}
	// Blank out code, URLs and paths, unless the keyword itself looks like one.
	if !strings.Contains(user, "`") && !webAddress().MatchString(user) && !address().MatchString(user) {
		text, user = prose(text), strings.Map(blankSeparator, user)
	}
	isShort := utf8.RuneCountInString(user) <= 2
	for from := 0; ; {
		i := strings.Index(text[from:], user)
		if i < 0 {
			return false
		}
		i += from
		from = i + len(user)
		const reach = 16 // The patterns need only a few characters, but would read all that they get.
		before, after := text[max(0, i-reach):i], text[from:min(len(text), from+reach)]
		isAtName := user[0] == '@' && !letterBefore().MatchString(before)
		startsWord := isAtName || !wordContinuesBefore(before, isShort)
		if startsWord && !wordContinuesAfter(after, isShort) {
			return true
		}
	}
}

// lazyRegexp returns a regular expression that is compiled on first use, to keep program startup fast.
func lazyRegexp(expression string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) })
}

// prose returns lowercase text without the parts that cannot contain mentions, and with spaces between each @name and
// the letters of other scripts.
func prose(text string) string {
	text = webAddress().ReplaceAllString(strings.Map(blankSeparator, textformat.WithoutCode(text)), " ")
	text = scriptAfterName().ReplaceAllString(text, "$1 $2")
	text = scriptBeforeName().ReplaceAllString(text, "$1 $2")
	return address().ReplaceAllString(text, " ")
}

// blankSeparator maps punctuation that ends a URL to a space. It keeps the full-width @ of East Asian keyboards.
func blankSeparator(r rune) rune {
	if r != '＠' && linktext.IsSeparator(r) {
		return ' '
	}
	return r
}

var (
	webAddress = lazyRegexp(`(?:[a-z][a-z0-9+.-]*://|www\.)[^\s<>"]+`)

	// address matches email addresses, paths, hosts, file names, and references such as ada/project#12. An @ after
	// punctuation, as in "+@ada", belongs to an email address only if a domain with a dot follows.
	address = lazyRegexp(`[\pL\pN_.+%-]*[\pL\pN]@[\pL\pN][^\s<>",;]*` +
		`|[\pL\pN][\pL\pN_.+%-]*@[\pL\pN-]+\.\pL[^\s<>",;]*` +
		`|(?:^|[\s("'=])(?:~|\.{1,2})?/[^\s<>"]+` +
		`|[\pL\pN_-]+(?:/[\pL\pN_-]+)*(?:\.[\pL\pN_-]+)+(?:[/:?#][^\s<>"]*)?` +
		`|[\pL\pN_-]+/[\pL\pN_-]+#\d+`)

	// Latin letters with accents are excluded, so that "@josé" does not mention jos.
	scriptAfterName  = lazyRegexp(`([@＠][a-z0-9-]+)(_*[^\PL\p{Latin}ʼ])`)
	scriptBeforeName = lazyRegexp(`([^\PL\p{Latin}]\pM*)(@)`)
	letterBefore     = lazyRegexp(`[\pL\pN]$`)
)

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
