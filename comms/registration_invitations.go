package comms

// RevokeInvitation is the ChangeName.Do that revokes an invitation made with Invite. Value is the Invitation.ID, or Code is
// the HashInvitation of its code. Users revoke their own invitations, and operators any.
const RevokeInvitation = "uninvite"

// ListInvitations asks for the unexpired invitations that have uses left: the user's own, or all of them for an operator.
// Routers answer users, and shards answer operators with the cluster's secret, with InvitationList or Error.
type ListInvitations struct {
	Tag string `json:"tag,omitempty"` // echoed in the response; see CheckID
}

// CommandType implements Command.
func (ListInvitations) CommandType() string { return "invitations" }

// InvitationList is the response to ListInvitations.
type InvitationList struct {
	Invitations []Invitation `json:"invitations"` // the newest 5,000 at most, oldest first
	Tag         string       `json:"tag,omitempty"`
}

// EventType implements Event.
func (InvitationList) EventType() string { return "invitation_list" }

// Invitation describes a registration code. Servers store only a hash of the code, so the code itself is not included.
type Invitation struct {
	ID        string `json:"id"`
	By        string `json:"by"`                  // author; OperatorUser if it was made with the cluster's secret
	Uses      int    `json:"uses"`                // how many accounts the invitation can register in total
	Used      int    `json:"used"`                // how many accounts the invitation has registered
	Expires   int64  `json:"expires"`             // Unix milliseconds
	Suspended string `json:"suspended,omitempty"` // why the invitation cannot be used at present; "" if it can

	External bool   `json:"external,omitempty"` // the invitation was made with InviteExternal
	Room     string `json:"room,omitempty"`     // the room of such an invitation; only its author receives it
}
