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
