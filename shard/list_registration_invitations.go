package shard

import (
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/room"
)

// listInvitations responds with the invitations to register an account that any user has created. It requires the
// cluster secret.
func (req request) listInvitations(comms.ListInvitations) {
	s := req.session
	if s.role != comms.AsOperator {
		req.reject(room.NotAllowed("listing invitations on a shard requires the cluster secret; to list your own invitations, send this command to a router"), "")
		return
	}
	s.server.refreshAccounts(s.ctx)
	req.reply(comms.InvitationList{Invitations: s.server.opts.Accounts.Invitations(comms.OperatorUser, time.Now())})
}
