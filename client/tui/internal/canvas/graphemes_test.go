package canvas

import (
	"slices"
	"testing"

	"github.com/rivo/uniseg"
	"pgregory.net/rapid"
)

// TestClustersAreThoseOfUnicode, whatever stands beside what: marks, flags, families, line ends.
func TestClustersAreThoseOfUnicode(t *testing.T) {
	type cluster struct {
		text    string
		columns int
	}
	parts := []string{"a", "~", " ", "1", "#", "\n", "\r", "\r\n", "\t", "é", "e\u0301", "\u0301", "\ufe0f", "\u20e3", "\u200d", "日", "👍", "👩‍👧", "🇩", "🇪", "👍🏽", "각", "\u1100", "\u0600", "©", "\x7f", "\xff", "क्ष"}
	rapid.Check(t, func(t *rapid.T) {
		text := ""
		for _, part := range rapid.SliceOfN(rapid.SampledFrom(parts), 0, 12).Draw(t, "parts") {
			text += part
		}
		var got, want []cluster
		for one, columns := range Clusters(text) {
			got = append(got, cluster{one, columns})
		}
		for g := uniseg.NewGraphemes(text); g.Next(); {
			want = append(want, cluster{g.Str(), g.Width()})
		}
		if !slices.Equal(got, want) {
			t.Fatalf("%q has the clusters %v, want %v", text, got, want)
		}
		if TextWidth(text) != uniseg.StringWidth(text) {
			t.Fatalf("%q has %d columns, want %d", text, TextWidth(text), uniseg.StringWidth(text))
		}
	})
}
