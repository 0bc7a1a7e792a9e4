package syntax

import "slices"

// Command is a slash command. CommandGroups defines them all.
type Command struct {
	Name  string   // command name without the slash
	Also  []string // aliases, including every name that an earlier release used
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
	ForTalk    = "Messages"
	ForPeople  = "Direct messages and privacy"
	ForRooms   = "Rooms"
	ForOwners  = "Moderation"
	ForReading = "History and search"
	ForYou     = "Account and settings"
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
			{Name: "me", Args: "TEXT", Does: "send an action: /me waves"}, // Sent as a message, which clients format specially.
			{Name: "reply", Also: []string{"answer", "r"}, Args: "[#NUMBER] TEXT", Does: "reply to a message"},
			{Name: "edit", Args: "[#NUMBER] TEXT", Does: "edit one of your messages", Needs: NeedsRoom},
			{Name: "delete", Args: "[#NUMBER]", Does: "delete a message", Needs: NeedsRoom},
			{Name: "react", Also: []string{"+"}, Args: "[#NUMBER] :EMOJI", Does: ReactsTo, Needs: NeedsRoom},
			{Name: "share", Args: "[#NUMBER] NAME or #ROOM [TEXT]", Does: "post a link to a message", Needs: NeedsScreen},
			{Name: "pin", Args: "[#NUMBER]", Does: "pin a message", Needs: NeedsRoom},
			{Name: "unpin", Args: "#NUMBER", Does: "unpin a message", Needs: NeedsRoom},
			{Name: "upload", Args: "[#NUMBER] PATH...", Does: "share files", Needs: NeedsRouter},
			{Name: "save", Also: []string{"download"}, Args: "[#NUMBER]", Does: "download a file", Needs: NeedsRouter},
			{Name: "files", Args: "[TEXT]", Does: "list this room's files"},
			{Name: "copy", Args: "[COUNT]", Does: "copy messages to clipboard", Needs: NeedsScreen},
			{Name: "retry", Does: "resend failed messages", Needs: NeedsScreen},
			{Name: "discard", Does: "discard failed messages", Needs: NeedsScreen},
		}},
		{ForPeople, []Command{
			{Name: "dm", Also: []string{"msg", "query", "pm"}, Args: "NAME or #ROOM TEXT", Does: "send a direct message", split: hashRoomAndText},
			{Name: "people", Args: "[TEXT]", Does: "find users by name", Needs: NeedsRouter},
			{Name: "private", Args: "ROOM [TOPIC]", Does: "create a private room", Needs: NeedsRouter, split: roomAndText},
			{Name: "invite", Args: "NAME ...", Does: "add users to the room", Needs: NeedsRoom},
			{Name: "invite-code", Also: []string{"newcomer"}, Args: "[COUNT, list, revoke ID]", Does: "invite a new user", Needs: NeedsScreen},
			{Name: "report", Args: "[#NUMBER] [REASON]", Does: "report a message to owners", Needs: NeedsRoom},
			{Name: "whois", Args: "NAME", Does: "show if a user is online", Needs: NeedsRouter},
			{Name: "presence", Args: "[hide or show]", Does: "hide your online status", Needs: NeedsRouter},
			{Name: "ignore", Also: []string{"block"}, Args: "[NAME]", Does: "hide a user's messages", Needs: NeedsRouter},
			{Name: "unignore", Also: []string{"unblock"}, Args: "NAME", Does: "stop ignoring a user", Needs: NeedsRouter},
		}},
		{ForRooms, []Command{
			{Name: "join", Also: []string{"j", "go", "buffer"}, Args: "ROOM", Does: "join or open a room", split: roomOnly},
			{Name: "leave", Also: []string{"part", "close"}, Args: "[ROOM]", Does: "leave a room", Needs: NeedsSession, split: roomOnly},
			{Name: "create", Args: "ROOM [TOPIC]", Does: "create a public room", Needs: NeedsRouter, split: roomAndText},
			{Name: "rooms", Also: []string{"list", "channels"}, Args: "[PREFIX]", Does: "list public rooms", split: roomOnly},
			{Name: "topic", Also: []string{"t"}, Args: "[TEXT]", Does: "show or set the topic"},
			{Name: "users", Also: []string{"names", "n", "who"}, Args: "[ROOM]", Does: "list the users in a room", split: roomOnly},
			{Name: "pins", Does: "list pinned messages", Needs: NeedsRoom},
			{Name: "notify", Args: "all, mentions or none", Does: "choose when to be notified", Needs: NeedsScreen},
			{Name: "star", Args: "[off]", Does: "list the room first", Needs: NeedsScreen},
			{Name: "move", Args: "POSITION", Does: "move the room in the list", Needs: NeedsScreen},
		}},
		{ForOwners, []Command{
			{Name: "ban", Args: "NAME [TIME]", Does: "ban a user", Needs: NeedsRoom},
			{Name: "unban", Args: "NAME", Does: "lift a ban", Needs: NeedsRoom},
			{Name: "purge", Also: []string{"clean"}, Args: "NAME [TIME]", Does: "delete a user's messages", Needs: NeedsRoom},
			{Name: "mute", Args: "NAME [TIME]", Does: "make a user read-only", Needs: NeedsRoom},
			{Name: "unmute", Args: "NAME", Does: "lift a mute", Needs: NeedsRoom},
			{Name: "member", Args: "NAME", Does: "make a user a room member", Needs: NeedsRoom},
			{Name: "owner", Also: []string{"op"}, Args: "NAME", Does: "add a room owner", Needs: NeedsRoom},
			{Name: "speak", Also: []string{"guests"}, Args: "everyone, accounts, known or members", Does: "set who can post", Needs: NeedsRoom},
			{Name: "slow", Also: []string{"slowmode"}, Args: "TIME or off", Does: "limit how often users post", Needs: NeedsRoom},
			{Name: "retention", Also: []string{"history"}, Args: "TIME or off", Does: "set message retention", Needs: NeedsRoom},
			{Name: "describe", Args: "owners or everyone", Does: "set who can edit the topic", Needs: NeedsRoom},
			{Name: "publish", Args: "[search or off]", Does: "publish the room on the web", Needs: NeedsRoom},
			{Name: "reactions", Args: "everyone or posters", Does: "set who can react", Needs: NeedsRoom},
			{Name: "title", Args: "TEXT or off", Does: "set the room's title", Needs: NeedsRoom},
			{Name: "archive", Does: "make the room read-only", Needs: NeedsRoom},
			{Name: "unarchive", Does: "reopen an archived room", Needs: NeedsRoom},
			{Name: "delete-room", Args: "ROOM", Does: "delete the room", Needs: NeedsRoom},
			{Name: "admin", Args: "[SUBCOMMAND]", Does: "administer the server", Needs: NeedsRouter},
		}},
		{ForReading, []Command{
			{Name: "search", Args: "[TEXT]", Does: "search this room"},
			{Name: "find", Args: "[TEXT]", Does: "search all rooms"},
			{Name: "unread", Args: "[#NUMBER]", Does: "mark as unread", Needs: NeedsScreen},
			{Name: "mentions", Also: []string{"activity"}, Does: "Activity: messages for you"},
			{Name: "later", Also: []string{"remind"}, Args: "[#NUMBER] [TIME, done, list]", Does: "keep a message for later", Needs: NeedsScreen},
			{Name: "replies", Args: "[#NUMBER]", Does: "list replies to a message"},
			{Name: "thread", Args: "[#NUMBER [TEXT]]", Does: "open or write in a thread"},
			{Name: "threads", Does: "list threads you follow", Needs: NeedsScreen},
			{Name: "also", Args: "TEXT", Does: "reply in thread and room", Needs: NeedsScreen},
			{Name: "follow", Args: "[#NUMBER]", Does: "get a thread's replies", Needs: NeedsScreen},
			{Name: "unfollow", Args: "[#NUMBER]", Does: "stop following a thread", Needs: NeedsScreen},
			{Name: "link", Args: "[#NUMBER]", Does: "show a link to a message", Needs: NeedsScreen},
			{Name: "goto", Args: "NUMBER, LINK or YYYY-MM-DD", Does: "go to a message or date"},
			{Name: "bare", Does: "plain view for copying", Needs: NeedsScreen},
		}},
		{ForYou, []Command{
			{Name: "connect", Also: []string{"server", "login"}, Args: "[SERVER]", Does: "switch username or server", Needs: NeedsScreen},
			{Name: "profile", Args: "[name TEXT]", Does: "set your display name", Needs: NeedsSession},
			{Name: "register", Also: []string{"claim"}, Does: "register your username", Needs: NeedsScreen},
			{Name: "unregister", Also: []string{"unclaim"}, Does: "undo a recent registration", Needs: NeedsScreen},
			{Name: "delete-account", Also: []string{"forget-me"}, Args: "[cancel]", Does: "request deletion", Needs: NeedsScreen},
			{Name: "device", Also: []string{"devices"}, Args: "[list, remove NAME]", Does: "add or remove a device", Needs: NeedsScreen},
			{Name: "webhook", Also: []string{"hook"}, Args: "[ROOM]", Does: "create a webhook", Needs: NeedsScreen, split: roomOnly},
			{Name: "bot", Also: []string{"bots"}, Args: "[create NAME]", Does: "list or manage your bots", Needs: NeedsRouter},
			{Name: "dnd", Args: "[TIME, off]", Does: "pause notifications", Needs: NeedsScreen},
			{Name: "push", Also: []string{"phone"}, Args: "[URL [text], off]", Does: "set up push notifications", Needs: NeedsScreen},
			{Name: "set", Also: []string{"settings"}, Args: "[SETTING VALUE]", Does: "show or change settings"},
			{Name: "where", Args: "[ROOM]", Does: "show a room's shard", Needs: NeedsRoom, split: roomOnly},
			{Name: "whoami", Does: "show your name and router"},
			{Name: "help", Args: "[COMMAND or WORD]", Does: "list keys and commands"},
			{Name: "quit", Also: []string{"q", "exit"}, Does: "quit; drafts are saved"},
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
