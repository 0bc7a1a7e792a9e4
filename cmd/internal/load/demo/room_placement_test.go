package demo

import (
	"maps"
	"testing"

	"positivity-exchange/membership"
)

// placedOn returns the placement of the demo's rooms on the named shards.
func placedOn(t *testing.T, names ...string) placement {
	t.Helper()
	rooms, err := allRooms()
	if err != nil {
		t.Fatal(err)
	}
	var members []membership.Member
	for _, name := range names {
		members = append(members, membership.Member{Name: name})
	}
	p, table := placement{}, membership.NewTable(members)
	for _, room := range rooms {
		owner, _ := table.Owner(membership.Partition(room.Name))
		p[room.Name] = owner.Name + "@here"
	}
	return p
}

// TestEachShardHasRooms covers every subset of shards, because the host discovers shards only through their rooms.
func TestEachShardHasRooms(t *testing.T) {
	for set := 1; set < 1<<maxShards; set++ {
		var names []string
		for n := range maxShards {
			if set&(1<<n) != 0 {
				names = append(names, shardName(n+1))
			}
		}
		p := placedOn(t, names...)
		for _, name := range names {
			if !p.has(name+"@here") || len(p) != roomCount {
				t.Fatalf("of %v, %s has none of %d rooms", names, name, len(p))
			}
		}
	}
}

func TestPlacementSettlesAfterLastMove(t *testing.T) {
	before, after := placedOn(t, "s1", "s2"), placedOn(t, "s1", "s2", "s3")
	now, moved := maps.Clone(before), 0
	for room, owner := range after {
		if now[room] == owner {
			continue
		}
		now[room] = owner
		moved++
		if now.movedSince(before) != moved || now.isSettled(nil) != maps.Equal(now, after) {
			t.Fatalf("after %d moves: %d moved, at rest: %v", moved, now.movedSince(before), now.isSettled(nil))
		}
	}
	if !before.isSettled(nil) || (placement{Room: ""}).isSettled(nil) {
		t.Error("rooms are not at rest before, or one without an owner is")
	}
}
