package membership

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"
)

// Table is an immutable map from partitions to the shards that should own them. All nodes compute the same Table from
// the same shards and pins.
type Table struct {
	owners  []int32 // for each partition, its owner's index in shards; empty without shards
	shards  []Member
	version uint64
	pins    Pins   // partitions that are assigned to a named shard instead of by the hash ring; see pins.go
	ring    *Table // the table without pins; nil if this is that table
}

// Partition returns the partition that a room belongs to.
func Partition(room string) int { return int(xxhash.Sum64String(room) % Partitions) }

// Placed returns the nodes from which a table is built: the active shards. Shards that cannot reach storage are
// omitted, unless none would remain. A full disk affects all shards, and an empty table would not help.
func Placed(members []Member) []Member {
	var shards, cut []Member
	for _, m := range members {
		switch {
		case m.Role != RoleShard || m.State != StateActive:
		case m.Cut:
			cut = append(cut, m)
		default:
			shards = append(shards, m)
		}
	}
	if len(shards) == 0 {
		return cut
	}
	return shards
}

// NewTable builds the table for the given shards. Of several shards with the same name, the newest boot ID wins. Only
// the first Partitions names are used. Every node has the same table for these shards.
func NewTable(shards []Member) *Table {
	return newTable(shards, func(sorted []Member) []int32 { return assignWithSingleSort(xxhash.Sum64, sorted, Partitions) })
}

// newTable is NewTable with the function that assigns the partitions; see hashRing.assign.
func newTable(shards []Member, assign func([]Member) []int32) *Table {
	shards = slices.Clone(shards)
	slices.SortFunc(shards, func(a, b Member) int {
		if c := strings.Compare(a.Name, b.Name); c != 0 {
			return c
		}
		return strings.Compare(b.Boot, a.Boot)
	})
	shards = slices.CompactFunc(shards, func(a, b Member) bool { return a.Name == b.Name })
	if len(shards) > Partitions {
		shards = shards[:Partitions]
	}
	t := &Table{shards: shards, version: constantsHash()}
	digest := xxhash.New()
	for _, s := range shards {
		digest.WriteString(s.Name) //nolint:errcheck // never fails
		digest.Write([]byte{0})    //nolint:errcheck // never fails
	}
	t.version ^= digest.Sum64()
	if len(shards) == 0 {
		return t
	}
	t.owners = assign(shards)
	return t
}

// constantsHash returns a hash of the placement constants, which nodes compare before they join.
func constantsHash() uint64 {
	var b [20]byte
	binary.BigEndian.PutUint64(b[:], Partitions)
	binary.BigEndian.PutUint64(b[8:], ReplicationFactor)
	load := LoadFactor * 100
	binary.BigEndian.PutUint32(b[16:], uint32(load))
	return xxhash.Sum64(b[:])
}

// Owner returns the shard that should own partition, or false if there is none.
func (t *Table) Owner(partition int) (Member, bool) {
	if partition < 0 || partition >= len(t.owners) {
		return Member{}, false
	}
	return t.shards[t.owners[partition]], true
}

// Share returns the number of partitions that the named shard should own.
func (t *Table) Share(name string) (partitions int) {
	for _, i := range t.owners {
		if t.shards[i].Name == name {
			partitions++
		}
	}
	return partitions
}

// Version returns a hash of the shards' names, the pins in effect and the placement constants.
func (t *Table) Version() uint64 { return t.version }

// Shards returns the table's shards, sorted by name.
func (t *Table) Shards() []Member { return slices.Clone(t.shards) }
