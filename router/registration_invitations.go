package router

import (
	"time"

	"positivity-exchange/comms"
)

// listInvitations returns the user's own invitations, or all invitations if the user is an operator.
func (c *conn) listInvitations() comms.Event {
	c.mu.Lock()
	user, key := c.user, c.key
	c.mu.Unlock()
	if key == "" {
		return comms.Error{Code: comms.CodeNotAllowed, Message: "only registered users have invitations; register a name first"}
	}
	c.router.refreshAccounts(c.ctx) // the user may have created or revoked an invitation just now
	return comms.InvitationList{Invitations: c.router.opts.Names.Invitations(user, time.Now())}
}
