package client

import (
	"context"

	"positivity-exchange/comms"
)

// Invitations lists the user's unexpired invitations that have uses left, oldest first. Operators get those of all users.
// Session.ChangeName with comms.RevokeInvitation revokes one.
func (s *Session) Invitations(ctx context.Context) ([]comms.Invitation, error) {
	command := comms.ListInvitations{Tag: newTag()}
	answer, err := ask[comms.InvitationList](ctx, s, &query{request: request{command: command, tag: command.Tag}})
	return answer.Invitations, err
}
