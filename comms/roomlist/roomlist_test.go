package roomlist

import (
	"maps"
	"slices"
	"testing"

	"positivity-exchange/comms"
)

func TestParse(t *testing.T) {
	for fact, want := range map[comms.Fact]Entry{
		{Key: "joined.go", Value: "3:17"}:   {Room: "go", IsListed: true, Place: 3, After: 17},
		{Key: "joined.go", Value: "left"}:   {Room: "go", IsLeft: true},
		{Key: "joined.go"}:                  {Room: "go"},
		{Key: "room.ada+bob", Value: "yes"}: {Room: "ada+bob", IsListed: true},
		{Key: "room.ada+bob"}:               {Room: "ada+bob", IsLeft: true},
		{Key: "in.ada+bob", Value: "bob"}:   {Room: "ada+bob", IsListed: true},
		{Key: "in.ada+bob"}:                 {Room: "ada+bob", IsLeft: true},
		{Key: "joined.go", Value: "3:17x"}:  {},
		{Key: "room.go", Value: "yes"}:      {},
		{Key: "star.go", Value: "yes"}:      {},
	} {
		if got := Parse(fact); got != want {
			t.Errorf("%+v: got %+v, want %+v", fact, got, want)
		}
	}
}

func FuzzEntryRoundTrip(f *testing.F) {
	f.Add("joined.go", "3:17")
	f.Add("joined.go", "left")
	f.Add("in.ada+bob", "bob")
	f.Fuzz(func(t *testing.T, key, value string) {
		entry := Parse(comms.Fact{Key: key, Value: value})
		if again := Parse(entry.Fact()); again != entry {
			t.Errorf("got %+v after storing %+v", again, entry)
		}
	})
}

func TestNamed(t *testing.T) {
	for _, c := range []struct{ typed, user, want string }{
		{"#General", "ada", "general"},
		{" ＃go ", "", "go"},
		{"board~k3f9q2x7", "ada", "board~k3f9q2x7"},
		{"@Bob", "ada", "ada+bob"},
		{"#@ada", "bob", "ada+bob"},
		{"@ada", "ada", "@ada"},
		{"@bob", "", "@bob"},
		{"#Town Square", "ada", "Town Square"},
	} {
		if got := Named(c.typed, c.user); got != c.want {
			t.Errorf("%q for %q: got %q, want %q", c.typed, c.user, got, c.want)
		}
	}
}

func TestMembershipsIncludeClosedRooms(t *testing.T) {
	facts := []comms.Fact{
		{Key: "joined.go", Value: "1:0"}, {Key: "joined.tea", Value: "left"},
		{Key: "unlisted.ada+bob", Value: "#"},
		{Key: "unlisted.ada+cy", Value: "#"}, {Key: "in.ada+cy", Value: "cy"},
		{Key: "unlisted.go2", Value: "#"},
	}
	if got, want := Closed(facts), map[string]string{"ada+bob": "#"}; !maps.Equal(got, want) {
		t.Errorf("got the closed rooms %v, want %v", got, want)
	}
	if got, want := Memberships(facts), []string{"ada+bob", "ada+cy", "go"}; !slices.Equal(got, want) {
		t.Errorf("got the memberships %v, want %v", got, want)
	}
}
