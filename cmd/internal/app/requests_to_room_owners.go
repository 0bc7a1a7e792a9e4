package app

import (
	"context"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
)

// changeAccount sends an account change to the shard that owns accounts.Room, which decides on it.
func (m *node) changeAccount(ctx context.Context, change comms.ChangeName) error {
	return m.peers.ChangeName(ctx, m.ownerAddrFunc(accounts.Room), change)
}

// inviteMember sends a room invitation to the shard that serves a user's personal room.
func (m *node) inviteMember(ctx context.Context, invitation comms.SetFact) error {
	return m.peers.SetFact(ctx, m.ownerAddrFunc(invitation.Room), invitation)
}

// requestStep asks the shard that owns a room for a step of sending a scheduled message.
func (m *node) requestStep(ctx context.Context, step comms.SetFact) error {
	return m.peers.SetFact(ctx, m.ownerAddrFunc(step.Room), step)
}

// requestPush sends a comms.Call to the shard that owns a user's personal room.
func (m *node) requestPush(ctx context.Context, call comms.Call) error {
	return m.peers.RequestPush(ctx, m.ownerAddrFunc(comms.PersonalRoom(call.User)), call)
}

// ownerAddrFunc returns a function that returns the address of the room's probable owner, according to the current
// partition table.
func (m *node) ownerAddrFunc(room string) func() string {
	return func() string {
		owner, _ := m.cluster.Table().Owner(membership.Partition(room))
		return owner.Client
	}
}
