package wordsearch

import (
	"slices"
	"testing"

	"positivity-exchange/comms"
)

// A key that a match lacks would make an index hide that match.
func FuzzMatchesHaveAllKeys(f *testing.F) {
	for _, seed := range [][2]string{
		{"deploy", "The DEPLOYMENT"}, {"joao", "João!"}, {"議事録", "昨日の議*事*録です"}, {`"c++ build"`, "C++, build"},
		{"strasse", "Straße"}, {"foo.bar", "see foo.*bar*baz"}, {"한글", "한글날"}, {"abc", "日本abcd"}, {"ภาษา", "ภาษาไทย"},
	} {
		f.Add(seed[0], seed[1])
	}
	f.Fuzz(func(t *testing.T, terms, text string) {
		r := comms.Record{User: "ada", Content: text}
		filter := NewFilter("", comms.WordQuery{Terms: terms, Author: "ada"})
		if comms.CheckSearchText(terms) != nil || !filter.Matches(r) {
			return
		}
		var has KeySet
		has.Add(r)
		for _, key := range filter.Keys() {
			if !slices.Contains(has.Keys, key) {
				t.Fatalf("%q matches %q, but lacks one of its keys", text, terms)
			}
		}
	})
}
