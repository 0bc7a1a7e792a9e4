package state

import (
	"encoding/json"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"positivity-exchange/client/state/pending"
)

func TestEncodeWithinDropsLeastImportantFirst(t *testing.T) {
	long := strings.Repeat("x", 900)
	saved := Saved{
		Active: "go",
		Rooms:  map[string]SavedRoom{"go": {Joined: true, Draft: "a draft", Read: 7}, "tea": {Draft: long}},
		Outbox: []SavedMessage{{Room: "go", ID: "x.1", Text: "hello"}, {Room: "go", ID: "x.2", Text: long + "!"}},
	}
	for _, c := range []struct {
		most int
		want string // what is kept: (g)o and (t)ea drafts, messages 1 and 2
	}{{5000, "gt12"}, {2000, "gt12"}, {1500, "gt1"}, {1000, "g1"}} {
		text, kept := saved.EncodeWithin(c.most)
		got := ""
		for _, part := range []struct{ letter, text string }{{"g", "a draft"}, {"t", `"draft":"xxx`}, {"1", "hello"}, {"2", "x!"}} {
			if strings.Contains(text, part.text) {
				got += part.letter
			}
		}
		var read Saved
		if err := json.Unmarshal([]byte(text), &read); err != nil || read.Fingerprint() != kept.Fingerprint() || got != c.want || len(text) > c.most {
			t.Errorf("of %d bytes: %s, want %s; %v", c.most, got, c.want, err)
		}
	}
}

func TestEncodeWithinRespectsLimit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		saved := Saved{User: "ada", Active: "go", Rooms: map[string]SavedRoom{}}
		for _, name := range rapid.SliceOfN(rapid.StringMatching("[a-z]{1,64}"), 0, 40).Draw(t, "rooms") {
			saved.Rooms[name] = SavedRoom{Draft: rapid.String().Draw(t, "draft"), Read: 5, Visited: true}
			saved.Outbox = append(saved.Outbox, SavedMessage{Room: name, ID: name + ".1", Text: rapid.String().Draw(t, "text")})
		}
		if text, _ := saved.EncodeWithin(1000); len(text) > 1000 {
			t.Fatalf("%d bytes: %s", len(text), text)
		}
	})
}

func TestTypedTextOutlastsRoomsAndSettings(t *testing.T) {
	saved := Saved{
		Active: "go", Settings: strings.Repeat("#", 1000), Rooms: map[string]SavedRoom{"tea": {Draft: "a draft"}},
		Outbox: []SavedMessage{{Room: "go", ID: "x.1", Text: "hello"}}, NotSent: []pending.NotSent{{For: "#og", Line: "a line"}},
	}
	for i := range 60 {
		saved.Rooms[strings.Repeat("r", i+1)] = SavedRoom{Joined: true, Place: i + 1, Read: 7}
	}
	if text, kept := saved.EncodeWithin(1000); saved.DescribeUnsaved(kept) != "" {
		t.Errorf("%s lacks %s", text, saved.DescribeUnsaved(kept))
	}
}
