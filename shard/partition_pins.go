package shard

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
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

// preparePin checks that a pin can take effect, and upgrades the storage for it. A node of an earlier release would
// ignore the pin, and disagree with the others about the partition's owner.
func (s *Server) preparePin(ctx context.Context, pin comms.PartitionPin) error {
	if pin.Shard == "" {
		return nil
	}
	if !slices.ContainsFunc(s.opts.Gossip.Table().Shards(), func(m membership.Member) bool { return m.Name == pin.Shard }) {
		return &comms.Error{Code: comms.CodeNoSuchMember, Message: fmt.Sprintf("no active shard is named %q; px status lists them", pin.Shard)}
	}
	return s.requireVersion(ctx, roomlog.Version4, "cannot pin the partition")
}
