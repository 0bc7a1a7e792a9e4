package accounts

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// pinPrefix begins the key of a partition's pin. The partition's number follows. The value is the shard's name and the
// room's name, separated by a space, or empty once the pin is removed. The key cannot collide with a username.
const pinPrefix = "@pin."

// exceptionMark replaces the room's name in the stored form of an exception.
// No operator's pin has the mark, because it is a private room's name.
const exceptionMark = "@rebalance"

// tokenRebalance is followed by the result of RebalanceWindow in the server's settings.
const tokenRebalance = "rebalance:"

// Limits on the value of a comms.SetAutoRebalance.
const (
	MinRebalanceWindow = 5 * time.Second
	MaxRebalanceWindow = 24 * time.Hour
)

// pinFact returns the stored form of a pin.
func pinFact(pin comms.PartitionPin) comms.Fact {
	fact := comms.Fact{Key: pinPrefix + strconv.Itoa(pin.Partition)}
	if pin.Exception {
		pin.Room = exceptionMark
	}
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
	switch shard, room, _ := strings.Cut(fact.Value, " "); {
	case room == exceptionMark:
		d.pins[partition] = comms.PartitionPin{Partition: partition, Shard: shard, Exception: true}
	case shard != "":
		d.pins[partition] = comms.PartitionPin{Partition: partition, Shard: shard, Room: room}
	}
}

// ChangePin returns the record that stores a pin, or that removes it if pin.Shard is empty. The record's key is "" if
// nothing would change. Removing an operator's pin never removes an exception, nor the reverse.
func (d *Directory) ChangePin(pin comms.PartitionPin) comms.Fact {
	d.mu.RLock()
	defer d.mu.RUnlock()
	current := d.pins[pin.Partition]
	if current.Exception != pin.Exception {
		current.Shard = ""
	}
	if current.Shard == pin.Shard {
		return comms.Fact{}
	}
	if comms.IsPrivate(pin.Room) { // Any guest can list the pins.
		pin.Room = ""
	}
	return pinFact(pin)
}

// Pin returns a partition's pin or exception. Its Shard is empty if there is neither.
func (d *Directory) Pin(partition int) comms.PartitionPin {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.pins[partition]
}

// Pins returns all pins and exceptions, sorted by partition.
func (d *Directory) Pins() []comms.PartitionPin {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return slices.SortedFunc(maps.Values(d.pins), func(a, b comms.PartitionPin) int { return cmp.Compare(a.Partition, b.Partition) })
}

// RebalanceWindow returns how long an imbalance must last before the cluster moves partitions by itself, or 0 if
// automatic rebalancing is off.
func (d *Directory) RebalanceWindow() time.Duration {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.settings().rebalanceWindow
}

// setAutoRebalance validates a comms.SetAutoRebalance, and returns the record to store for it.
func (d *Directory) setAutoRebalance(c comms.ChangeName, _ time.Time) (comms.Fact, error) {
	window, _ := time.ParseDuration(c.Value) // An error yields 0.
	isInRange := window >= MinRebalanceWindow && window <= MaxRebalanceWindow
	if !isInRange && c.Value != "off" {
		why := fmt.Sprintf("the window must be from %s to %s, or off", MinRebalanceWindow, MaxRebalanceWindow)
		return comms.Fact{}, &comms.Error{Code: comms.CodeBadField, Message: why}
	}
	s := d.settings()
	if s.rebalanceWindow == window {
		return comms.Fact{}, nil
	}
	s.rebalanceWindow = window
	return comms.Fact{Key: serverKey, Value: s.String()}, nil
}

func describeAutoRebalance(c comms.ChangeName) string {
	if c.Value == "off" {
		return "turned automatic rebalancing off"
	}
	return "turned automatic rebalancing on, with a window of " + c.Value
}
