package state

import (
	"slices"
	"testing"

	"positivity-exchange/client"
)

func TestOmitJoinsTracksUsersWithoutAddingLines(t *testing.T) {
	before := State{User: "ada", OmitJoins: true}.Apply(client.Presence{Room: "go", Joined: []string{"bob"}, Own: []string{"bob"}, Count: 1})
	after := before.Apply(client.Presence{Room: "go", Joined: []string{"eve"}, Left: []string{"bob"}, Own: []string{"eve"}, Count: 1})
	if r := after.Room("go"); len(r.Lines) != 0 || !slices.Equal(r.People(), []string{"eve"}) {
		t.Errorf("got %d lines and users %v, want no lines and eve", len(r.Lines), r.People())
	}
	if !after.Owned.Has("bob") || !after.Owned.Has("eve") || before.Owned.Has("eve") {
		t.Errorf("accounts changed from %v to %v, want from bob to bob and eve", before.Owned, after.Owned)
	}
}

func TestGroupShowsNoJoinsOrLeaves(t *testing.T) {
	const room = "group~aaaaaaaa"
	s := State{User: "ada"}.Apply(client.Joined{Room: room, Users: []string{"ada", "bob"}, Count: 2})
	s = s.Apply(client.Presence{Room: room, Joined: []string{"eve"}, Left: []string{"bob"}, Count: 2})
	if r := s.Room(room); len(r.Lines) != 0 || !r.Users.Has("eve") || r.Users.Has("bob") {
		t.Errorf("got %d lines and users %v, want no lines, ada and eve", len(r.Lines), r.Users)
	}
}
