package shard

import (
	"positivity-exchange/comms"
	"positivity-exchange/shard/room"
)

// An operator who recovers an account can log in to it. Before such an account gets anything from a private room or a
// direct conversation, the room therefore stores a notice that names the operator.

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

// recoveryNotice queues the notice about a recovery.
func recoveryNotice(user string, recovery comms.Recovery) recordQueuer {
	return func(r *openRoom, answer func(error)) { r.AnnounceRecovery(user, recovery, answer) }
}
