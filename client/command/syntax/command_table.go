package syntax

import "slices"

// Command is a slash command. CommandGroups defines them all.
type Command struct {
	Name  string   // command name without the slash
	Also  []string // aliases
	Args  string   // argument synopsis for the help
	Does  string   // description for the help
	Needs Need     // precondition for running the command

	// split separates the room argument from the text. It is nil if the command takes no room.
	split func(args string) (room, text string)
}

// Need is a precondition of a command.
type Need int

// Preconditions of commands.
const (
	NeedsNothing Need = iota
	NeedsScreen       // the command works only in the full-screen client
	NeedsSession      // the user must be logged in, though possibly disconnected
	NeedsRouter       // the client must be connected to a router
	NeedsRoom         // the client must be connected to the room's shard or to a router
)

// ReactsTo is the help text for /react and the '+' key.
const ReactsTo = "react to a message"

// Purposes are the headings under which the help groups keys and commands, in this order.
const (
	ForTalk    = "Say something"
	ForPeople  = "Talk to some alone"
	ForRooms   = "Go to a room"
	ForOwners  = "Look after a room"
	ForReading = "Read and find"
	ForYou     = "You and this program"
)

// CommandGroup holds the commands for one purpose.
type CommandGroup struct {
	Purpose  string
	Commands []Command
}

