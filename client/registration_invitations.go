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

// NewExternalInvitation is like NewInvitation, but the new users get external accounts, and become members of a private
// room. It requires an operator who owns that room.
func (s *Session) NewExternalInvitation(ctx context.Context, room string, places int) (code string, err error) {
	code = comms.NewDeviceCode()
	change := comms.ChangeName{User: s.User(), Do: comms.InviteExternal, Code: comms.HashInvitation(code), Value: room, Places: places}
	return code, s.ChangeName(ctx, change)
}

// Invitations lists the user's unexpired invitations that have uses left, oldest first. Operators get those of all users.
// Session.ChangeName with comms.RevokeInvitation revokes one.
func (s *Session) Invitations(ctx context.Context) ([]comms.Invitation, error) {
	command := comms.ListInvitations{Tag: newTag()}
	answer, err := ask[comms.InvitationList](ctx, s, &query{command: command, tag: command.Tag})
	return answer.Invitations, err
}
