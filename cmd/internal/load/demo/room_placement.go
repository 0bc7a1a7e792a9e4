package demo

import (
	"maps"
	"slices"
	"strings"

	"positivity-exchange/membership"
)

// placement maps each room to its owner as its clients observed it, in the form name@addr.
type placement map[string]string

// shardOf returns the name of the shard that serves a room.
func (p placement) shardOf(room string) string {
	name, _, _ := strings.Cut(p[room], "@")
	return name
}

// has reports whether an owner serves any room.
func (p placement) has(owner string) bool {
	return slices.Contains(slices.Collect(maps.Values(p)), owner)
}

// isSettled reports whether each room is served by the shard to which a partition table of the currently observed
// shards assigns it. Otherwise some rooms have yet to move.
func (p placement) isSettled(pins membership.Pins) bool {
	var owners []membership.Member
	for room := range p {
		owners = append(owners, membership.Member{Name: p.shardOf(room)})
	}
	table := membership.NewTable(owners).WithPins(pins)
	for room := range p {
		if want, _ := table.Owner(membership.Partition(room)); want.Name == "" || want.Name != p.shardOf(room) {
			return false
		}
	}
	return true
}

// movedSince counts the rooms that have another owner than before.
func (p placement) movedSince(before placement) (n int) {
	for room, owner := range p {
		if owner != before[room] {
			n++
		}
	}
	return n
}
