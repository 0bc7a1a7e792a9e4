package markup

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/kyokomi/emoji/v2"
	"github.com/rivo/uniseg"

	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
)

// emojiName matches a possible :name: code.
var emojiName = regexp.MustCompile(`:[^:\s("']+:`)

// Emoji replaces :name: codes with emoji where they are separate words outside code. Text such as a[1:x:2] and
// 12:30:45 is unchanged.
func Emoji(text string) string {
	if strings.Contains(text, "```") {
		return text
	}
	codes := emoji.CodeMap()
	var b strings.Builder
	done := 0 // end of the last replaced code; another may follow directly
	for _, m := range emojiName.FindAllStringIndex(text, -1) {
		from, to := m[0], m[1]
		symbol, ok := codes[text[from:to]]
		after, _ := utf8.DecodeRuneInString(text[to:])
		inCode := strings.Count(text[:from], "`")%2 == 1
		if ok && !inCode && !textformat.IsWord(after) && (from == done || wordCanFollow(text[:from])) {
			b.WriteString(text[done:from] + strings.TrimSpace(symbol))
			done = to
		}
	}
	return b.String() + text[done:]
}

// EmojiName returns the shortest name of an emoji, without colons, or the emoji itself if it has no name.
func EmojiName(symbol string) string {
	names := emoji.RevCodeMap()
	aliases := slices.Concat(names[symbol], names[symbol+"\ufe0f"], names[strings.TrimSuffix(symbol, "\ufe0f")])
	if len(aliases) == 0 {
		return symbol
	}
	return strings.Trim(slices.MinFunc(aliases, compareLength), ":")
}

// wordCanFollow reports whether a word can start directly after text.
func wordCanFollow(text string) bool {
	r, n := utf8.DecodeLastRuneInString(text)
	return n == 0 || unicode.IsSpace(r) || strings.ContainsRune("(\"'", r)
}

// EmojiWithPrefix returns the emoji with the shortest :name: that starts with prefix, or "".
func EmojiWithPrefix(prefix string) string {
	codes, best := emoji.CodeMap(), ""
	for name := range codes {
		if strings.HasPrefix(name, prefix) && (best == "" || compareLength(name, best) < 0) {
			best = name
		}
	}
	return codes[best]
}

func compareLength(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) }

// maxLargeEmoji is how many emoji a message can have and still be displayed large.
const maxLargeEmoji = 3

// IsLargeEmoji reports whether a message has only a few emoji, and spaces.
func IsLargeEmoji(text string) bool {
	if first, _ := utf8.DecodeRuneInString(text); first < utf8.RuneSelf && unicode.IsLetter(first) { // Most messages.
		return false
	}
	count := 0
	for characters := uniseg.NewGraphemes(text); characters.Next(); {
		if characters.Str() == " " {
			continue
		}
		count++
		if _, isEmoji := comms.ParseEmoji(characters.Str()); !isEmoji || count > maxLargeEmoji {
			return false
		}
	}
	return count > 0
}
