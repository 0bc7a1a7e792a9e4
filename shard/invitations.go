package shard

import (
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/room"
)

// listInvitations answers an operator who has the cluster's secret with the invitations of all users.
func (q request) listInvitations(comms.ListInvitations) {
	s := q.session
	if s.role != comms.AsOperator {
		q.refuse(room.NotAllowed("a shard lists invitations only for the cluster's secret; ask a router for your own"), "")
		return
	}
	s.server.readNames(s.ctx)
	q.reply(comms.InvitationList{Invitations: s.server.opts.Names.Invitations("", time.Now())})
}
