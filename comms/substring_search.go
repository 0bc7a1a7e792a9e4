package comms

import (
	"strings"
	"unicode"
)

// Finder performs the substring search of SearchRoom. It is case-insensitive in every script, and treats the Turkish
// ı and İ as i. It does no other folding: é does not match e, and ß does not match ss.
type Finder struct {
	variants      [][]string // case variants of each character of the query
	first, second [256]bool  // possible first and second bytes of a match
}

// NewFinder returns a Finder that searches for text, which must not be empty.
func NewFinder(text string) *Finder {
	f := &Finder{}
	for _, r := range text {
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
			if to := f.matchEnd(s, from); to >= 0 {
				return from, to
			}
		}
	}
	return -1, -1
}

// In reports whether s contains a match.
func (f *Finder) In(s string) bool {
	from, _ := f.Find(s)
	return from >= 0
}

// matchEnd returns the end of the match that starts at s[at], or -1 if none starts there.
func (f *Finder) matchEnd(s string, at int) int {
next:
	for _, same := range f.variants {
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
