package comms

import "cmp"

// ListPeople asks a router about accounts: either about the exact names in Users, or for one page of the accounts that
// match Query. Every logged-in user may look up names. Pages require an operator, or any account on a private server.
// The response is PeopleList or Error.
type ListPeople struct {
	Users     []string `json:"users,omitempty"` // at most MaxPage usernames; excludes the other fields
	Query     string   `json:"q,omitempty"`     // text to find in the names; "" matches every account
	InvitedBy string   `json:"by,omitempty"`    // list only the accounts that this user invited; requires an operator
	In        string   `json:"in,omitempty"`    // list only the members of this public room; requires a private server
	After     string   `json:"after,omitempty"` // PeopleList.Next of the previous page
	Limit     int      `json:"n,omitempty"`     // maximum size of the page; 0 means MaxPage
	Group     bool     `json:"group,omitempty"` // asks for PeopleList.Group; requires Users and an account
	Tag       string   `json:"tag,omitempty"`   // echoed in the response; see CheckID
}

// CommandType implements Command.
func (ListPeople) CommandType() string { return "people" }

// PeopleList is the response to ListPeople. It omits unregistered names and deleted accounts. Only operators get blocked
// accounts.
type PeopleList struct {
	People []Profile `json:"people"`         // sorted by username
	Next   string    `json:"next,omitempty"` // the ListPeople.After of the next page; "" on the last page
	Tag    string    `json:"tag,omitempty"`

	// Group is the room name that the router suggests for a group of the user and ListPeople.Users. All members get the
	// same name, and nobody else can compute it.
	Group string `json:"group,omitempty"`

	Inactive []string `json:"inactive,omitempty"` // those of ListPeople.Users that People omits because they are blocked or deleted

	// In repeats ListPeople.In.
	In   string `json:"in,omitempty"`
	Size int    `json:"size,omitempty"` // the number of members of In, whatever the query
}

// EventType implements Event.
func (PeopleList) EventType() string { return "people_list" }

// Profile describes an account. Times are Unix milliseconds.
type Profile struct {
	User     string `json:"u"`
	Name     string `json:"name,omitempty"`    // the display name; always show User beside it
	Picture  string `json:"picture,omitempty"` // the first hexadecimal digits of the picture's SHA-256 hash; see GetPicture
	Operator bool   `json:"operator,omitempty"`
	Bot      bool   `json:"bot,omitempty"`      // the account is a bot, or exists only for webhooks
	Owner    string `json:"owner,omitempty"`    // for a bot: the user who can read whatever it reads
	Confined bool   `json:"confined,omitempty"` // the bot was adopted, and is shut out of private rooms and conversations
	Stopped  bool   `json:"stopped,omitempty"`  // the bot's owner is blocked, deleted, expired, external or was recovered; see AdoptBot
	External bool   `json:"external,omitempty"` // the account sees only the private rooms and conversations to which it was added

	// If an operator recovered the account within the last 30 days, these fields hold the operator's name and the time.
	RecoveredBy string `json:"recovered_by,omitempty"`
	Recovered   int64  `json:"recovered,omitempty"`

	// Only operators get the remaining fields.

	Registered        int64  `json:"registered,omitempty"` // 0 if unknown
	InvitedBy         string `json:"invited_by,omitempty"`
	Blocked           bool   `json:"blocked,omitempty"`
	DeletionRequested int64  `json:"deletion_requested,omitempty"`
	ImportedGuest     bool   `json:"imported_guest,omitempty"` // a blocked guest of an imported chat
}

func checkListPeople(c ListPeople) error {
	switch {
	case len(c.Users) > MaxPage:
		return errorf(CodeBadRange, "\"users\" has %d names; %d are allowed", len(c.Users), MaxPage)
	case c.Limit < 0 || c.Limit > MaxPage:
		return errorf(CodeBadRange, "the limit must be 1 to %d accounts, not %d", MaxPage, c.Limit)
	case len(c.Users) > 0 && (c.Query != "" || c.InvitedBy != "" || c.In != "" || c.After != "" || c.Limit != 0):
		return errorf(CodeBadField, `"users" cannot be combined with "q", "by", "in", "after" or "n"`)
	case c.In != "" && checkPublicRoom(c.In) != nil:
		return checkPublicRoom(c.In)
	}
	for _, user := range c.Users {
		if err := CheckUserName(user); err != nil {
			return err
		}
	}
	for _, user := range []string{c.InvitedBy, c.After} {
		if err := CheckUserName(user); user != "" && err != nil {
			return err
		}
	}
	return cmp.Or(CheckDescription(c.Query), checkOptionalID(c.Tag))
}
