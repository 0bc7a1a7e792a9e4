package comms

// ServerInfo holds the settings of a server that concern its clients. A router includes it in Welcome, and sends it as
// an event after each change. The zero value describes a public server without a name.
type ServerInfo struct {
	Name     string `json:"name,omitempty"`     // the team's name
	Private  bool   `json:"private,omitempty"`  // only users with an account have access, and registration requires an invitation
	Recovery bool   `json:"recovery,omitempty"` // operators may recover accounts
	Setup    bool   `json:"setup,omitempty"`    // this user has used the setup invitation, and has yet to send FinishSetup
	External bool   `json:"external,omitempty"` // this user has an external account; see Profile.External
	Operator bool   `json:"operator,omitempty"` // this user has the operator role

	CanUnregister bool `json:"can_unregister,omitempty"` // UnclaimName would succeed for this user
	CannotInvite  bool `json:"cannot_invite,omitempty"`  // the server's settings or the account's age prevent invitations

	SignOn string `json:"sso,omitempty"` // if single sign-on is required, the URL at which users sign in
	// SignOnExpires is when this user's sign-in expires, in Unix milliseconds. It is 0 until the user should renew it.
	SignOnExpires int64 `json:"sso_expires,omitempty"`
	Unlinked      bool  `json:"unlinked,omitempty"` // this user must link the account to single sign-on before then
	// SignOnRenewal is the URL at which this user renews the sign-in. It is set together with SignOnExpires.
	SignOnRenewal string `json:"sso_renewal,omitempty"`

	// DefaultRooms has the names of the public rooms in which new users start, separated by spaces. Only users with an
	// account receive it.
	DefaultRooms string `json:"default_rooms,omitempty"`
	JoinsDefault bool   `json:"joins_default,omitempty"` // this user has registered since DefaultRooms was set

	Web string `json:"web,omitempty"` // StatusReport.Web; only external users, who cannot request that report, receive it

	// CallURL is the template of links to calls, in which a client replaces "{id}" with a random name. Only users with an
	// account receive it.
	CallURL string `json:"call_url,omitempty"`

	FileLimit int64 `json:"file_limit,omitempty"` // see FileSizeLimit

	// Only users with an account receive these.
	SendsEmail    bool `json:"email,omitempty"`          // the operator has connected a mail server
	EmailRejected bool `json:"email_rejected,omitempty"` // see Email.Rejected

	// StampsSince is the time, in Unix milliseconds, from which the bots' HTTP API includes a message's time in its ID.
	// Only bots receive it. See StampPosts.
	StampsSince int64 `json:"stamps_since,omitempty"`
}

// FileSizeLimit returns the size of the largest file that the server accepts, in bytes.
func (s ServerInfo) FileSizeLimit() int64 { return max(s.FileLimit, MaxFileSize) }

// CheckFileSize returns a *Error if the server rejects files of this size.
func (s ServerInfo) CheckFileSize(size int64) error {
	if size > s.FileSizeLimit() {
		return errorf(CodeTooLong, "the file is larger than the limit of %s", FormatSize(s.FileSizeLimit()))
	}
	return nil
}

// EventType implements Event.
func (ServerInfo) EventType() string { return "server_info" }

// Operations on the server's settings, for ChangeName.Do.
const (
	// SetAccess requires the cluster secret. Value has one or more words: "private" or "public", "recovery:operators"
	// or "recovery:off", and "files:" followed by ServerInfo.FileLimit.
	SetAccess = "access"
	// SetTeamName sets ServerInfo.Name to Value, which may be empty. Operators may send it.
	SetTeamName = "team"
	// SetDefaultRooms sets ServerInfo.DefaultRooms to Value, which may be empty. Operators may send it.
	SetDefaultRooms = "default-rooms"
	// SetCallURL sets ServerInfo.CallURL to Value, which may be empty. Operators may send it.
	SetCallURL = "call-url"
	// ChangeSettings changes the cluster settings that px config stores. It requires the cluster secret. Value is
	// "set NAME VALUE", "reset NAME", "suspend NAME..." or "resume".
	ChangeSettings = "config"
	// InviteOperator replaces the setup invitation, which registers the server's first operator. Code is the
	// HashInvitation of its code. It requires the cluster secret.
	InviteOperator = "setup-invite"
	// FinishSetup stores a new server's first settings. Value is "private" or "public", a space, and the team's name.
	// Only the user who has used the setup invitation may send it.
	FinishSetup = "setup"
)
