package comms

import (
	"slices"
	"strings"
	"unicode"
)

// Finder performs the substring search of SearchRoom. It is case-insensitive in every script, and treats the Turkish
// ı and İ as i. It does no other folding: é does not match e, and ß does not match ss.
type Finder struct {
	variants      [][]string // case variants of each character of the query
	first, second [256]bool  // possible first and second bytes of a match
	rarest        int        // index of the character that is likely to occur least often
}

// commonCharacters is in descending order of frequency in English text.
const commonCharacters = " etaoinshrdlcumwfgypbvk.,0123456789"

// NewFinder returns a Finder that searches for text, which must not be empty.
func NewFinder(text string) *Finder {
	f := &Finder{}
	best := 0
	for _, r := range text {
		lower := unicode.ToLower(r)
		if rank := strings.IndexRune(commonCharacters+string(lower), lower); rank > best {
			best, f.rarest = rank, len(f.variants)
		}
		f.variants = append(f.variants, caseVariants(r))
	}
	for _, c := range f.variants[0] {
		f.first[c[0]] = true
		switch {
		case len(c) > 1:
			f.second[c[1]] = true
		case len(f.variants) == 1: // The query is a single byte, so any second byte is possible.
			for b := range f.second {
				f.second[b] = true
			}
		default:
			for _, next := range f.variants[1] {
				f.second[next[0]] = true
			}
		}
	}
	return f
}

// caseVariants returns r in all its letter cases.
func caseVariants(r rune) []string {
	if strings.ContainsRune("iIıİ", r) {
		return []string{"i", "I", "ı", "İ"}
	}
	same := []string{string(r)}
	for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
		same = append(same, string(other))
	}
	return same
}

// Find returns the bounds of the first match, s[from:to], or -1, -1 if there is none.
func (f *Finder) Find(s string) (from, to int) {
	for from := range len(s) {
		if f.first[s[from]] && (from+1 == len(s) || f.second[s[from+1]]) {
			if to := matchEnd(s, from, f.variants); to >= 0 {
				return from, to
			}
		}
	}
	return -1, -1
}

// In reports whether s contains a match.
func (f *Finder) In(s string) bool {
	for _, c := range f.variants[f.rarest] { // strings.Index skips the other characters much faster than Find.
		for at := 0; ; at += len(c) {
			i := strings.Index(s[at:], c)
			if i < 0 {
				break
			}
			at += i
			if matchEnd(s, at, f.variants[f.rarest:]) >= 0 && endsWith(s[:at], f.variants[:f.rarest]) {
				return true
			}
		}
	}
	return false
}

func endsWith(s string, variants [][]string) bool {
	for _, same := range slices.Backward(variants) {
		i := slices.IndexFunc(same, func(c string) bool { return strings.HasSuffix(s, c) })
		if i < 0 {
			return false
		}
		s = s[:len(s)-len(same[i])]
	}
	return true
}

// matchEnd returns the end of the match that starts at s[at], or -1 if none starts there.
func matchEnd(s string, at int, variants [][]string) int {
next:
	for _, same := range variants {
		for _, c := range same {
			if strings.HasPrefix(s[at:], c) {
				at += len(c)
				continue next
			}
		}
		return -1
	}
	return at
}
