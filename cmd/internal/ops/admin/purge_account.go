package admin

import (
	"context"
	"errors"
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/query"
)

// Account returns the account with a name, and whether the name is registered.
func (p *Purge) Account(name string) (accounts.Entry, bool) { return p.names.Entry(name) }

// RemainingWebhooks returns the webhooks that keep working after an operator's account is deleted.
func (p *Purge) RemainingWebhooks(name string) []comms.Device {
	return p.names.RemainingWebhooks(name)
}

// DeleteUser deletes an account and everything that storage has about its user. The start time that was passed to
// NewPurge must be early enough to cover the user's whole history.
func (p *Purge) DeleteUser(ctx context.Context, name string) error {
	return RetryDuringFailover(ctx, func() error {
		if err := p.deleteAccount(ctx, name); err != nil {
			return err
		}
		if err := p.revertActivity(ctx, map[string]bool{name: true}, deletionFacts); err != nil {
			return err
		}
		return p.closePersonalRoom(ctx, name)
	})
}

// deletionFacts returns the changes that remove a deleted user from one room. Invitations to private rooms and groups
// stay, because the invited users remain members, and have no other way to find the room.
func deletionFacts(d query.UserActivity) []comms.Fact {
	isForRoom := func(invitation comms.Fact) bool { return comms.RoomPeople(invitation.PrivateRoom()) == nil }
	d.Invitations = slices.DeleteFunc(d.Invitations, isForRoom)
	return append(d.UndoFacts(), d.Roles...)
}

// deleteAccount marks the account as deleted and erases its earlier records. Each request erases only a batch, so it
// repeats until none is left.
func (p *Purge) deleteAccount(ctx context.Context, name string) error {
	change := comms.ChangeName{User: name, Do: comms.DeleteName, Why: p.client.opts.Why}
	for {
		if err := p.client.Change(ctx, p.session, change); err != nil {
			return err
		}
		left, err := query.RedactAccountEntries(ctx, p.log, membership.Partition(accounts.Room), name, 1)
		if err != nil || len(left) == 0 {
			return err
		}
	}
}

// closePersonalRoom closes the room that holds the state shared by the user's clients. Closing makes storage erase
// all of that state.
func (p *Purge) closePersonalRoom(ctx context.Context, name string) error {
	room := comms.PersonalRoom(name)
	_, info, err := p.log.Head(ctx, membership.Partition(room), room)
	if errors.Is(err, roomlog.ErrNoRoom) || info.IsClosed() {
		return nil
	}
	if err == nil {
		err = p.client.SetFact(ctx, p.session, room, comms.Fact{Key: comms.FactClosed, Value: "yes"})
	}
	return err
}
