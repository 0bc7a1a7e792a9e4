package shard

import (
	"context"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/signon"
)

// prepareRequirement upgrades the storage before sign-on is required, because nodes of earlier releases would ignore that.
func (s *Server) prepareRequirement(ctx context.Context, c comms.ChangeName) error {
	required, err := accounts.ParseRequirement(c.Value)
	if err != nil || !required.IsOn() {
		return err
	}
	return s.requireVersion5(ctx, c.User, true)
}

// auditSignOn returns the audit entry for a valid comms.SignOn. It is zero unless the sign-in changes the user's role.
func auditSignOn(known *accounts.Directory, c comms.ChangeName) comms.Act {
	id, _ := signon.Parse(c.Value)
	account, _ := known.Entry(c.User)
	do := ""
	switch {
	case id.Role == signon.RoleOperator && !account.Operator:
		do = comms.AppointName
	case id.Role == signon.RoleMember && account.Operator:
		do = comms.DismissName
	default:
		return comms.Act{}
	}
	return comms.Act{By: comms.OperatorUser, Did: do + " " + c.User, Why: "the claims of the single sign-on provider"}
}
