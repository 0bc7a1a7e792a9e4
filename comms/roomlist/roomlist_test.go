package roomlist

import (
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
