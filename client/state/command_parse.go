package state

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// Command is a slash command. CommandGroups defines them all.
type Command struct {
	Name  string   // without the slash
	Also  []string // aliases
	Args  string   // argument synopsis for the help
	Does  string   // description for the help
	Needs Need     // precondition for running the command

	// split separates the room argument from the text. It is nil if the command takes no room.
	split func(args string) (room, text string)
	// complete returns the completions of word as the first argument. If it is nil, the argument is completed like
	// message text.
	complete func(s State, word string) []string
	// run executes the command and reports whether it succeeded. On failure it has shown the reason, and the input
	// line is kept for correction.
	run func(p Program, line Parsed) bool
}

// Need is a precondition of a command.
type Need int

// Preconditions of commands.
const (
	NeedsNothing Need = iota
	NeedsScreen       // the Program must be a Screen
	NeedsSession      // logged in, though possibly disconnected
	NeedsRouter       // connected to a router
	NeedsRoom         // connected to the room's shard or to a router
)

// Program is the front end that runs commands: the full-screen client or the line-mode client. A method that returns
// a bool reports success, and has shown the reason for a failure.
type Program interface {
	// State returns the current state. Messages go to its Active room.
	State() State
	Has(need Need, room string) bool // reports whether need is currently met for the room
	Say(format string, args ...any)  // shows a brief confirmation or error
	Tell(text string)                // shows a command's output
	Post(record client.Pending) bool
	Open(room string) bool            // joins the room if necessary
	Write(record client.Pending) bool // opens a direct conversation and posts the record there
	Invite(user, room string)         // invites the user to a private room
	Leave(room string)
	Create(room, description string) bool // creates and opens a room
	List(prefix string)                   // shows the rooms whose names begin with prefix
	// SetFact changes a room setting, and then the settings in then. If only is not empty, the change applies only if
	// the user concerned currently has that sanction. Each change becomes a record of the room.
	SetFact(room string, fact comms.Fact, only string, then ...comms.Fact)
	Report(room string, seq uint64, why string)    // reports a message to the room's owners
	Clean(room, user string, lately time.Duration) // deletes a user's recent messages
	Where(room string)                             // shows which shard serves the room
	GoTo(place string) bool                        // jumps to a message number or a date
	// Search searches the active room, or all joined rooms. Empty text continues the previous search.
	Search(text string, all bool) bool
	Mentions()            // shows the user's mentions in all rooms
	Help(about string)    // shows the keys and commands for a topic; "" shows all
	Set(args string) bool // changes a setting, or lists them
	Quit()
}

// Screen is the full-screen front end.
type Screen interface {
	Program
	Change(func(State) State)
	Copy(count string) bool     // copies the last count messages; "" means one
	Connect(server string) bool // prompts for a user name and server
	Claim()                     // registers the user's name
	Newcomer(args string) bool  // creates, lists or revokes invitation codes
	Unclaim()                   // unregisters the user's name
	ForgetMe(args string) bool  // requests deletion of the account; "no" withdraws the request
	Device(args string) bool    // adds, lists or removes the account's devices
	Hook(room string) bool      // creates a webhook that posts to the room as the user
	Phone(args string) bool     // configures or shows push notifications
	Retry() bool                // resends the active room's failed messages
	LeaveUnread(comms.Marks)    // marks rooms as unread after the marks, on all the user's clients
}

// Parsed is a parsed input line: either text to send or a command.
type Parsed struct {
	Command string // the command's Name; empty if Text is a message to send
	Args    string // everything after the command
	Room    string // room name or prefix in the arguments, if any
	Text    string // the text after the room, or the message text
}

// Run executes an input line and reports whether it succeeded. On failure the reason has been shown, and the caller
// may keep the line for correction.
func Run(p Program, typed string) bool {
	line, err := Parse(typed)
	if err != nil {
		p.Say("%v", err)
		return false
	}
	open := p.State().Active
	if line.Command == "" {
		return p.Post(newMessage(open, line.Text))
	}
	command, _ := commandNamed(line.Command)
	if command.complete != nil { // The command takes an existing room, so resolve short titles.
		line.Room = p.State().resolveRoom(line.Room)
	}
	if !p.Has(command.Needs, cmp.Or(line.Room, open)) {
		what := "a connection, and there is none now"
		if command.Needs == NeedsScreen {
			what = "the full-screen client"
		}
		p.Say("/%s needs %s", command.Name, what)
		return false
	}
	return command.run(p, line)
}

