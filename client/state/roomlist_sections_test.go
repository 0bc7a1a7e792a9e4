package state

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/comms"
)

// withSections takes pairs of a room and its value of comms.FactStar.
func withSections(st State, pairs ...string) State {
	for pair := range slices.Chunk(pairs, 2) {
		st = st.WithFact(comms.Fact{Key: comms.FactStar + pair[0], Value: pair[1]})
	}
	return st
}

func TestSectionsOrderTheList(t *testing.T) {
	for name, c := range map[string]struct {
		sections []string
		want     string
	}{
		"after the stars":           {[]string{"music", "A", "tea", Starred}, "tea music general go ada+bob ada+mia"},
		"with a conversation":       {[]string{"ada+mia", "Work", "tea", "Work"}, "tea ada+mia general go music ada+bob"},
		"ignoring case":             {[]string{"go", "Zoo", "tea", "art"}, "tea go general music ada+bob ada+mia"},
		"ignoring accents":          {[]string{"go", "Zoo", "tea", "Été"}, "tea go general music ada+bob ada+mia"},
		"numbers by their values":   {[]string{"go", "10 late", "tea", "9 early"}, "tea go general music ada+bob ada+mia"},
		"a room that is not listed": {[]string{"other", "Work"}, "general go music tea ada+bob ada+mia"},
	} {
		st := withSections(stateWithRoomList(), c.sections...)
		for _, st.NewFirst = range []bool{false, true} {
			if got := names(st); got != c.want {
				t.Errorf("%s, with unread first %t: %s, want %s", name, st.NewFirst, got, c.want)
			}
		}
	}
}

func TestKeysFollowTheSections(t *testing.T) {
	st := withSections(stateWithRoomList(), "tea", "Work", "go", "Work", "ada+mia", "Art")
	if got := st.At(0) + " " + st.Next(-1) + " " + st.Next(1) + " " + st.Next(2); got != "ada+mia ada+mia tea general" {
		t.Errorf("the first room and the neighbours of #go are %s", got)
	}
	if got, want := names(st.Move(99)), "ada+mia tea go general music ada+bob"; got != want {
		t.Errorf("after moving #go down: %s, want %s", got, want)
	}
	st = st.Apply(textMessage("general", "bob", "hi", 1)).Apply(textMessage("tea", "bob", "hi", 1))
	if got, _ := st.NextUnread(); got != "tea" {
		t.Errorf("the next unread room is %s, want tea", got)
	}
}

// Two devices can create names that sort alike, such as "Work" and "work". Each section must still be in one piece.
func TestEachSectionIsListedOnce(t *testing.T) {
	values := []string{"", Starred, "Work", "work", "1", "01", "10", "Rooms", "仕事", "🎉"}
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		st := stateWithRoomList()
		st.NewFirst, st.ByName = seed%2 == 0, seed%3 == 0
		for i := range 50 {
			room := fmt.Sprint("r", i)
			st = withSections(st.Take(room), room, values[random.IntN(len(values))])
			if random.IntN(3) == 0 {
				st = st.Apply(textMessage(room, "bob", "hi", 1))
			}
		}
		var order []Section
		for _, r := range st.Mine() {
			order = append(order, st.Section(r))
		}
		if len(order) != len(st.Rooms) {
			t.Fatalf("seed %d: %d of %d rooms are listed", seed, len(order), len(st.Rooms))
		}
		order = slices.Compact(order)
		for i, section := range order {
			if slices.Contains(order[:i], section) || (i > 0 && section.Kind < order[i-1].Kind) {
				t.Fatalf("seed %d: the sections are %v", seed, order)
			}
		}
	}
}

func TestSectionDisappearsWithItsLastRoom(t *testing.T) {
	st := withSections(stateWithRoomList(), "go", "Work", "tea", "art", "music", Starred, "general", "Old", "general", "")
	if got := strings.Join(st.Personal.SectionNames(), " "); got != "art Work" {
		t.Errorf("the sections are %s, want art Work", got)
	}
	st = st.WithFact(comms.Fact{Key: comms.FactJoined + "tea", Value: "left"})
	if got := strings.Join(st.Personal.SectionNames(), " "); got != "Work" {
		t.Errorf("after leaving #tea, the sections are %s, want Work", got)
	}
}
