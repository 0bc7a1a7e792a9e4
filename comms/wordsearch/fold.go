package wordsearch

import (
	"encoding/binary"
	"sync/atomic"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// appendFolded appends the form of text in which searches compare it: decomposed (NFKD), in lower case, and without
// accents and invisible characters. It runs on every scanned message, so it converts ASCII eight bytes at a time and
// uses a table for the rest.
func appendFolded(dst []byte, text string) []byte {
	const ones, highBits = 0x0101010101010101, 0x8080808080808080
	for len(text) > 0 {
		if len(text) >= 8 {
			if x := binary.LittleEndian.Uint64([]byte(text[:8])); x&highBits == 0 {
				upper := (x + (0x80-'A')*ones) &^ (x + (0x7f-'Z')*ones) & highBits // the high bit of each byte from A to Z
				dst, text = binary.LittleEndian.AppendUint64(dst, x|upper>>2), text[8:]
				continue
			}
		}
		r, size := utf8.DecodeRuneInString(text)
		dst, text = appendRune(dst, r), text[size:]
	}
	return dst
}

// appendRune appends the folded form of r to the folded text that precedes it.
func appendRune(dst []byte, r rune) []byte {
	page := foldPages[r>>8].Load()
	if page == nil {
		page = newFoldPage(r &^ 0xff)
		foldPages[r>>8].Store(page)
	}
	if entry := &page[r&0xff]; !entry.isMark {
		return append(dst, entry.folded...)
	}
	return appendDecomposed(dst, r)
}

// foldPage holds the folded forms of 256 consecutive characters.
type foldPage [256]struct {
	folded string
	isMark bool // the folded form depends on the preceding letter
}

// foldPages is filled on demand, since most clusters see few scripts.
var foldPages [(unicode.MaxRune + 1) >> 8]atomic.Pointer[foldPage]

func newFoldPage(first rune) *foldPage {
	var page foldPage
	for i := range page {
		r := first + rune(i)
		base, _ := utf8.DecodeRuneInString(norm.NFKD.String(string(r)))
		page[i].folded, page[i].isMark = string(appendDecomposed(nil, r)), unicode.Is(unicode.Mn, base)
	}
	return &page
}

// replacements lists the lowercase letters and the punctuation that Unicode does not decompose.
var replacements = map[rune]string{
	'ß': "ss", 'æ': "ae", 'œ': "oe", 'ø': "o", 'ł': "l", 'đ': "d", 'ð': "d", 'ħ': "h", 'þ': "th",
	'‘': "'", '’': "'", '‚': "'", '‛': "'", 'ʼ': "'", '′': "'", '‹': "'", '›': "'",
	'“': `"`, '”': `"`, '„': `"`, '‟': `"`, '«': `"`, '»': `"`,
	'‐': "-", '–': "-", '—': "-", '−': "-",
	'\u0640': "", // the Arabic tatweel only stretches a word
	// Persian and Urdu keyboards have their own forms of yeh, kaf and heh.
	'\u06cc': "\u064a", '\u0649': "\u064a", '\u06a9': "\u0643", '\u06d5': "\u0647", '\u06c1': "\u0647",
}

// appendDecomposed is appendRune without the table.
func appendDecomposed(dst []byte, r rune) []byte {
	for _, part := range norm.NFKD.String(string(r)) {
		switch {
		case unicode.In(part, unicode.Cf, unicode.Variation_Selector):
		case unicode.Is(unicode.Mn, part):
			if letter, _ := utf8.DecodeLastRune(dst); !isAccent(letter, part) {
				dst = utf8.AppendRune(dst, part)
			}
		case unicode.IsDigit(part) && unicode.Is(unicode.Arabic, part): // Both sets of ten start at a multiple of 16.
			dst = append(dst, '0'+byte(part%16))
		default:
			part = unicode.ToLower(unicode.ToUpper(part)) // The detour maps ı to i, and ς to σ.
			if replacement, ok := replacements[part]; ok {
				dst = append(dst, replacement...)
			} else {
				dst = utf8.AppendRune(dst, part)
			}
		}
	}
	return dst
}

// isAccent reports whether users may omit a combining mark on a letter. Other marks make a different letter, as in й
// and が.
func isAccent(letter, mark rune) bool {
	const grave, acute, diaeresis = '\u0300', '\u0301', '\u0308'
	switch {
	case unicode.In(letter, unicode.Latin, unicode.Greek, unicode.Hebrew):
		return true
	case unicode.Is(unicode.Cyrillic, letter): // stress marks and ё, but not the Macedonian letters ѓ and ќ
		return mark == grave || mark == acute && letter != 'г' && letter != 'к' || mark == diaeresis && letter == 'е'
	}
	return mark >= '\u064b' && mark <= '\u0655' || mark == '\u0670' // Arabic vowel signs and hamza
}
