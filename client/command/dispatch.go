package command

import (
	"cmp"
	"context"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// Program is the front end that runs commands: the full-screen client or the line-mode client. A method that returns
// a bool reports success, and has shown the reason for a failure.
type Program interface {
	// State returns the current state. Messages go to its Active room.
	State() state.State
	Has(need syntax.Need, room string) bool // reports whether need is currently met for the room
	Say(format string, args ...any)         // shows a brief confirmation or error
	Tell(text string)                       // shows a command's output
	Post(record client.Pending) bool
	Open(room string) bool            // makes the room active, joining it if necessary
	Write(record client.Pending) bool // opens a direct conversation and posts the record there
	Invite(user, room string)         // invites the user to a private room
	Upload(path string) bool          // shares a file in the active room
	SaveFile(seq uint64) bool         // downloads the file of a message in the active room
	Leave(room string)
	Create(room, description string) bool // creates and opens a room
	List(prefix string)                   // shows the rooms whose names begin with prefix
	// SetFact changes a room setting, followed by the further settings in then. If only names a sanction (a ban or
	// mute), the change applies only if the target user currently has that sanction. Each change becomes a record of
	// the room.
	SetFact(room string, fact comms.Fact, only string, then ...comms.Fact)
	Report(room string, seq uint64, why string)    // reports a message to the room's owners
	Clean(room, user string, lately time.Duration) // deletes a user's recent messages
	Where(room string)                             // shows which shard serves the room
	GoTo(place string) bool                        // jumps to a message number or a date
	// Search searches the active room, or all joined rooms. Empty text continues the previous search.
	Search(text string, all bool) bool
	Mentions()            // shows the user's mentions in all rooms
	Help(about string)    // shows the keys and commands for a topic; "" shows all
	Set(args string) bool // changes a client setting, or lists all settings
	// Query runs a request in the background, and shows the lines or the error that it returns.
	Query(request func(context.Context, *client.Session) (Lines, error))
	Quit()
}

// Screen is the full-screen front end.
type Screen interface {
	Program
	Change(func(state.State) state.State)
	Copy(count string) bool     // copies the last count messages; "" means one
	Connect(server string) bool // prompts for a user name and server
	Claim()                     // registers the user's name
	Newcomer(args string) bool  // creates, lists or revokes invitation codes
	Unclaim()                   // unregisters the user's name
	ForgetMe(args string) bool  // requests deletion of the account; "cancel" withdraws the request
	Device(args string) bool    // adds, lists or removes the account's devices
	Hook(room string) bool      // creates a webhook that posts to the room as the user
	Phone(args string) bool     // configures or shows push notifications
	Retry() bool                // resends the active room's failed messages
	LeaveUnread(comms.Marks)    // marks messages after the given positions as unread, on all the user's clients
}

// Run executes an input line and reports whether it succeeded. On failure the reason has been shown, and the caller
// may keep the line for correction.
func Run(p Program, typed string) bool {
	line, err := syntax.Parse(typed)
	if err != nil {
		p.Say("%v", err)
		return false
	}
	open := p.State().Active
	if line.Command == "" {
		return p.Post(newMessage(open, line.Text))
	}
	command, _ := syntax.Lookup(line.Command)
	h := handlers()[command.Name]
	// A command with its own completion takes an existing room, so resolve a short title to the full name.
	if h.complete != nil {
		line.Room = p.State().ResolveRoom(line.Room)
	}
	if !p.Has(command.Needs, cmp.Or(line.Room, open)) {
		what := "a connection; try again after reconnecting"
		if command.Needs == syntax.NeedsScreen {
			what = "the full-screen client"
		}
		p.Say("/%s requires %s", command.Name, what)
		return false
	}
	return h.run(p, line)
}

// newMessage returns a message to post; see syntax.Content.
func newMessage(room, text string) client.Pending {
	return client.Pending{Room: room, Kind: comms.KindMessage, Content: syntax.Content(text)}
}

// Lines returns the output of a query. It receives the state at the time when the output is shown.
type Lines func(now state.State) []string

// oneLine returns Lines that consist of text.
func oneLine(text string) Lines { return func(state.State) []string { return []string{text} } }
