package canvas

import (
	"testing"

	"github.com/rivo/uniseg"
	"pgregory.net/rapid"
)

func TestNamesAreToldApart(t *testing.T) {
	for _, c := range []struct {
		width int
		want  map[string]string // by whole name
	}{
		{12, map[string]string{"build-frontend-east": "build-…-east", "build-frontend-west": "build-…-west", "ada": "ada"}},
		{10, map[string]string{"build-frontend-east": "build-fro…", "bob": "bob"}},
		{10, map[string]string{"konstantin": "konstantin", "konstantina": "konst…tina", "konstantine": "konst…tine"}},
		{6, map[string]string{"aaaaaaaXbbbbbbb": "…Xbbb…", "aaaaaaaYbbbbbbb": "…Ybbb…"}},
		{6, map[string]string{"日本語日本語東": "日…東", "日本語日本語西": "日…西"}},
	} {
		var names []string
		for name := range c.want {
			names = append(names, name)
		}
		for name, got := range ShortNames(names, c.width) {
			if got != c.want[name] {
				t.Errorf("%s in %d columns: %s, want %s", name, c.width, got, c.want[name])
			}
		}
	}
}

// TestNoTwoNamesLookTheSame, whatever they are, and none is too wide.
func TestNoTwoNamesLookTheSame(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		name := rapid.StringMatching(`(build-|a{3,9})?[ab]{0,9}(-[ab]{1,9})?[ab1]`)
		one, other := name.Draw(t, "one"), name.Draw(t, "other")
		width := rapid.IntRange(4, 20).Draw(t, "width")
		shown := ShortNames([]string{one, other, one}, width)
		if one != other && shown[one] == shown[other] || uniseg.StringWidth(shown[one]) > width {
			t.Fatalf("%s and %s in %d columns: %s and %s", one, other, width, shown[one], shown[other])
		}
	})
}
