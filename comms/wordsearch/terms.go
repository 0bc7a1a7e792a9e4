package wordsearch

import (
	"bytes"
	"iter"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	quotes      = `"“”„‟«»`
	markupSigns = "*_~`"
	// edgePunctuation is ignored at the ends of a word in a query. Other signs count, as in c++, #12 and --json.
	edgePunctuation = `.,;:!?¿¡()[]'。、「」`
	// maxGap is how many bytes of spaces and punctuation may separate the words of a phrase.
	maxGap = 32
)

// splitTokens splits a query at spaces, except within quotes. A quote that is not closed extends to the end.
func splitTokens(query string) (tokens []string) {
	for query = strings.TrimSpace(query); query != ""; {
		end := len(query)
		if first, size := utf8.DecodeRuneInString(query); !isQuote(first) {
			if i := strings.IndexFunc(query, unicode.IsSpace); i >= 0 {
				end = i
			}
		} else if i := strings.IndexFunc(query[size:], isQuote); i >= 0 {
			_, closing := utf8.DecodeRuneInString(query[size+i:])
			end = size + i + closing
		}
		tokens, query = append(tokens, query[:end]), strings.TrimSpace(query[end:])
	}
	return tokens
}

func isQuote(r rune) bool { return strings.ContainsRune(quotes, r) }

// splitWords returns the words of a token, without quotes, markup and surrounding punctuation. A token that has
// nothing else, such as ":)", is searched for as it is.
func splitWords(token string) (words []string) {
	token = strings.Trim(token, quotes)
	for word := range strings.FieldsFuncSeq(token, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(markupSigns, r) }) {
		if word = strings.Trim(word, edgePunctuation+quotes+"‘’"); word != "" {
			words = append(words, word)
		}
	}
	if words == nil {
		return strings.Fields(token)
	}
	return words
}

// term is a word or a phrase that a message must contain.
type term struct {
	words [][]byte // folded; they must occur in this order, with only spaces and punctuation between them
	whole bool     // the last word is not a prefix
}

// parseTerms returns the terms of a query that has no filters.
func parseTerms(query string) (terms []term) {
	for _, token := range splitTokens(query) {
		first, _ := utf8.DecodeRuneInString(token)
		last, _ := utf8.DecodeLastRuneInString(token)
		t := term{whole: isQuote(first) && isQuote(last) && !strings.HasSuffix(strings.TrimRight(token, quotes), "*")}
		for _, word := range splitWords(token) {
			if folded := appendFolded(nil, word); len(folded) > 0 {
				t.words = append(t.words, folded)
			}
		}
		if t.words != nil {
			terms = append(terms, t)
		}
	}
	return terms
}

// find returns the bounds of the first match in folded text at or after offset from, or -1, -1.
func (t *term) find(text []byte, from int) (start, end int) {
	for ; ; from = start + 1 {
		i := bytes.Index(text[from:], t.words[0])
		if i < 0 {
			return -1, -1
		}
		if start = from + i; isBoundary(text, start) || followsArticle(text, start) {
			if end = t.matchRest(text, start+len(t.words[0])); end >= 0 {
				return start, end
			}
		}
	}
}

func (t *term) occursIn(text []byte) bool {
	start, _ := t.find(text, 0)
	return start >= 0
}

// hasMarker reports whether folded text contains a formatting marker. It runs on every scanned message, and
// bytes.IndexByte is much faster than bytes.IndexAny.
func hasMarker(text []byte) bool {
	for i := range len(markupSigns) {
		if bytes.IndexByte(text, markupSigns[i]) >= 0 {
			return true
		}
	}
	return false
}

// outsideMarkers yields the bounds of the parts of folded text between the markers that clients may hide. Joined, they
// contain each word as it is displayed. Clients never hide a marker within a word, as in snake_case and 2*3.
func outsideMarkers(text []byte) iter.Seq2[int, int] {
	return func(yield func(from, to int) bool) {
		from := 0
		for at := 0; ; {
			i := bytes.IndexAny(text[at:], markupSigns)
			if i < 0 {
				yield(from, len(text))
				return
			}
			start := at + i
			at = len(text) - len(bytes.TrimLeft(text[start:], markupSigns))
			before, _ := utf8.DecodeLastRune(text[:start])
			after, _ := utf8.DecodeRune(text[at:])
			if isOneWord(before, after) {
				continue
			}
			if !yield(from, start) {
				return
			}
			from = at
		}
	}
}

// matchRest returns the end of a match whose first word ends at offset at, or -1.
func (t *term) matchRest(text []byte, at int) int {
	for _, word := range t.words[1:] {
		if !isBoundary(text, at) {
			return -1
		}
		for limit := at + maxGap; !bytes.HasPrefix(text[at:], word); {
			r, size := utf8.DecodeRune(text[at:])
			if at += size; size == 0 || isWordRune(r) || at > limit {
				return -1
			}
		}
		at += len(word)
	}
	if next, _ := utf8.DecodeRune(text[at:]); changesLetter(next) || t.whole && !isBoundary(text, at) {
		return -1
	}
	return at
}

// isBoundary reports whether a word may start or end at an offset of folded text.
func isBoundary(text []byte, at int) bool {
	before, _ := utf8.DecodeLastRune(text[:at])
	after, _ := utf8.DecodeRune(text[at:])
	return !continuesLetter(after) && !isOneWord(before, after)
}

// isOneWord reports whether two adjacent characters certainly belong to the same word.
func isOneWord(before, after rune) bool {
	return isWordRune(before) && isWordRune(after) && !isUnspaced(before) && !isUnspaced(after)
}

func isWordRune(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) || unicode.IsMark(r) }

// continuesLetter reports whether r is the rest of a decomposed letter or Korean syllable.
func continuesLetter(r rune) bool {
	return r >= '\u0300' && (unicode.Is(unicode.Mn, r) || r >= '\u1160' && r <= '\u11ff')
}

// changesLetter reports whether r makes the preceding letter another one, as in й, が and 한. A vowel sign or a tone
// mark, as in Hindi and Thai, only continues the word.
func changesLetter(r rune) bool {
	const voiced, semiVoiced = '\u3099', '\u309a'
	return r >= '\u0300' && r <= '\u036f' || r == voiced || r == semiVoiced || r >= '\u1160' && r <= '\u11ff'
}

// isUnspaced reports whether r belongs to a script that does not put spaces between all words.
func isUnspaced(r rune) bool {
	const voiced, semiVoiced, longVowel = '\u3099', '\u309a', 'ー' // Hiragana and Katakana share these.
	return r >= '\u0e00' && (r == voiced || r == semiVoiced || r == longVowel ||
		unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul, unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar, unicode.Tibetan))
}

// lam is the last letter of the Arabic article.
const lam = "ل"

// articles are the forms of the Arabic article, alone and after the conjunctions and prepositions that are joined to it.
var articles = []string{"ال", "لل", "وال", "فال", "بال", "كال", "ولل", "فلل", "وبال", "فبال", "وكال"}

// followsArticle reports whether an offset of folded text is within a word, directly after its Arabic article.
func followsArticle(text []byte, at int) bool {
	if next, _ := utf8.DecodeRune(text[at:]); !bytes.HasSuffix(text[:at], []byte(lam)) || !unicode.IsLetter(next) {
		return false
	}
	return slices.ContainsFunc(articles, func(article string) bool {
		return bytes.HasSuffix(text[:at], []byte(article)) && isBoundary(text, at-len(article))
	})
}
