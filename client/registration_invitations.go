package client

import (
	"context"

	"positivity-exchange/comms"
)

// NewInvitation returns a code that lets up to places new users register when registration is restricted. It is valid
// for one week.
func (s *Session) NewInvitation(ctx context.Context, places int) (code string, err error) {
	code = comms.NewDeviceCode()
	return code, s.ChangeName(ctx, comms.ChangeName{User: s.User(), Do: comms.Invite, Code: comms.HashInvitation(code), Places: places})
}

// Invitations lists the user's unexpired invitations that have uses left, oldest first. Operators get those of all users.
// Session.ChangeName with comms.RevokeInvitation revokes one.
func (s *Session) Invitations(ctx context.Context) ([]comms.Invitation, error) {
	command := comms.ListInvitations{Tag: newTag()}
	answer, err := ask[comms.InvitationList](ctx, s, &query{request: request{command: command, tag: command.Tag}})
	return answer.Invitations, err
}
