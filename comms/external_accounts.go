package comms

// Operations for ChangeName.Do that concern external accounts, which see only the private rooms and conversations to
// which they were added. Older servers reject them with CodeBadField.
const (
	// InviteExternal is like Invite, but registers external accounts, and adds them to the private room in Value. It
	// requires an operator who owns that room, or the cluster secret.
	InviteExternal = "invite-external"
	// MakeExternal makes an account external. Operators may send it.
	MakeExternal = "external"
	// MakeInternal makes an external account a full member of the server. Operators may send it.
	MakeInternal = "internal"
	// SignOnExternal is SignOn for an identity whose claims describe an external user.
	SignOnExternal = "sso-external"
	// SignOnInvited is SignOn or SignOnExternal for a new user who has opened an invitation. Code is its HashInvitation.
	SignOnInvited = "sso-invited"
	// AcceptInvitation adds an existing account to the room of an InviteExternal, and leaves its kind unchanged. Code is
	// the HashInvitation. Routers accept it from the account's owner.
	AcceptInvitation = "accept"
)
