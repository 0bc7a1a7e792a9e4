package router

import (
	"context"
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

// acceptAtLogin accepts an external invitation whose code a registered device has sent in its hello. A program may
// send the code of its registration at every login, so a code that the account has used is ignored.
func (c *conn) acceptAtLogin(h comms.Hello) error {
	if h.Code == "" {
		return nil
	}
	c.router.refreshAccounts(c.ctx)
	names, code := c.router.opts.Names, comms.HashInvitation(h.Code)
	if account, _ := names.Entry(h.User); account.HasUsed(code) || !names.DescribeInvitation(code).External {
		return nil
	}
	return c.acceptInvitation(comms.Person{User: h.User, Key: h.Key}, code)
}

// acceptInvitation makes an existing account a member of an invitation's room, and adds the room to its room list. It
// is idempotent. A member of the room, such as an inviter who tries the link, does not use the invitation up.
func (c *conn) acceptInvitation(user comms.Person, code string) error {
	c.router.refreshAccounts(c.ctx)
	change := comms.ChangeName{User: user.User, Do: comms.AcceptInvitation, Key: user.Key, Code: code}
	room := c.router.opts.Names.DescribeInvitation(code).Room
	if room == "" {
		return c.router.changeAccount(c.ctx, change)
	}
	// A request makes the room's shard admit a user whose account has accepted the invitation.
	enter := func() error {
		_, err := c.readAs(user, comms.History{Room: room, From: 1, Limit: 1})
		return err
	}
	isOutside := func(err error) bool { return err != nil && comms.AsError(err).Code == comms.CodeNoRoom }
	err := enter()
	if isOutside(err) {
		if err := c.router.changeAccount(c.ctx, change); err != nil {
			return err
		}
		err = enter()
	}
	if isOutside(err) {
		const why = "you have already used this invitation; ask its author to add you to the room"
		return &comms.Error{Code: comms.CodeBadCode, Reason: comms.ReasonPrivate, Message: why}
	}
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(c.ctx, accessTimeout)
	defer cancel()
	entry := comms.SetFact{Room: comms.PersonalRoom(user.User), Key: comms.FactRoom + room, Value: "yes"}
	if _, err := c.router.relay().Session().SetFact(ctx, user, entry); err != nil {
		c.router.logger.Debug("cannot add a room to a room list", "err", err) // The room's shard also invites a new member.
	}
	return nil
}
