package accounts

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/comms"
)

// pinPrefix begins the key of a partition's pin. The partition's number follows. The value is the shard's name and the
// room's name, separated by a space, or empty once the pin is removed. The key cannot collide with a username.
const pinPrefix = "@pin."

// pinFact returns the stored form of a pin.
func pinFact(pin comms.PartitionPin) comms.Fact {
	fact := comms.Fact{Key: pinPrefix + strconv.Itoa(pin.Partition)}
	if pin.Shard != "" {
		fact.Value = strings.TrimSpace(pin.Shard + " " + pin.Room)
	}
	return fact
}

// applyPin stores or removes a pin. The caller holds d.mu.
func (d *Directory) applyPin(fact comms.Fact) {
	partition, err := strconv.Atoi(strings.TrimPrefix(fact.Key, pinPrefix))
	if err != nil {
		return
	}
	delete(d.pins, partition)
	if shard, room, _ := strings.Cut(fact.Value, " "); shard != "" {
		d.pins[partition] = comms.PartitionPin{Partition: partition, Shard: shard, Room: room}
	}
}

// ChangePin returns the record that stores a pin, or that removes it if pin.Shard is empty. The record's key is "" if
// nothing would change.
func (d *Directory) ChangePin(pin comms.PartitionPin) comms.Fact {
	d.mu.RLock()
	defer d.mu.RUnlock()
	if d.pins[pin.Partition].Shard == pin.Shard {
		return comms.Fact{}
	}
	if comms.IsPrivate(pin.Room) { // Any guest can list the pins.
		pin.Room = ""
	}
	return pinFact(pin)
}

// Pins returns all pins, sorted by partition.
func (d *Directory) Pins() []comms.PartitionPin {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return slices.SortedFunc(maps.Values(d.pins), func(a, b comms.PartitionPin) int { return cmp.Compare(a.Partition, b.Partition) })
}
