// Package linktext finds the URLs in the text of a message. Clients use it to display links, and the detection of
// mentions uses it to skip them. It is not a part of the SDK.
package linktext

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"positivity-exchange/resources/contain"
)

const (
	// joiners is the non-ASCII punctuation that occurs within names, and therefore within the URLs of encyclopedias.
	joiners = "・·–‐’׳״"
	// trailing is the punctuation that may occur within a URL, but belongs to the sentence if it follows one.
	trailing = `.,;:!?')]}` + joiners
)

var scheme = regexp.MustCompile(`https?://`)

// IsSeparator reports whether r is a non-ASCII space or punctuation mark that ends a URL, an email address or a path.
// Chinese and Japanese put no space after such a mark.
func IsSeparator(r rune) bool {
	if r < utf8.RuneSelf || strings.ContainsRune(joiners, r) {
		return false
	}
	return unicode.IsSpace(r) || unicode.IsPunct(r) || strings.ContainsRune("～｜＜＞", r)
}

// Find returns the start and end offsets of the HTTP and HTTPS URLs in text.
func Find(text string) (found [][]int) {
	defer contain.Recover(nil)
	for at, wordEnd := 0, 0; ; {
		m := scheme.FindStringIndex(text[at:])
		if m == nil {
			return found
		}
		start, rest := at+m[0], at+m[1]
		if wordEnd < rest { // A word can have many URLs, and is measured once.
			wordEnd = rest + WordLength(text[rest:])
		}
		size := lengthInWord(text[rest:], wordEnd-rest)
		at = rest + size
		if size > 1 {
			found = append(found, []int{start, at})
		}
	}
}

// Length returns how much of the text after a scheme belongs to the URL. A trailing closing bracket belongs to a URL
// that contains the matching opening bracket.
func Length(text string) int { return lengthInWord(text, WordLength(text)) }

// WordLength returns the offset of the first character that no URL can contain, or else the length of text.
func WordLength(text string) int {
	endsWord := func(r rune) bool { return r <= ' ' || strings.ContainsRune(`<>"`, r) || IsSeparator(r) }
	if end := strings.IndexFunc(text, endsWord); end >= 0 {
		return end
	}
	return len(text)
}

// lengthInWord is Length for a text whose first word ends at the offset end.
func lengthInWord(text string, end int) int {
	if label := strings.IndexByte(text[:end], '|'); label >= 0 && strings.HasPrefix(text[end:], ">") { // Slack's <URL|label>
		end = label
	} else if i := strings.IndexAny(text[:end], "/?#|"); i >= 0 && text[i] == '|' { // No host has this character.
		end = i
	}
	url := strings.TrimRight(text[:end], trailing)
	open := map[byte]int{} // number of unclosed brackets, by closing character
	for i, closing := range []byte(")]}") {
		open[closing] = strings.Count(url, "([{"[i:i+1]) - strings.Count(url, string(closing))
	}
	for end = len(url); end < len(text) && open[text[end]] > 0; end++ {
		open[text[end]]--
	}
	return end
}
