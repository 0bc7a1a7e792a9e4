package shard

import (
	"context"
	"errors"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
)

// An operator who recovers an account can log in to it. Before such an account gets anything from a private room or a
// direct conversation, the room therefore stores a notice that names the operator.

var errNoticePending = &comms.Error{Code: comms.CodeNotReady, Message: "the room is not ready; try again", Retry: 200}

// recoveryToAnnounce returns the user's newest recovery by an operator, if there is one and the room is of a kind that
// announces it.
func (s *Server) recoveryToAnnounce(user, name string) (recovery comms.Recovery, ok bool) {
	if !comms.IsPrivate(name) || comms.IsPersonal(name) {
		return recovery, false
	}
	all := s.opts.Accounts.Recoveries(user)
	if len(all) == 0 {
		return recovery, false
	}
	return all[len(all)-1], true
}

// dueRecoveryNotice returns the recovery that a room must announce before it permits the action, if there is one.
func (a *actor) dueRecoveryNotice(facts *room.Facts, action room.Action) (recovery comms.Recovery, due bool) {
	// Sending requires an earlier join, and creating is permitted to users who are not members.
	if a.Key == "" || action == room.ActSend || action == room.ActLeave || action == room.ActCreate {
		return recovery, false
	}
	recovery, due = a.session.server.recoveryToAnnounce(a.User, facts.Room)
	return recovery, due && !facts.HasAnnounced(a.User, recovery)
}

// announceRecovery returns nil once the room has the notice about a recovery. The caller must not hold p.mu. Errors can
// be sent to the client.
func (p *partition) announceRecovery(ctx context.Context, name, user string, recovery comms.Recovery) error {
	r, err := p.openRoom(ctx, name)
	if errors.Is(err, errPartitionEnded) {
		return errNoticePending
	}
	if err != nil {
		return storageError(err, name)
	}
	stored := make(chan error, 1)
	r.AnnounceRecovery(user, recovery, func(err error) { stored <- err })
	p.scheduleRoom(r)
	p.ensureCommitter()
	p.mu.Unlock()
	select {
	case err := <-stored:
		if err == nil {
			return nil
		}
	case <-time.After(p.server.timing.commandTimeout):
	case <-ctx.Done():
	}
	return errNoticePending
}

// announceRecoveryForPush stores any notice that is due before a push notification, which can contain a message's text.
func (s *Server) announceRecoveryForPush(call comms.Call) error {
	recovery, ok := s.recoveryToAnnounce(call.User, call.Room)
	if !ok {
		return nil
	}
	p, err := s.acquirePartition(s.ctx, membership.Partition(call.Room))
	if err != nil {
		return err
	}
	return p.announceRecovery(s.ctx, call.Room, call.User, recovery)
}
