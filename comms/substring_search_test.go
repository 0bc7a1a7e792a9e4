package comms

import (
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"
)

func TestFinderMatchesLiterallyIgnoringCase(t *testing.T) {
	for _, c := range []struct{ want, text, found string }{
		{"lunch", "who is for Lunch?", "Lunch"},
		{"LUNCH", "lunch", "lunch"},
		{"100%", "it is 100 or 100%", "100%"},
		{"a_b", "axb a_b", "a_b"},
		{`it's "so"`, `well, it's "so"`, `it's "so"`},
		{"one\ntwo", "one two\nOne\nTwo", "One\nTwo"},
		{"grün", "GRÜN ist schön", "GRÜN"},
		{"привет", "ну, ПРИВЕТ!", "ПРИВЕТ"},
		{"οδος", "ΟΔΟΣ", "ΟΔΟΣ"},
		{"istanbul", "İstanbul", "İstanbul"},
		{"ISPARTA", "ısparta", "ısparta"},
		{"kelvin", "300 \u212aelvin", "\u212aelvin"},
		{"👍", "gut 👍🏽", "👍"},
		{"日本", "in 日本 heute", "日本"},
		{"aab", "aaab", "aab"},
		{"e", "é", ""},
		{"ss", "Straße", ""},
		{"a  b", "a b", ""},
		{"lunch", "lunc", ""},
		{"x", "", ""},
	} {
		from, to := NewFinder(c.want).Find(c.text)
		if found := c.text[max(from, 0):max(to, 0)]; found != c.found || (from < 0) != (c.found == "") {
			t.Errorf("%q in %q: found %q, want %q", c.want, c.text, found, c.found)
		}
	}
}

func TestFinderAgreesWithEqualFold(t *testing.T) {
	letters := rapid.SampledFrom([]rune("aAbBsſkK\u212aäÄσςΣ %_\n👍"))
	rapid.Check(t, func(t *rapid.T) {
		want := rapid.StringOfN(letters, 1, 4, -1).Draw(t, "want")
		text := rapid.StringOfN(letters, 0, 20, -1).Draw(t, "text")
		slow := -1
		for i := range text {
			end := i
			for range want {
				_, n := utf8.DecodeRuneInString(text[end:])
				end += n
			}
			if slow < 0 && strings.EqualFold(text[i:end], want) {
				slow = i
			}
		}
		if from, _ := NewFinder(want).Find(text); from != slow {
			t.Fatalf("%q in %q: at %d, want %d", want, text, from, slow)
		}
		if isIn := NewFinder(want).In(text); isIn != (slow >= 0) {
			t.Fatalf("%q in %q: In returned %t", want, text, isIn)
		}
	})
}

func BenchmarkFinder(b *testing.B) {
	text := strings.Repeat("13 of 271 partitions move on a join, and that is nearly the least there can be. ", 2)[:100]
	for _, want := range []string{"needle", "привет"} {
		b.Run(want, func(b *testing.B) {
			f := NewFinder(want)
			for b.Loop() {
				if f.In(text) {
					b.Fatal("found")
				}
			}
		})
	}
}
