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

// Command is a slash command. Commands has them all.
type Command struct {
	Name  string   // as it is typed, without the slash
	Also  []string // other names
	Args  string   // as the help shows them
	Does  string   // as the help says it
	Needs Need     // without it the command is refused

	// split takes the arguments apart; nil if none of them is a room.
	split func(args string) (room, text string)
	// complete returns what the first argument may become, of which a word is typed; nil if
	// it is completed as in a message.
	complete func(s State, word string) []string
	// run carries the command out and reports whether that is done. If it is not, it has
	// said why, and the line is kept to be changed.
	run func(p Program, line Parsed) bool
}

// Need is what a command cannot do without.
type Need int

// Needs of a command.
const (
	NeedsNothing Need = iota
	NeedsScreen       // a Program that is a Screen
	NeedsSession      // a login; its connections may be broken for now
	NeedsRouter       // a router that answers
	NeedsRoom         // somebody who answers for the room: its shard or a router
)

// Program is what a command is typed into: the screen, or the client of lines alone.
// A method that returns a bool reports whether it is done, and has said why if not.
type Program interface {
	// State is the picture. Its Active room is the one that is spoken in.
	State() State
	Has(need Need, room string) bool // now, for a command about a room
	Say(format string, args ...any)  // a notice: what was done, or why not
	Tell(text string)                // the answer to a question
	Post(record client.Pending) bool
	Open(room string) bool            // joins it if need be
	Write(record client.Pending) bool // opens a conversation of two, and posts the record there
	Invite(user, room string)         // to a private room
	Leave(room string)
	Create(room, description string) bool // and opens it
	List(prefix string)                   // shows the rooms whose names begin with prefix
	// SetFact changes a fact about a room; with only, if the fact has that value now. What was
	// done becomes a record of the room. Then it changes others.
	SetFact(room string, fact comms.Fact, only string, then ...comms.Fact)
	Report(room string, seq uint64, why string)    // tells the owners of a message, alone
	Clean(room, user string, lately time.Duration) // deletes what somebody has said lately
	Where(room string)                             // tells which shard serves the room
	GoTo(place string) bool                        // shows a message, by number, or the first of a day
	// Search finds a text in the active room, or in all that the user is in; "" searches on for the one before.
	Search(text string, all bool) bool
	Mentions()            // shows what mentions the user, in all rooms
	Help(about string)    // tells of the keys and commands that are about something; "" is all
	Set(args string) bool // changes a setting, or lists them
	Quit()
}

// Screen is a Program that draws the picture.
type Screen interface {
	Program
	Change(func(State) State)
	Copy(count string) bool     // copies so many messages, as typed; "" is one
	Connect(server string) bool // asks for a name, and for a server or whether it is this one
	Claim()                     // makes the user's name the user's own
	Newcomer(args string) bool  // shows a code with which new people come in
	Unclaim()                   // gives the user's name back
	ForgetMe(args string) bool  // asks the operators to delete the user, or takes that back with "no"
	Device(args string) bool    // shows a code with which another computer logs in under the name, lists the user's devices or removes one
	Hook(room string) bool      // shows an address at which a tool posts into a room, under the user's name
	Phone(args string) bool     // has the user's phone hear of mentions, or tells whether it does
	Retry() bool                // posts what has failed in the active room
	LeaveUnread(comms.Marks)    // marks rooms as read no further than that, with all clients of the user
}

// Parsed is what a line of input means: either text to send, or a command.
type Parsed struct {
	Command string // the command's Name; empty: Text is to be sent
	Args    string // all that follows the command
	Room    string // the room, or the start of one's name, in the arguments; empty: none
	Text    string // what follows the room, or the line's text
}

// Run carries out a line that was typed, and reports whether that is done. If it is
// not, the program has said why, and the line may be kept to be changed.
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
	if command.complete != nil { // it takes a room that there is
		line.Room = p.State().roomTitled(line.Room)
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

// newMessage is a message to be posted, in which :names: become emoji. Several lines, tabs and long texts are
// pasted more often than typed: they stay as they are.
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
		return Parsed{}, fmt.Errorf("there is no command /%s; %s", word, cmp.Or(insteadOf(word), "/help lists them, // sends a slash"))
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

// commandNamed finds a command by any of its names.
func commandNamed(word string) (command Command, ok bool) {
	for _, c := range Commands() {
		if c.Name == word || slices.Contains(c.Also, word) {
			return c, true
		}
	}
	return Command{}, false
}

// insteadOf says what does here what a command of IRC clients does there, "" if the word is none.
func insteadOf(word string) string {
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

// RoomName is a room as people name it: with or without the '#' that it is shown with.
func RoomName(typed string) string { return strings.TrimPrefix(typed, "#") }

// roomOnly splits the arguments of a command that takes a room and nothing else. All rooms have
// small letters.
func roomOnly(args string) (room, text string) { return RoomName(strings.ToLower(args)), "" }

// roomAndText splits the arguments of a command that takes a room, then a text.
func roomAndText(args string) (room, text string) {
	room, text, _ = strings.Cut(args, " ")
	return RoomName(room), strings.TrimSpace(text)
}

// markedRoomAndText is roomAndText for a room that must have its '#': without, the
// first word may be a person, to whom other programs would write in private. Blanks
// before the text may belong to it.
func markedRoomAndText(args string) (room, text string) {
	if room, text, _ = strings.Cut(args, " "); strings.HasPrefix(room, "#") {
		return RoomName(strings.ToLower(room)), text
	}
	return "", ""
}
