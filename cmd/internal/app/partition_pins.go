package app

import (
	"context"
	"errors"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/balance"
)

// MovePins moves the pins and exceptions of one machine's shards to the corresponding shards of another machine.
func (m *node) MovePins(ctx context.Context, fromMachine, toMachine string) (err error) {
	if err := m.accounts.refresh(ctx); err != nil {
		return err
	}
	for _, pin := range m.accounts.Pins() {
		suffix, ok := strings.CutPrefix(pin.Shard, fromMachine+"-")
		if !ok {
			continue
		}
		shard, why := toMachine+"-"+suffix, "machine "+fromMachine+" was repaired"
		if pin.Exception {
			change := balance.Exception(pin.Partition, shard, why)
			change.By = comms.OperatorUser
			err = errors.Join(err, m.changeAccount(ctx, change))
			continue
		}
		room := pin.Room
		for room == "" || membership.Partition(room) != pin.Partition { // A pin does not store a private room's name.
			room = comms.NewPrivateRoom("pin")
		}
		err = errors.Join(err, m.changeAccount(ctx, comms.ChangeName{
			User: comms.OperatorUser, By: comms.OperatorUser, Do: comms.PinPartition,
			Value: room + " " + shard, Why: why,
		}))
	}
	return err
}
