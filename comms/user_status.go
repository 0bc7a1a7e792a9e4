package comms

// Whois asks the shard of a user's PersonalRoom whether that user is online. Only users with an account may send it.
// The response is UserStatus, Redirect or Error.
type Whois struct {
	Room string `json:"r"` // the user's PersonalRoom
	Tag  string `json:"tag,omitempty"`
}

// CommandType implements Command.
func (Whois) CommandType() string { return "whois" }

// UserStatus is the response to Whois.
type UserStatus struct {
	Room   string `json:"r"`
	Status string `json:"status"` // StatusOnline, StatusAway or StatusOffline
	Tag    string `json:"tag,omitempty"`

	// The remaining fields are what the user tells about themselves; see FactProfile. External accounts get none.
	Text  string `json:"text,omitempty"`  // the status text, unless it has ended
	Until int64  `json:"until,omitempty"` // when Text ends, in Unix milliseconds; 0 if never
	Job   string `json:"job,omitempty"`
	Zone  string `json:"zone,omitempty"` // the IANA name of the user's time zone
}

// EventType implements Event.
func (UserStatus) EventType() string { return "user_status" }

// Values of UserStatus.Status.
const (
	StatusOnline  = "online"  // one of the user's clients is connected and has not reported FactAway
	StatusAway    = "away"    // all connected clients have reported FactAway
	StatusOffline = "offline" // no client is connected, or the user hides, ignores the asker or has no account
)

// Keys in a PersonalRoom that affect UserStatus. Their value is "yes" or "".
const (
	// FactAway reports that the sending client is idle. It requires SetFact.Live, is neither stored nor broadcast, and
	// lasts until the client leaves or rejoins the room.
	FactAway   = "away"
	FactHidden = "hidden" // the user always appears offline
)

func checkWhois(c Whois) error {
	if err := CheckRoomName(c.Room); err != nil {
		return err
	}
	if !IsPersonal(c.Room) {
		return errorf(CodeBadRoom, `%q is not a personal room, such as "@ada"`, truncateForError(c.Room))
	}
	return checkOptionalID(c.Tag)
}
