package command

import (
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

func stateWithSections() state.State {
	return state.State{User: "ada"}.WithPersonal([]comms.Fact{
		{Key: "star.go", Value: "Work"}, {Key: "star.ada+bob", Value: "Work"}, {Key: "star.tea", Value: "Free time"},
		{Key: "star.old", Value: "Work"}, {Key: "joined.old", Value: "left"}, {Key: "star.news", Value: state.Starred},
	})
}

func TestSectionArguments(t *testing.T) {
	for _, c := range []struct{ room, args, rooms, value, err string }{
		{room: "art", args: "Hobbies", rooms: "art", value: "Hobbies"},
		{room: "art", args: "FREE \t time", rooms: "art", value: "Free time"},
		{room: "art", args: "<b>仕事</b> 🎉", rooms: "art", value: "<b>仕事</b> 🎉"},
		{room: "art", args: "yes", rooms: "art", value: "Yes"},
		{room: "art", args: "starred", rooms: "art", value: state.Starred},
		{room: "art", args: "-- off", rooms: "art", value: "off"},
		{room: "art", args: "-- rename me", rooms: "art", value: "rename me"},
		{room: "go", args: "off", rooms: "go"},
		{room: "go", args: "OFF", rooms: "go"},
		{room: "go", args: "rename Day job", rooms: "ada+bob old go", value: "Day job"},
		{room: "go", args: "rename WORK", rooms: "ada+bob old go", value: "WORK"},
		{room: "go", args: "rename free time", rooms: "ada+bob old go", value: "Free time"},
		{room: "go", args: "rename", err: "requires a name"},
		{room: "art", args: "rename Hobbies", err: "open one of its rooms"},
		{room: "news", args: "rename Hobbies", err: "open one of its rooms"},
		{room: "art", args: "--", err: "requires a name"},
		{room: "art", args: "rooms", err: "built-in section"},
		{room: "art", args: "Direct Messages", err: "built-in section"},
		{room: "art", args: "\u200b", err: "visible text"},
		{room: "art", args: strings.Repeat("x", 41), err: "41 characters; 40 are allowed"},
	} {
		change, err := planSection(stateWithSections().Personal, c.room, "#"+c.room, c.args)
		rooms := strings.Join(change.rooms, " ")
		switch {
		case c.err != "" && (err == nil || !strings.Contains(err.Error(), c.err)):
			t.Errorf("/section %s in #%s: got the error %v, want %q", c.args, c.room, err, c.err)
		case c.err == "" && (err != nil || rooms != c.rooms || change.value != c.value):
			t.Errorf("/section %s in #%s stores %q for %s (%v), want %q for %s", c.args, c.room, change.value, rooms, err, c.value, c.rooms)
		}
	}
}

func TestSectionsAreListedAndCompleted(t *testing.T) {
	st := stateWithSections()
	got, want := listSections(st.Personal, state.State{LineMode: true}), []string{"Free time: #tea", "Work: ada+bob, #go"}
	if !slices.Equal(got, want) {
		t.Errorf("the list is %q, want %q", got, want)
	}
	if _, got := Completions(st, "/section fr"); !slices.Equal(got, []string{"Free time"}) {
		t.Errorf("the completions are %q", got)
	}
}

// FuzzSectionArguments checks that /section stores only what servers accept, and never stars a room by accident.
func FuzzSectionArguments(f *testing.F) {
	for _, args := range []string{"Work", "yes", " yes", "-- yes", "rename  yes", "off", "a\u202eb", "\xff"} {
		f.Add(args)
	}
	personal := stateWithSections().Personal
	f.Fuzz(func(t *testing.T, args string) {
		change, err := planSection(personal, "go", "#go", args)
		if err != nil {
			return
		}
		if err := comms.CheckFact(comms.Fact{Key: "star.go", Value: change.value}); err != nil {
			t.Errorf("%q stores %q: %v", args, change.value, err)
		}
		if change.value == state.Starred && !strings.Contains(strings.ToUpper(args), "STARRED") {
			t.Errorf("%q stars the room", args)
		}
	})
}
