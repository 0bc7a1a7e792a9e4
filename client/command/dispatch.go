package command

import (
	"cmp"
	"context"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
)

// Program is the client that runs commands, which client/chat implements. A method that returns a bool reports success,
// and has shown the reason for a failure. A command that only sends requests and shows the result needs no method here:
// it uses Query.
type Program interface {
	// State returns the current state. Messages go to its Active room.
	State() state.State
	Has(need syntax.Need, room string) bool // reports whether need is currently met for the room
	Say(format string, args ...any)         // shows a brief confirmation or error
	Tell(text string)                       // shows a command's output
	Post(record client.Pending) bool
	Open(room string) bool            // makes the room active, joining it if necessary
	Write(record client.Pending) bool // opens a direct conversation and posts the record there
	// StartGroup opens the group with these sorted members, which the state does not have, and posts first there
	// unless its content is blank.
	StartGroup(members []string, first client.Pending) bool
	SaveFile(seq uint64) bool // downloads the file of a message in the active room
	// Upload shares a file in the active room, as a reply unless replyTo is zero.
	Upload(path string, replyTo comms.Answer) bool
	Leave(room string)
	Create(room comms.Room) bool // creates and opens a room
	List(prefix string)          // shows the rooms whose names begin with prefix
	// SetFact changes a room setting, followed by the further settings in then. If only names a sanction (a ban or
	// mute), the change applies only if the target user currently has that sanction. Each change becomes a record of
	// the room.
	SetFact(room string, fact comms.Fact, only string, then ...comms.Fact)
	GoTo(place string) bool // jumps to a message number or a date
	// Search searches the active room, or all joined rooms. Empty text continues the previous search.
	Search(text string, all bool) bool
	Mentions()            // shows the user's mentions in all rooms
	Help(about string)    // shows the keys and commands for a topic; "" shows all
	Set(args string) bool // changes a client setting, or lists all settings
	// Query runs a request in the background, and shows the lines or the error that it returns.
	Query(opts QueryOptions, request Request)
	Schedule(args string) bool // runs /schedule
	Admin(args string)         // runs a subcommand of /admin
	Quit()

	Change(func(state.State) state.State)
	Copy(count string) bool     // copies the last count messages; "" means one
	Connect(server string) bool // prompts for a user name and server
	Claim()                     // registers the user's name
	Newcomer(args string) bool  // creates, lists or revokes invitation codes
	Unclaim()                   // unregisters the user's name
	ForgetMe(args string) bool  // requests deletion of the account; "cancel" withdraws the request
	Device(args string) bool    // adds, lists or removes the account's devices
	Link(seq uint64)            // prints the permalink of a message in the active room
	Share(client.Pending) bool  // posts a record in any room, without opening that room
	Hook(room string) bool      // creates a webhook that posts to the room as the user
	Phone(args string) bool     // configures or shows push notifications
	Email(args string) bool     // changes or shows the email address
	Pause(args string) bool     // silences notifications for a time
	// Follow stores whether the user follows a thread of the active room.
	Follow(root uint64, follows bool) bool
	Star(args string) bool   // lists the active room first
	Retry() bool             // resends the active room's failed messages
	LeaveUnread(comms.Marks) // marks messages after the given positions as unread, on all the user's clients

	EnterThread(seq uint64) // makes the thread of a message the destination of the input
	Threads()               // lists the followed threads
	ListLater()
	OpenList(kind state.ListKind, room string)
	ClockLayout() string
	ZoneName() string                         // the IANA name of the user's time zone, or "" if it is unknown
	Now() time.Time                           // in the user's time zone
	Keep(entry later.Entry, when string) bool // adds a message to Later, with a reminder unless when is ""
	Remind(Note) bool                         // posts a note to the user, with a reminder
	MarkDone(room string, seq uint64) bool    // removes a message from Later

	SetLevel(room, level string) // sets a room's notification level, on all the user's clients
}

// Run executes a script's line or an Intent.Line, and reports whether it succeeded. On failure the reason has been
// shown, and the caller may keep the line for correction.
func Run(p Program, typed string) bool {
	line, err := syntax.Parse(typed)
	if err := cmp.Or(err, line.CheckFlags()); err != nil {
		p.Say("%v", err)
		return false
	}
	if reason := unavailable(p.State(), line); reason != "" {
		p.Say("%s", reason)
		return false
	}
	open := p.State().Active
	if line.Command == "" {
		return postTyped(p, newMessage(open, line.Text))
	}
	command, _ := syntax.Lookup(line.Command)
	if postsScheduleLine(line) {
		p.Say("%v", errScheduleNested)
		return false
	}
	h := handlers()[command.Name]
	// A command with its own completion takes an existing room, so resolve a short title to the full name.
	if h.complete != nil {
		if line.Room, err = p.State().FindRoom(line.Room); err != nil {
			p.Say("%v", err)
			return false
		}
	}
	if !p.Has(command.Needs, cmp.Or(line.Room, open)) {
		p.Say("/%s requires %s", command.Name, command.Needs.Describe())
		return false
	}
	return h.run(p, line)
}

// unavailable returns why an external user cannot run a line, or "".
func unavailable(st state.State, line syntax.Parsed) string {
	row := line.Row()
	isAboutAccount := row.Name == "delete-account" || row.Name == "presence" // These only print in their room.
	switch {
	case line.Command != "" && !st.Offers(row):
		return "/" + row.Name + " is not available to external accounts"
	case st.IsWithoutRoom() && row.Runs != syntax.Anywhere && !isAboutAccount:
		return "you are not in any room"
	}
	return ""
}

// newMessage returns a message to post; see syntax.Content.
func newMessage(room, text string) client.Pending {
	return client.Pending{Room: room, Kind: comms.KindMessage, Content: syntax.Content(text)}
}

const (
	// RequestTimeout limits a request for which the user is waiting.
	RequestTimeout = 5 * time.Second

	// RewriteTimeout limits a change of many records. Every record counts against the shard's rate limit, so the last
	// ones may be delayed into the next minute.
	RewriteTimeout = 2 * time.Minute

	// OutageTimeout is long enough to outlast most outages.
	OutageTimeout = time.Hour
)

// Request is the part of a command that uses the network. It runs outside the event loop, so it must not call the
// Program. It returns nil Lines if there is nothing to show, and its Lines are ignored if it returns an error.
type Request func(context.Context, *client.Session) (Lines, error)

// QueryOptions describes how a Program runs a Request.
type QueryOptions struct {
	Timeout   time.Duration // 0: long enough to load a page of history
	Notice    bool          // the output is a brief confirmation, shown as by Say
	Moderates bool          // if permission is denied, a user who runs the cluster becomes an operator and retries
	Changes   string        // the room that the request changes, after its earlier messages and changes; "" if none
	Follows   string        // the key of the active room's facts whose waiting changes the request follows; "" if none
}

// Lines returns the output of a query. It receives the state at the time when the output is shown.
type Lines func(now state.State) []string

// oneLine returns Lines that consist of text.
func oneLine(text string) Lines { return func(state.State) []string { return []string{text} } }

// tellList shows a list; see state.State.ListLines.
func tellList(p Program, heading string, items []string, separator string) {
	for _, line := range p.State().ListLines(heading, items, separator) {
		p.Tell(line)
	}
}
