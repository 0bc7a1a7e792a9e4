package wordsearch

import (
	"bytes"
	"slices"
	"unicode/utf8"

	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// A key is the hash of a property of a record, such as a word prefix or the author. A record that matches a Filter has
// all of the filter's keys, so an index of keys can rule records out.

// prefixLengths has a bit for each length, in characters, at which the prefix of a word is a key. Shorter prefixes
// occur almost everywhere, and more lengths would enlarge the index.
const prefixLengths uint64 = 1<<3 | 1<<4 | 1<<5 | 1<<7 | 1<<10

// Seeds that keep the keys of different properties apart.
const (
	seedCharacter uint64 = (iota + 1) << 40
	seedAuthor
	seedLink
	seedFile
)

// KeySet collects the keys of records. The zero value is empty.
type KeySet struct {
	Keys   []uint64 // may contain duplicates
	folded []byte
}

// Reset empties the set.
func (s *KeySet) Reset() { s.Keys = s.Keys[:0] }

// Add adds the keys of a record.
func (s *KeySet) Add(r comms.Record) {
	defer contain.Recover(nil)
	contain.Inject("index", r.Content)
	if r.Content == "" {
		return
	}
	s.folded = appendFolded(s.folded[:0], r.Content)
	s.addText(s.folded)
	s.addNouns(s.folded)
	s.addConditions(comms.WordQuery{Author: r.User, Link: hasLink(&r), File: hasFile(&r)})
}

// Keys returns keys that every matching record has, the rarer ones first. A substring search has none.
func (f *Filter) Keys() []uint64 {
	if f.literal != nil {
		return nil
	}
	return f.WordKeys()
}

// Substring returns the finder of the substring that matches regardless of any words, or nil if there is none.
func (f *Filter) Substring() *comms.Finder { return f.literal }

// WordKeys returns the keys of the records that match without containing the Substring.
func (f *Filter) WordKeys() []uint64 {
	var s KeySet
	s.addConditions(f.query)
	for _, t := range f.terms {
		for _, word := range t.words {
			s.addText(word)
		}
	}
	slices.Reverse(s.Keys)
	return s.Keys
}

func (s *KeySet) addConditions(q comms.WordQuery) {
	if q.Author != "" {
		s.addProperty(seedAuthor, q.Author)
	}
	if q.Link {
		s.addProperty(seedLink, "")
	}
	if q.File {
		s.addProperty(seedFile, "")
	}
}

// addProperty adds two keys, because a query may have no others, and one alone has too many false positives.
func (s *KeySet) addProperty(hash uint64, value string) {
	for _, r := range value {
		hash = mix(hash, r)
	}
	s.Keys = append(s.Keys, mix(hash, 0), mix(hash, 1))
}

// addText adds the word prefixes of folded text. In scripts without spaces, where a match may start anywhere, it adds
// each character and each pair instead.
func (s *KeySet) addText(folded []byte) {
	var prefix, previous uint64 // hashes of the current word so far, and of the preceding unspaced character
	length := 0
	for _, r := range string(folded) {
		isASCII := r < utf8.RuneSelf
		isASCIIWordRune := 'a' <= r && r <= 'z' || '0' <= r && r <= '9'
		switch {
		case !isASCII && isUnspaced(r):
			if previous != 0 {
				s.Keys = append(s.Keys, mix(previous, r))
			}
			prefix, length, previous = 0, 0, mix(seedCharacter, r)
			s.Keys = append(s.Keys, previous)
		case isASCIIWordRune, !isASCII && isWordRune(r):
			prefix, length, previous = mix(prefix, r), length+1, 0
			if prefixLengths>>length&1 != 0 {
				s.Keys = append(s.Keys, prefix)
			}
		case isMarker(r): // Clients may hide it, so it does not separate a pair.
			prefix, length = 0, 0
		default:
			prefix, length, previous = 0, 0, 0
		}
	}
}

// addNouns adds the prefixes of the words that follow an Arabic article in folded text.
func (s *KeySet) addNouns(folded []byte) {
	for at := 0; ; {
		i := bytes.Index(folded[at:], []byte(lam))
		if i < 0 {
			return
		}
		if at += i + len(lam); followsArticle(folded, at) {
			noun := folded[at:]
			if end := bytes.IndexFunc(noun, func(r rune) bool { return !isWordRune(r) }); end >= 0 {
				noun = noun[:end]
			}
			s.addText(noun)
		}
	}
}

func isMarker(r rune) bool { return r == '*' || r == '_' || r == '~' || r == '`' }

// mix returns the hash of a text, given the hash of all but its last character.
func mix(hash uint64, last rune) uint64 {
	hash = (hash ^ uint64(last)) * 0x9e3779b97f4a7c15
	return hash ^ hash>>29
}
