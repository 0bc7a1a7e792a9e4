package comms

import "encoding/json"

// Operations for ChangeName.Do that concern external accounts, which see only the private rooms and conversations to
// which they were added.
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

// Audience is what the members of a private room must know about the accounts behind its roles. The room's shard
// derives it, and stores nothing. It is zero for most rooms.
type Audience struct {
	External  string `json:"external,omitempty"`  // the external users who can read the room, sorted and separated by spaces
	Invited   bool   `json:"invited,omitempty"`   // an invitation for external users has uses left
	Ownerless bool   `json:"ownerless,omitempty"` // all of the room's owners are blocked or external
}

// FactAudience is the key of a FactTold whose value is a room's new Audience, as JSON.
const FactAudience = "audience"

// HasOutsiders reports whether external users read the room, or will read its history once they accept an invitation.
func (a Audience) HasOutsiders() bool { return a.External != "" || a.Invited }

// Fact returns the FactAudience for a.
func (a Audience) Fact() Fact {
	value, _ := json.Marshal(a) // Strings and Booleans cannot fail.
	return Fact{Key: FactAudience, Value: string(value)}
}

// Audience returns the value of a FactAudience. ok is false for any other fact.
func (f Fact) Audience() (a Audience, ok bool) {
	ok = f.Key == FactAudience && json.Unmarshal([]byte(f.Value), &a) == nil
	return a, ok
}
