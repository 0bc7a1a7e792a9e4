package shard

import (
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/room"
)

// listInvitations responds with the invitations of all users. It requires the cluster secret.
func (q request) listInvitations(comms.ListInvitations) {
	s := q.session
	if s.role != comms.AsOperator {
		q.reject(room.NotAllowed("a shard lists invitations only for the cluster's secret; ask a router for your own"), "")
		return
	}
	s.server.refreshAccounts(s.ctx)
	q.reply(comms.InvitationList{Invitations: s.server.opts.Names.Invitations("", time.Now())})
}
