package comms

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// Each room also has exactly one valid name.
func TestRoomNameEncodesPrivacyAndMembers(t *testing.T) {
	long := strings.Repeat("x", MaxOwnName)
	for _, c := range []struct {
		room    string
		ok      bool
		private bool
		people  []string
		title   string // as displayed to ada
	}{
		{"board", true, false, nil, "board"},
		{"board~k3f9q2x7", true, true, nil, "board"},
		{strings.Repeat("b", 55) + "~k3f9q2x7", true, true, nil, strings.Repeat("b", 55)},
		{strings.Repeat("b", 56) + "~k3f9q2x7", false, true, nil, strings.Repeat("b", 56)},
		{"board~k3f9q2x", false, true, nil, "board"},
		{"board~k3f9q2-7", false, true, nil, "board"},
		{"~k3f9q2x7", false, true, nil, ""},
		{"ada+bob", true, true, []string{"ada", "bob"}, "bob"},
		{Conversation("zoe", "ada"), true, true, []string{"ada", "zoe"}, "zoe"},
		{Conversation("a"+long[1:], long), true, true, []string{"a" + long[1:], long}, "a" + long[1:] + "+" + long},
		{"bob+ada", false, true, []string{"bob", "ada"}, "bob"},
		{"ada+ada", false, true, []string{"ada", "ada"}, "ada"},
		{"ada+bob+eve", false, true, []string{"ada", "bob+eve"}, "bob+eve"},
		{"ada+", false, true, []string{"ada", ""}, ""},
		{"ada+x" + long, false, true, []string{"ada", "x" + long}, "x" + long},
		{"@ada", true, true, []string{"ada"}, "@ada"},
		{"@people", false, true, []string{"people"}, "@people"}, // the room that stores all accounts
		{"@", false, true, []string{""}, "@"},
		{"@ada+bob", false, true, []string{"ada+bob"}, "@ada+bob"},
		{"a@b", false, true, nil, "a@b"},
	} {
		if ok := CheckRoomName(c.room) == nil; ok != c.ok {
			t.Errorf("%q: valid is %v", c.room, ok)
		}
		if private, people, title := IsPrivate(c.room), RoomPeople(c.room), RoomTitle(c.room, "ada"); private != c.private || !slices.Equal(people, c.people) || title != c.title {
			t.Errorf("%q: private is %v, people are %q, title is %q", c.room, private, people, title)
		}
		line := AppendCommand(nil, SendMessage{Room: c.room, ID: "x.1", Content: "hi"})
		if _, ok := ViewSend(line); ok != c.ok {
			t.Errorf("%q: accepted by the fast path: %v", c.room, ok)
		}
	}
	result := NewPrivateRoom("board")
	if CheckRoomName(result) != nil || RoomTitle(result, "ada") != "board" || result == NewPrivateRoom("board") {
		t.Errorf("NewPrivateRoom returned %q", result)
	}
}

func TestHidePrivateRooms(t *testing.T) {
	const hidden = "(private room)"
	for text, want := range map[string]string{
		"ada+bob":                                hidden,
		"read px.17.ada+bob.m.2 at 5: damaged":   "read px.17." + hidden + ".m.2 at 5: damaged",
		"no such room: @ada":                     "no such room: " + hidden,
		"#board~k3f9q2x7 ends at 3, not 5":       "#" + hidden + " ends at 3, not 5",
		"nats://px@10.0.0.7:4222 and ~/px, #go+": "nats://px@10.0.0.7:4222 and ~/px, #go+",
	} {
		if got := HidePrivateRooms(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

// Marks that parse must survive a round trip.
func FuzzMarks(f *testing.F) {
	f.Add("general:900 go:12")
	f.Add("ada+bob:1 ada+bob:5")
	f.Add("go:900!41-60!700 go:650!1-60")
	f.Add("go:9!0-4")
	f.Add("go:-1")
	f.Fuzz(func(t *testing.T, text string) {
		m, err := ParseMarks(text)
		if err != nil {
			return
		}
		if again, err := ParseMarks(m.String()); err != nil || !reflect.DeepEqual(again, m) {
			t.Errorf("%q is %v, and then %v, %v", text, m, again, err)
		}
	})
}

// The owner of such a name could impersonate a room's shard.
func TestSystemNamesCannotBeRegistered(t *testing.T) {
	for _, name := range []string{accountsUser, NoticeUser, "p-x", "-px-"} {
		if CheckOwnName(name) == nil {
			t.Errorf("the name %s can be registered", name)
		}
	}
}

// Each part must be a valid fact.
func TestLargeMarksAreSplitAcrossFacts(t *testing.T) {
	marks := Marks{}
	for n := range 3000 {
		marks[fmt.Sprintf("%s%04d", strings.Repeat("a", 60), n)] = Mark{Read: MaxSeq}
	}
	facts, kept := marks.Facts(), 0
	for _, fact := range facts {
		read, err := ParseMarks(fact.Value)
		if err != nil || CheckFact(fact) != nil {
			t.Errorf("%s: %v, %v", fact.Key, err, CheckFact(fact))
		}
		kept += len(read)
	}
	if len(facts) != maxReadFacts || kept < 1700 {
		t.Errorf("%d facts keep %d positions", len(facts), kept)
	}
	for _, key := range []string{"read.1", "read.10", "read.", "read.x"} {
		if CheckFact(Fact{Key: key, Value: "go:1"}) == nil {
			t.Errorf("%s can be set", key)
		}
	}
	if empty := (Marks{}).Facts(); len(empty) != 1 || empty[0] != (Fact{Key: FactRead}) {
		t.Errorf("nothing read is kept as %+v", empty)
	}
}
