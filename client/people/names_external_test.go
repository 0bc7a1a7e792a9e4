package people

import (
	"strings"
	"testing"

	"positivity-exchange/comms"
)

func TestDisplayNameNeitherHidesNorFakesTheExternalMark(t *testing.T) {
	for _, c := range []struct {
		display, name, short, label string
		isExternal                  bool
	}{
		{"", "pri [external]", "pri [external]", "[external]", true},
		{"Priya Sharma", "Priya Sharma [external]", "Priya [external]", "[external] Priya Sharma", true},
		{strings.Repeat("a", 40), "pri [external]", "pri [external]", "[external] " + strings.Repeat("a", 40), true},
		{"Priya [external]", "Priya external", "Priya", "Priya external", false},
		{"［ЕXTERNAL］ Priya", "ЕXTERNAL Priya", "ЕXTERNAL", "ЕXTERNAL Priya", false},
		{"Priya [HR]", "pri (Priya [HR])", "pri", "Priya [HR]", false},
	} {
		var cache Cache
		cache.store([]string{"pri"}, []comms.Profile{{User: "pri", Name: c.display, External: c.isExternal}})
		got := [3]string{cache.Name("pri"), cache.ShortName("pri"), cache.Get("pri").Label()}
		if want := [3]string{c.name, c.short, c.label}; got != want {
			t.Errorf("%q: got %q, want %q", c.display, got, want)
		}
	}
}
