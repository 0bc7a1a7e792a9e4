package state

import (
	"slices"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// The keys for the next room and for a list position select only joined rooms, in an order that survives a restart.
func TestRoomNavigationSkipsUnjoinedRooms(t *testing.T) {
	s := stateInRoom("tea").WithRooms([]comms.Room{{Name: "art"}, {Name: "zoo"}}).Apply(client.Joined{Room: "go"})
	order := func(s State) (names []string) {
		for _, r := range s.Rooms {
			names = append(names, r.Name)
		}
		return names
	}
	want := []string{"tea", "go", "art", "zoo"}
	if got := order(s); !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	if s.Next(1) != "go" || s.Next(2) != "tea" || s.Next(-1) != "go" || s.At(1) != "go" || s.At(2) != "" {
		t.Errorf("next %q, then %q, at 2 %q", s.Next(1), s.Next(2), s.At(2))
	}
	back := State{Now: noon}.Restore(s.Save()).WithRooms([]comms.Room{{Name: "art"}, {Name: "zoo"}})
	back = back.Apply(client.Joined{Room: "go"}).Apply(client.Joined{Room: "tea"}) // the order of responses does not matter
	if got := order(back); !slices.Equal(got, want) {
		t.Errorf("after a restart %v, want %v", got, want)
	}
	if s = s.Apply(client.Left{Room: "tea"}); s.Room("tea").Place != 0 || s.Save().Rooms["tea"].Joined {
		t.Error("the room is still joined after leaving")
	}
}

// The room leaves no trace, and the previous room becomes active.
func TestForgetNonexistentRoom(t *testing.T) {
	s := stateInRoom("go").Open("typo").Forget("typo")
	if s.Room("typo") != nil || s.Active != "go" || s.Previous != "" {
		t.Errorf("active %q, previous %q", s.Active, s.Previous)
	}
	s = s.Open("typo").Queue(client.Pending{Room: "typo", ID: "1", Content: "words"}).Forget("typo")
	if s.Active != "typo" {
		t.Error("what was written is out of sight")
	}
	if s = s.WithRooms([]comms.Room{{Name: "\x1b[2J"}, {Name: "Ab"}}); len(s.Rooms) != 2 {
		t.Errorf("%d rooms", len(s.Rooms))
	}
}
