package app

import (
	"context"
	"errors"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// MovePins pins the partitions of one machine's shards to the corresponding shards of another machine.
func (m *node) MovePins(ctx context.Context, fromMachine, toMachine string) (err error) {
	if err := m.accounts.refresh(ctx); err != nil {
		return err
	}
	for _, pin := range m.accounts.Pins() {
		suffix, ok := strings.CutPrefix(pin.Shard, fromMachine+"-")
		if !ok {
			continue
		}
		room := pin.Room
		for room == "" || membership.Partition(room) != pin.Partition { // A pin does not store a private room's name.
			room = comms.NewPrivateRoom("pin")
		}
		err = errors.Join(err, m.changeAccount(ctx, comms.ChangeName{
			User: comms.OperatorUser, By: comms.OperatorUser, Do: comms.PinPartition,
			Value: room + " " + toMachine + "-" + suffix, Why: "machine " + fromMachine + " was repaired",
		}))
	}
	return err
}
