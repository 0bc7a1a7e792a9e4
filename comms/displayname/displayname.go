// Package displayname holds the rules for display names, which clients show beside usernames: which names are valid,
// which username to suggest for a name, and which names match a search. Servers, clients and the importer share them.
package displayname

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// MaxBytes is the maximum length of a normalized display name.
const MaxBytes = 128

// Normalize returns a name as it is stored: in Unicode NFC, with single spaces between its words. The error is a
// *comms.Error. Whether the name imitates a username is checked by package accounts.
func Normalize(name string) (_ string, err error) {
	defer contain.Recover(func() { err = invalid(contain.ErrPanic.Error()) })
	if !utf8.ValidString(name) {
		return "", &comms.Error{Code: comms.CodeNotUTF8, Message: "the name is not valid UTF-8"}
	}
	name = strings.Trim(name, " \t\r\n")
	if i := strings.IndexFunc(name, isHidden); i >= 0 {
		r, _ := utf8.DecodeRuneInString(name[i:])
		return "", invalid(fmt.Sprintf("the name contains the invisible character U+%04X; type the name without it", r))
	}
	name = norm.NFC.String(strings.Join(strings.Fields(name), " "))
	switch {
	case comms.IsBlank(name):
		return "", invalid("the name has no visible characters")
	case strings.Contains(norm.NFKC.String(name), "@"):
		return "", invalid("a name cannot contain @, which marks usernames")
	case len(name) > MaxBytes:
		why := fmt.Sprintf("the name is too long: it has %d bytes, and %d are allowed", len(name), MaxBytes)
		return "", &comms.Error{Code: comms.CodeTooLong, Message: why}
	}
	return name, nil
}

func invalid(why string) error { return &comms.Error{Code: comms.CodeBadField, Message: why} }

// isHidden reports whether r could control a terminal, hide text or change its direction.
func isHidden(r rune) bool {
	switch r {
	case '\u200c', '\u200d', '\u180e', '\u034f': // joiners and separators that Persian, Mongolian and emoji need
		return false
	case '\u2800', '\ufffc', '\U0001d159': // symbols that fonts draw as a blank
		return true
	}
	isTagOrSelector := r >= 0xe0000 && r <= 0xe0fff
	return isTagOrSelector || unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp, unicode.Other_Default_Ignorable_Code_Point)
}

// SuggestUsername returns a username for a display name: "jose-garcia" for "José García". It returns "" if the name
// has no Latin letters or digits, or if the result could never be registered. The username may be taken.
func SuggestUsername(name string) string {
	username := Slug(name)
	username = strings.TrimRight(username[:min(len(username), comms.MaxOwnName)], "-")
	if comms.CheckOwnName(username) != nil || username == comms.OperatorUser {
		return ""
	}
	return username
}

// Slug returns text in lower case, without accents, and with hyphens for all other characters.
func Slug(text string) string {
	isSeparator := func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') }
	return strings.Join(strings.FieldsFunc(Fold(text), isSeparator), "-")
}

// Fold returns text in lower case, without accents and invisible characters, for comparison.
func Fold(text string) (folded string) {
	defer contain.Recover(func() { folded = strings.ToLower(text) })
	if !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return strings.ToLower(text)
	}
	text = strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.Mn, unicode.Me, unicode.Cf) {
			return -1
		}
		return unicode.ToLower(r)
	}, norm.NFKD.String(text))
	// Composing again keeps Korean syllables whole.
	return undecomposable.Replace(norm.NFC.String(text))
}

// Key returns the form in which whole names are compared: Fold with single spaces, and with none beside a letter of a
// script in which names are written with or without them.
func Key(name string) (key string) {
	for _, word := range strings.Fields(Fold(name)) {
		last, _ := utf8.DecodeLastRuneInString(key)
		first, _ := utf8.DecodeRuneInString(word)
		if key != "" && !isUnspaced(last) && !isUnspaced(first) {
			key += " "
		}
		key += word
	}
	return key
}

// undecomposable replaces the letters that Unicode does not decompose into a base letter and an accent.
var undecomposable = strings.NewReplacer(
	"ß", "ss", "æ", "ae", "œ", "oe", "ø", "o", "ł", "l", "đ", "d", "ð", "d", "þ", "th", "ħ", "h", "ı", "i", "ς", "σ",
)