// CommandGroups returns all slash commands in help order. It is the only definition of the commands for both front
// ends, the help, completion and the palette.
func CommandGroups() []CommandGroup {
	return []CommandGroup{
		{ForTalk, []Command{
			{Name: "me", Args: "TEXT", Does: "say what you are doing"}, // Sent as a message, which clients format specially.
			{Name: "answer", Also: []string{"reply", "r"}, Args: "[#NUMBER] TEXT", Does: "answer who wrote to you"},
			{Name: "edit", Args: "[#NUMBER] TEXT", Does: "change your last message", Needs: NeedsRoom},
			{Name: "delete", Args: "[#NUMBER]", Does: "delete your last message", Needs: NeedsRoom},
			{Name: "react", Also: []string{"+"}, Args: "[#NUMBER] :EMOJI", Does: ReactsTo, Needs: NeedsRoom},
			{Name: "copy", Args: "[COUNT]", Does: "copy the last messages", Needs: NeedsScreen},
			{Name: "retry", Does: "send failed messages again", Needs: NeedsScreen},
			{Name: "discard", Does: "forget failed messages", Needs: NeedsScreen},
		}},
		{ForPeople, []Command{
			{Name: "msg", Also: []string{"query"}, Args: "NAME or #ROOM TEXT", Does: "write to one person alone", split: hashRoomAndText},
			{Name: "private", Args: "ROOM [DESCRIPTION]", Does: "make a private room", Needs: NeedsRouter, split: roomAndText},
			{Name: "invite", Args: "NAME ...", Does: "let people in", Needs: NeedsRoom},
			{Name: "newcomer", Args: "[COUNT, list, revoke ID]", Does: "invite somebody new", Needs: NeedsScreen},
			{Name: "report", Args: "[#NUMBER] [WHY]", Does: "tell owners of a message", Needs: NeedsRoom},
			{Name: "ignore", Args: "[NAME]", Does: "hear nothing of somebody", Needs: NeedsRouter},
			{Name: "unignore", Args: "NAME", Does: "hear somebody again", Needs: NeedsRouter},
		}},
		{ForRooms, []Command{
			{Name: "join", Also: []string{"j", "go", "buffer"}, Args: "ROOM", Does: "open a room", split: roomOnly},
			{Name: "part", Also: []string{"leave", "close"}, Args: "[ROOM]", Does: "leave a room", Needs: NeedsSession, split: roomOnly},
			{Name: "create", Args: "ROOM [DESCRIPTION]", Does: "make and open a room", Needs: NeedsRouter, split: roomAndText},
			{Name: "list", Args: "[PREFIX]", Does: "find rooms", split: roomOnly},
			{Name: "topic", Also: []string{"t"}, Args: "[TEXT]", Does: "show or set the description"},
			{Name: "names", Also: []string{"n", "who"}, Args: "[ROOM]", Does: "who is in a room", split: roomOnly},
			{Name: "notify", Args: "all, mentions or none", Does: "what notifies you here", Needs: NeedsScreen},
			{Name: "move", Args: "PLACE", Does: "move the room in the list", Needs: NeedsScreen},
		}},
		{ForOwners, []Command{
			{Name: "ban", Args: "NAME [TIME]", Does: "keep somebody out", Needs: NeedsRoom},
			{Name: "unban", Args: "NAME", Does: "lift a ban", Needs: NeedsRoom},
			{Name: "clean", Args: "NAME [TIME]", Does: "delete what somebody said", Needs: NeedsRoom},
			{Name: "mute", Args: "NAME [TIME]", Does: "let somebody only read", Needs: NeedsRoom},
			{Name: "unmute", Args: "NAME", Does: "let somebody speak again", Needs: NeedsRoom},
			{Name: "member", Args: "NAME", Does: "always let somebody speak", Needs: NeedsRoom},
			{Name: "owner", Also: []string{"op"}, Args: "NAME", Does: "make somebody an owner", Needs: NeedsRoom},
			{Name: "speak", Also: []string{"guests"}, Args: "WHO", Does: "who may speak here", Needs: NeedsRoom},
			{Name: "slow", Args: "TIME or no", Does: "a pause between messages", Needs: NeedsRoom},
			{Name: "history", Args: "TIME or off", Does: "remove old messages", Needs: NeedsRoom},
			{Name: "describe", Args: "owners or everybody", Does: "who may change the topic", Needs: NeedsRoom},
			{Name: "publish", Args: "[search or no]", Does: "let all read it on the web", Needs: NeedsRoom},
		}},
		{ForReading, []Command{
			{Name: "search", Args: "[TEXT]", Does: "find a text in the room"},
			{Name: "find", Args: "[TEXT]", Does: "find a text in all rooms"},
			{Name: "unread", Args: "[#NUMBER]", Does: "leave it for later", Needs: NeedsScreen},
			{Name: "mentions", Does: "who has mentioned you"},
			{Name: "goto", Args: "NUMBER or YYYY-MM-DD", Does: "go to a message or a day"},
			{Name: "bare", Does: "messages alone, to select", Needs: NeedsScreen},
		}},
		{ForYou, []Command{
			{Name: "connect", Also: []string{"server", "login"}, Args: "[SERVER]", Does: "another name or server", Needs: NeedsScreen},
			{Name: "claim", Does: "make your name yours alone", Needs: NeedsScreen},
			{Name: "unclaim", Does: "give a mistyped name back", Needs: NeedsScreen},
			{Name: "forget-me", Args: "[no]", Does: "ask to be deleted", Needs: NeedsScreen},
			{Name: "device", Args: "[list, remove NAME]", Does: "add another computer", Needs: NeedsScreen},
			{Name: "hook", Args: "[ROOM]", Does: "let a tool speak as you", Needs: NeedsScreen, split: roomOnly},
			{Name: "phone", Args: "[ADDRESS [text], off]", Does: "mentions on your phone", Needs: NeedsScreen},
			{Name: "set", Args: "[SETTING VALUE]", Does: "have it as you like it"},
			{Name: "where", Args: "[ROOM]", Does: "which shard serves a room", Needs: NeedsRoom, split: roomOnly},
			{Name: "whoami", Does: "your name, rooms and router"},
			{Name: "help", Args: "[COMMAND or WORD]", Does: "keys and commands"},
			{Name: "quit", Also: []string{"q", "exit"}, Does: "quit; drafts are kept"},
		}},
	}
}

// Commands returns all slash commands in help order.
func Commands() (all []Command) {
	for _, group := range CommandGroups() {
		all = append(all, group.Commands...)
	}
	return all
}

// Lookup finds a command by name or alias.
func Lookup(word string) (command Command, ok bool) {
	for _, c := range Commands() {
		if c.Name == word || slices.Contains(c.Also, word) {
			return c, true
		}
	}
	return Command{}, false
}
