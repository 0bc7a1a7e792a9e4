package shard

import (
	"context"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// prepareRequirement upgrades the storage before sign-on is required.
func (s *Server) prepareRequirement(ctx context.Context, c comms.ChangeName) error {
	required, err := accounts.ParseRequirement(c.Value)
	if err != nil || !required.IsOn() {
		return err
	}
	return s.requirePrivateVersion(ctx, roomlog.Version5, c.User, true)
}

// remindOfSignOn asks a user's push targets for a sign-in, if this shard serves the user's personal room.
func (s *Server) remindOfSignOn(user string) {
	if _, err := s.acquirePartition(s.ctx, membership.Partition(comms.PersonalRoom(user))); err != nil {
		return
	}
	s.notifier.RemindOfSignOn(s.ctx, user)
}

// auditSignOn returns the audit entry for a sign-in that stores entry. It is zero unless that changes the user's role.
func auditSignOn(known *accounts.Directory, c comms.ChangeName, entry comms.Fact) comms.Act {
	do := known.RoleChange(entry)
	if do == "" {
		return comms.Act{}
	}
	did := accounts.AuditText(comms.ChangeName{User: c.User, Do: do})
	why := "the claims of the single sign-on provider"
	if do == comms.MakeExternal && known.InvitationOf(c).External {
		why = "an external invitation"
	}
	return comms.Act{By: comms.OperatorUser, Did: did, Why: why}
}