// lookalikes lists, in pairs, letters of other scripts and the Latin letters that they resemble. Case matters: the Greek
// capital eta resembles H, and the small one n.
const lookalikes = "АaВbЕeЅsІiЈjКkМmНhОoРpСcТtУyХxԚqԜwӀlҮy" + "аaеeѕsіiјjкkоoрpсcуyхxһhԁdԛqԝwӏlүyѵvьbгrпn" +
	"ΑaΒbΕeΖzΗhΙiΚkΜmΝnΟoΡpΤtΥyΧx" + "αaγyηnιiκkνvοoρpυuχxωwϲcϳj" + "օoսuոnհhզqցg" + "ɑaɡgɩiǀl" +
	"ᴀaʙbᴄcᴅdᴇeꜰfɢgʜhɪiᴊjᴋkʟlᴍmɴnᴏoᴘpʀrꜱsᴛtᴜuᴠvᴡwʏyᴢz" + "ᎪaᏴbᏟcᎠdᎬeᏀgᎻhᎫjᏦkᏞlᎷmᏢpᏚsᎢtᏙvᎳwᏃz"

// Skeleton returns what a reader could take a name for: Fold of the name, with lookalikes of Latin letters replaced,
// and without the punctuation around it.
func Skeleton(name string) (skeleton string) {
	defer contain.Recover(func() { skeleton = Fold(name) })
	latin := strings.Map(func(r rune) rune {
		if _, after, found := strings.Cut(lookalikes, string(r)); found && r >= utf8.RuneSelf {
			return rune(after[0])
		}
		return r
	}, norm.NFKD.String(name))
	return strings.TrimFunc(Fold(latin), func(r rune) bool { return unicode.IsSpace(r) || unicode.IsPunct(r) })
}

// ExternalMark accompanies the name of an external account in plain text.
const ExternalMark = "[external]"

// Label returns "NAME (USER)", which names the sender in a notification. It keeps only the words of the name, so that
// the name cannot imitate the label of another user, or the colon after it.
func Label(name, user string) string {
	isSeparator := func(r rune) bool {
		isInName := isWordRune(r) || strings.ContainsRune("-.,'’\u200c\u200d", r)
		return !isInName || strings.ContainsRune("ːꓽ", r) // These two letters resemble a colon.
	}
	words := strings.FieldsFunc(name, isSeparator)
	if len(words) == 0 {
		return user
	}
	return strings.Join(words, " ") + " (" + user + ")"
}

// Query is a search for users.
type Query struct{ words []string }

// NewQuery returns the search for the words of text. Punctuation, such as a leading @, is ignored.
func NewQuery(text string) Query {
	words := splitWords(Fold(text))
	if len(words) == 0 {
		words = strings.Fields(strings.TrimPrefix(Fold(text), "@")) // A name may consist of emoji.
	}
	return Query{words}
}

// Matches reports whether each word of the query begins a word of the username or the display name, ignoring case and
// accents. In scripts that are written without spaces, a word may begin anywhere. The empty query matches all users.
func (q Query) Matches(username, name string) bool {
	defer contain.Recover(nil)
	if len(q.words) == 0 {
		return true
	}
	name = Key(name)
	for _, word := range q.words {
		if !beginsWord(username, word) && !beginsWord(name, word) {
			return false
		}
	}
	return true
}

// beginsWord reports whether a word of text begins with prefix.
func beginsWord(text, prefix string) bool {
	for from := 0; ; from++ {
		i := strings.Index(text[from:], prefix)
		if i < 0 {
			return false
		}
		from += i
		before, _ := utf8.DecodeLastRuneInString(text[:from])
		first, _ := utf8.DecodeRuneInString(prefix)
		if !isWordRune(before) || isUnspaced(before) || isUnspaced(first) {
			return true
		}
	}
}

func splitWords(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return !isWordRune(r) })
}

func isWordRune(r rune) bool { return unicode.In(r, unicode.L, unicode.N, unicode.M) }

// isUnspaced reports whether r belongs to a script in which the parts of a name need no space between them.
func isUnspaced(r rune) bool {
	const longVowel = 'ー' // Hiragana and Katakana share it.
	return r >= '\u0e00' && (r == longVowel || unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul, unicode.Thai))
}