// newMessage returns a message to post, with :name: codes replaced by emoji. Text that is long or has newlines or
// tabs was probably pasted, and is left unchanged.
func newMessage(room, text string) client.Pending {
	if !strings.ContainsAny(text, "\n\t") && len(text) <= comms.MaxContent {
		text = Emoji(text)
	}
	return client.Pending{Room: room, Kind: comms.KindMessage, Content: text}
}

// Parse reads a line of input. "//x" sends "/x", and a line that starts with a path such as /usr/bin is text. Any other
// unknown command is an error, so that a mistyped /msg is never posted to the room.
func Parse(line string) (Parsed, error) {
	if rest, ok := strings.CutPrefix(line, "//"); ok {
		return Parsed{Text: "/" + rest}, nil
	}
	rest, ok := strings.CutPrefix(line, "/")
	if !ok {
		return Parsed{Text: line}, nil
	}
	word, args, _ := strings.Cut(rest, " ")
	args = strings.TrimSpace(args)
	command, ok := commandNamed(word)
	switch {
	case isPath(word):
		return Parsed{Text: line}, nil
	case !ok:
		return Parsed{}, fmt.Errorf("there is no command /%s; %s", word, cmp.Or(ircHint(word), "/help lists them, // sends a slash"))
	case command.run == nil && args == "":
		return Parsed{}, fmt.Errorf("/%s takes a text, as in /me waves", command.Name)
	case command.run == nil:
		return Parsed{Text: "/" + command.Name + " " + args}, nil
	}
	parsed := Parsed{Command: command.Name, Args: args}
	if command.split != nil {
		parsed.Room, parsed.Text = command.split(args)
	}
	return parsed, nil
}

// isPath reports whether the word after a leading slash continues a path, and does not start with a command.
func isPath(word string) bool {
	dir, _, isPath := strings.Cut(word, "/")
	_, isCommand := commandNamed(dir)
	return isPath && !isCommand && !strings.Contains(dir, "\n")
}

// EscapePaste returns the line that sends a pasted text unchanged: it doubles a leading slash if Parse would drop it or
// reject the text. A pasted command stays a command, and so does a single line that looks like a mistyped one.
func EscapePaste(text string) string {
	word, _, _ := strings.Cut(strings.TrimPrefix(text, "/"), " ")
	_, isCommand := commandNamed(word)
	mistyped := !strings.Contains(text, "\n") && !strings.ContainsFunc(word, func(r rune) bool { return !unicode.IsLetter(r) })
	if !strings.HasPrefix(text, "/") || isCommand || mistyped {
		return text
	}
	if line, _ := Parse(text); line.Text == text {
		return text
	}
	return "/" + text
}

// commandNamed finds a command by name or alias.
func commandNamed(word string) (command Command, ok bool) {
	for _, c := range Commands() {
		if c.Name == word || slices.Contains(c.Also, word) {
			return c, true
		}
	}
	return Command{}, false
}

// ircHint explains the px equivalent of an IRC command. It returns "" for other words.
func ircHint(word string) string {
	switch word {
	case "nick":
		return "/connect asks for another name"
	case "kick", "kickban", "remove":
		return "/ban NAME puts somebody out of this room, /unban NAME lets them in again"
	case "whois", "wii":
		return "/names lists who is here, /msg NAME TEXT writes to somebody"
	case "away", "back":
		return "nobody sees here whether you are away"
	case "voice":
		return "/member NAME lets somebody speak where others may only read"
	case "mode", "deop", "devoice":
		return "/owner NAME makes somebody an owner of this room, /guests no lets guests only read"
	case "notice":
		return "/msg NAME TEXT writes to somebody"
	case "disconnect", "reconnect":
		return "a lost connection comes back by itself; /connect asks for another name or server"
	case "timezone", "tz":
		return "/set timezone Europe/Berlin sets your time zone"
	case "clear":
		return "a room keeps what was said; /part closes it"
	}
	return ""
}

// RoomName strips the optional '#' from a typed room name.
func RoomName(typed string) string { return strings.TrimPrefix(typed, "#") }

// roomOnly is the Command.split for a command that takes only a room. Room names are lowercase.
func roomOnly(args string) (room, text string) { return RoomName(strings.ToLower(args)), "" }

// roomAndText is the Command.split for a command that takes a room and then text.
func roomAndText(args string) (room, text string) {
	room, text, _ = strings.Cut(args, " ")
	return RoomName(room), strings.TrimSpace(text)
}

// hashRoomAndText is like roomAndText, but requires the '#', because otherwise the first word is a user name. It
// preserves leading spaces in the text.
func hashRoomAndText(args string) (room, text string) {
	if room, text, _ = strings.Cut(args, " "); strings.HasPrefix(room, "#") {
		return RoomName(strings.ToLower(room)), text
	}
	return "", ""
}
