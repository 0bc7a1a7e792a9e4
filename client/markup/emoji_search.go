package markup

import (
	"cmp"
	_ "embed"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/kyokomi/emoji/v2"
)

// Users know what they want to express, but rarely the :name: of its emoji. This file finds emoji by English keywords.

// emojiKeywords has a line for each emoji, the most used first. Its columns are the emoji without variation selectors,
// the keywords on which three independent lists agree, those on which two agree, and the other words of those lists.
//
//go:embed emoji_keywords.txt
var emojiKeywords string

// emojiEntry is an emoji with the words that find it. Each list of words has a space before and after every word.
type emojiEntry struct {
	symbol                                 string
	names, agreedWords, mainWords, anyWord string
}

// emojiMatch is how well a word fits an emoji. Lower is better.
type emojiMatch int

const (
	matchesName emojiMatch = iota
	matchesAgreedWord
	matchesMainWord
	matchesWord
	startsName
	matchesStem
	startsWord
	noMatch
)

// emojiIndex lists the emoji in the order of emojiKeywords, followed by those that have only names.
var emojiIndex = sync.OnceValue(func() (index []emojiEntry) {
	named := map[string]emojiEntry{}
	for name, symbol := range emoji.CodeMap() {
		symbol = strings.TrimSpace(symbol)
		key := strings.ReplaceAll(symbol, "\ufe0f", "")
		entry := named[key]
		entry.symbol = slices.MaxFunc([]string{entry.symbol, symbol}, compareLength)
		entry.names = cmp.Or(entry.names, " ") + strings.ToLower(strings.Trim(name, ":")) + " "
		named[key] = entry
	}
	for line := range strings.SplitSeq(emojiKeywords, "\n") {
		columns := strings.Split(line, "\t")
		if entry, isKnown := named[columns[0]]; isKnown {
			entry.agreedWords = " " + columns[1] + " "
			entry.mainWords = entry.agreedWords + columns[2] + " "
			entry.anyWord = entry.mainWords + columns[3] + strings.ReplaceAll(entry.names, "_", " ")
			index = append(index, entry)
			delete(named, columns[0])
		}
	}
	for _, key := range slices.Sorted(maps.Keys(named)) {
		index = append(index, named[key])
	}
	return index
})

func (e emojiEntry) match(word string) emojiMatch {
	isStem := func(suffix string) bool {
		stem, hasSuffix := strings.CutSuffix(word, suffix)
		if len(stem) < 6 { // Only a long stem may start a word, as in "congrats".
			stem += " "
		}
		return hasSuffix && len(stem) > 3 && strings.Contains(e.anyWord, " "+stem)
	}
	switch {
	case strings.Contains(e.names, " "+word+" "):
		return matchesName
	case strings.Contains(e.agreedWords, " "+word+" "):
		return matchesAgreedWord
	case strings.Contains(e.mainWords, " "+word+" "):
		return matchesMainWord
	case strings.Contains(e.anyWord, " "+word+" "):
		return matchesWord
	case strings.Contains(e.names, " "+word):
		return startsName
	case isStem("s"), isStem("ing"), isStem("ed"):
		return matchesStem
	case strings.Contains(e.anyWord, " "+word):
		return startsWord
	}
	return noMatch
}

// IsEmoticon reports whether a word is a face such as :DD, :xD, :-P or :Dx. That is a colon, an optional nose, and one
// repeated character. The start of an emoji's name, such as :zz, does not count.
func IsEmoticon(word string) bool {
	word = strings.ToLower(word)
	face, hasEyes := strings.CutPrefix(word, ":")
	mouth := strings.TrimSuffix(strings.TrimLeft(face, "-xo"), "x")
	isFace := mouth == "" || strings.Trim(mouth, mouth[:1]) == ""
	return hasEyes && isFace && EmojiWithPrefix(word) == ""
}

// SearchEmoji returns the emoji that have a name or keyword for each word of a query. Whole words come before the
// starts of words, and among equal matches the most used emoji comes first.
func SearchEmoji(query string) []string {
	words := strings.FieldsFunc(strings.ToLower(query), func(r rune) bool { return strings.ContainsRune(" _:", r) })
	if len(words) == 0 {
		return nil
	}
	name := strings.Join(words, "_")
	var found [noMatch + 1][]string
	for _, entry := range emojiIndex() {
		worst := matchesMainWord
		for i := 0; i < len(words) && worst != noMatch; i++ {
			worst = max(worst, entry.match(words[i]))
		}
		match := min(worst, entry.match(name))
		found[match] = append(found[match], entry.symbol)
	}
	return slices.Concat(found[:noMatch]...)
}
