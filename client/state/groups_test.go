package state

import "testing"

func TestGroupOfOnlyTheUserHasAReadableName(t *testing.T) {
	const room = "group~abcdefgh"
	s := State{User: "bob"}
	s.Rooms = []*Room{{Name: room, Group: Group{Members: Names{"bob"}}}}
	if got := s.Label(room); got != "bob (only you)" {
		t.Errorf("got %q", got)
	}
}
