package systemtest

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// TestReadMarksOfManyRoomsAreSyncedAndStored uses 1,000 rooms with long names, whose marks take 66 KB.
func TestReadMarksOfManyRoomsAreSyncedAndStored(t *testing.T) {
	router, key := useSharedCluster(t).router, newKey(t)
	t.Parallel()
	one, other := connectWithKey(t, "dora", key, router), connectWithKey(t, "dora", key, router)
	personal := comms.PersonalRoom("dora")
	if err := other.Join(t.Context(), personal, nil); err != nil {
		t.Fatal(err)
	}
	marks := comms.Marks{}
	for n := range 1000 {
		marks[fmt.Sprintf("%s-%04d", strings.Repeat("a", 55), n)] = comms.Mark{Read: uint64(100000 + n)}
	}
	if err := one.TellRead(t.Context(), marks); err != nil {
		t.Fatal(err)
	}
	heard := comms.Marks{}
	take := func(fact comms.Fact) {
		read, err := comms.ParseMarks(fact.Value)
		if err != nil || !fact.TellsRead() {
			t.Fatalf("%s: %v", fact.Key, err)
		}
		for room, mark := range read {
			heard[room] = heard[room].With(mark)
		}
	}
	awaitEvent(t, other, func(told client.FactTold) bool {
		take(told.Fact)
		return len(heard) == len(marks)
	})
	for _, fact := range marks.Facts() {
		if err := one.SetFact(t.Context(), personal, fact); err != nil {
			t.Fatal(err)
		}
	}
	kept, err := other.Facts(t.Context(), personal)
	if err != nil {
		t.Fatal(err)
	}
	clear(heard)
	for _, fact := range kept {
		take(fact)
	}
	if heard.String() != marks.String() {
		t.Errorf("%d of %d positions are kept", len(heard), len(marks))
	}
}

// TestClientsLearnOfUsersOtherClients covers direct and relayed clients. A user's only client does not broadcast read marks,
// so it must learn when another connects.
func TestClientsLearnOfUsersOtherClients(t *testing.T) {
	c, key := useSharedCluster(t), newKey(t)
	t.Parallel()
	personal := comms.PersonalRoom("thea")
	for _, routers := range [][2]string{{c.router, c.router}, {c.relay, c.relay}, {c.router, c.relay}} {
		var clients []*client.Session
		for n, router := range routers {
			s := connectWithKey(t, "thea", key, router)
			if err := s.Join(t.Context(), personal, nil); err != nil {
				t.Fatal(err)
			}
			clients = append(clients, s)
			for _, s := range clients {
				awaitEvent(t, s, func(told client.FactTold) bool { return told.Clients == n+1 })
			}
		}
		if err := clients[0].TellRead(t.Context(), comms.Marks{"go": {Read: 7}}); err != nil {
			t.Fatal(err)
		}
		awaitEvent(t, clients[1], func(told client.FactTold) bool { return told.Fact.Value == "go:7" })
		if err := clients[1].Close(); err != nil {
			t.Fatal(err)
		}
		awaitEvent(t, clients[0], func(told client.FactTold) bool { return told.Clients == 1 })
		if err := clients[0].Close(); err != nil {
			t.Fatal(err)
		}
	}
}
