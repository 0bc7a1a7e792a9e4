package chattest

import (
	"errors"
	"testing"

	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// SaveProfile saves a profile of ada's for a cluster, with a read message, an unsent message and a draft.
func SaveProfile(t *testing.T, addr, cluster string) {
	t.Helper()
	p, err := profile.Open("ada@" + addr)
	if err != nil {
		t.Fatal(err)
	}
	p.SetCluster(cluster)
	if err := errors.Join(
		p.Save(state.Saved{
			User: "ada", Active: "go", Rooms: map[string]state.SavedRoom{"go": {Joined: true, Place: 1, Draft: "so "}},
			Outbox: []state.SavedMessage{{Room: "go", ID: "old.1", Text: "meant for A"}},
		}),
		p.SaveRoom("go", []comms.Record{{Kind: comms.KindMessage, Seq: 1, User: "bob", Content: "said in A"}}, 1),
		p.Close(), profile.SetPlace(addr, []string{addr}, cluster),
	); err != nil {
		t.Fatal(err)
	}
}
