package shard

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/balance"
	"positivity-exchange/shard/room"
)

// requestedPin returns the pin that a comms.PinPartition command asks for. Its Shard is empty to remove the pin.
func requestedPin(c comms.ChangeName) comms.PartitionPin {
	name, shard, _ := strings.Cut(c.Value, " ")
	return comms.PartitionPin{Partition: membership.Partition(name), Shard: shard, Room: name}
}

// describePin returns the audit log's description of a pin.
func describePin(pin comms.PartitionPin) string {
	name := "#" + pin.Room
	if comms.IsPrivate(pin.Room) {
		name = "a private room"
	}
	if pin.Shard == "" {
		return fmt.Sprintf("unpinned partition %d (%s)", pin.Partition, name)
	}
	return fmt.Sprintf("pinned partition %d (%s) to shard %s", pin.Partition, name, pin.Shard)
}

// checkPin checks that a pin can take effect.
func (s *Server) checkPin(pin comms.PartitionPin) error {
	if pin.Shard == "" {
		return nil
	}
	if !slices.ContainsFunc(s.opts.Gossip.Table().Shards(), func(m membership.Member) bool { return m.Name == pin.Shard }) {
		return &comms.Error{Code: comms.CodeNoSuchMember, Message: fmt.Sprintf("no active shard is named %q; px status lists them", pin.Shard)}
	}
	return nil
}

// requestedException returns the exception that a comms.SetException command asks for. Its Shard is empty to drop the
// exception, and its Partition is negative if the command names none.
func requestedException(c comms.ChangeName) comms.PartitionPin {
	number, shard, _ := strings.Cut(c.Value, " ")
	partition, err := strconv.Atoi(number)
	if err != nil || partition >= membership.Partitions {
		partition = -1
	}
	return comms.PartitionPin{Partition: partition, Shard: shard, Exception: true}
}

// describeException returns the audit log's description of an exception.
func describeException(pin comms.PartitionPin) string {
	if pin.Shard == "" {
		return fmt.Sprintf("returned partition %d to the hash ring", pin.Partition)
	}
	return fmt.Sprintf("moved partition %d to shard %s to balance the load", pin.Partition, pin.Shard)
}

// checkException is checkPin for an exception.
func (s *Server) checkException(pin comms.PartitionPin) error {
	if pin.Partition < 0 {
		why := fmt.Sprintf("an exception requires a partition from 0 to %d", membership.Partitions-1)
		return &comms.Error{Code: comms.CodeBadField, Message: why}
	}
	return s.checkPin(pin)
}

// decideException returns the record to store for a comms.SetException. Its key is "" if nothing would change. Call it
// when the record is numbered, so that of two plans for the same table, only one proceeds.
func (s *session) decideException(c comms.ChangeName) (comms.Fact, error) {
	known, wanted := s.server.opts.Accounts, requestedException(c)
	fact := known.ChangePin(wanted)
	if fact.Key == "" { // for example, a retry after a lost response
		return fact, nil
	}
	table := s.server.opts.Gossip.Table().WithPins(balance.PinsOf(known.Pins()))
	exceptions := slices.DeleteFunc(known.Pins(), func(pin comms.PartitionPin) bool { return !pin.Exception })
	isPlanned := c.Code != ""
	var why string
	switch current := known.Pin(wanted.Partition); {
	case current.Shard != "" && !current.Exception:
		why = "an operator has pinned it"
	case isPlanned && c.Code != balance.Version(table):
		why = "the partition table has changed since the measurement; try again"
	case isPlanned && s.role == comms.AsMember && known.RebalanceWindow() == 0:
		why = "automatic rebalancing is off"
	case !current.Exception && len(exceptions) >= balance.MaxExceptions:
		why = "the list of exceptions is full; px rebalance reset empties it"
	default:
		return fact, nil
	}
	return comms.Fact{}, room.NotAllowed(fmt.Sprintf("cannot move partition %d: %s", wanted.Partition, why))
}
