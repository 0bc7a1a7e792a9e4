package membership

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// Pins maps partitions to the names of the shards that should own them, regardless of the hash ring.
type Pins map[int]string

// WithPins returns a table in which each pinned partition belongs to its shard, if the table has that shard. A pin
// therefore has no effect while its shard is down or draining. All other partitions follow the hash ring.
func (t *Table) WithPins(pins Pins) *Table {
	t = t.Ring()
	pinned := &Table{owners: slices.Clone(t.owners), shards: t.shards, version: t.version, pins: pins, ring: t}
	for partition, name := range pins {
		i := indexOfShard(t.shards, name)
		if i >= 0 && partition >= 0 && partition < len(t.owners) {
			pinned.owners[partition] = int32(i)
			pinned.version ^= xxhash.Sum64String(fmt.Sprint(partition, " ", name))
		}
	}
	return pinned
}

// Ring returns the table without any pins.
func (t *Table) Ring() *Table { return cmp.Or(t.ring, t) }

// Pinned returns the name of the shard that a partition is pinned to, even if the table lacks that shard. It returns ""
// if the partition is not pinned.
func (t *Table) Pinned(partition int) string { return t.pins[partition] }

// SetPins applies pins to the partition table, now and after every change of the shards. The caller must not modify
// the map afterwards.
func (c *Cluster) SetPins(pins Pins) {
	c.rebuilding.Lock()
	defer c.rebuilding.Unlock()
	if maps.Equal(pins, c.pins) {
		return
	}
	c.pins = pins
	c.table.Store(c.Table().WithPins(pins))
	c.signalWatchers()
}
