package syntax

import (
	_ "embed"
	"slices"
	"strings"
	"sync"
)

// Command is a slash command. CommandGroups defines them all.
type Command struct {
	Name  string   // command name without the slash
	Also  []string // aliases
	Args  string   // argument synopsis for the help
	Does  string   // description for the help
	Needs Need     // precondition for running the command

	Keywords string // other words by which a search of the help finds the command

	Runs    Scope
	Opens   Place
	Repeats bool // running the command again after a lost connection is harmless
	Target  Target
	Shows   string // describes the line before Enter; for users, the first %s is their names, and a second one the room
	Text    Carries

	External bool // external accounts can use the command; it is hidden from them otherwise
	Email    bool // listed only if the server sends email

	// split separates the room argument from the text. It is nil if the command takes no room.
	split func(args string) (room, text string)
}

// examples has a line for each example or subcommand. Two or more spaces precede its description.
//
//go:embed examples.txt
var examples string

// Examples returns the command's examples for the help. Only their fields Name, Args and Does are set.
func (c Command) Examples() (found []Command) {
	for line := range strings.Lines(examples) {
		typed, does, _ := strings.Cut(line, "  ")
		if name, args, _ := strings.Cut(typed, " "); name == "/"+c.Name {
			found = append(found, Command{Name: c.Name, Args: args, Does: strings.TrimSpace(does)})
		}
	}
	return found
}

// Need is a precondition of a command.
type Need int

// Preconditions of commands.
const (
	NeedsNothing Need = iota
	NeedsScreen       // the command uses a screen, a draft or the login page, which line mode lacks
	NeedsUser         // the command grants access, or uses the account's room list and unread messages; not for piped input
	NeedsSession      // the user must be logged in, though possibly disconnected
	NeedsRouter       // the client must be connected to a router
	NeedsRoom         // the client must be connected to the room's shard or to a router
)

// Describe returns what a client lacks if the precondition is not met.
func (n Need) Describe() string {
	switch n {
	case NeedsScreen:
		return "the full-screen client"
	case NeedsUser:
		return "a terminal, and does not work with piped input"
	default:
		return "a connection; try again after reconnecting"
	}
}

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
			{Name: "me", Args: "TEXT", Does: "send an action: /me waves", Runs: InRoom, Text: AllText, External: true}, // parsed as a message
			{Name: "reply", Also: []string{"answer", "r"}, Args: "[#NUMBER] TEXT", Does: "reply to a message",
				Runs: InRoom, Target: MessageForUser, Shows: "Reply to", Text: AllText, External: true},
			{Name: "edit", Args: "[#NUMBER] TEXT", Does: "edit one of your messages", Needs: NeedsSession,
				Runs: InRoom, Target: OwnMessage, Shows: "Replace", Text: AllText, External: true,
				Keywords: "correct fix typo change"},
			{Name: "delete", Args: "[#NUMBER]", Does: "delete a message", Needs: NeedsSession,
				Runs: InRoom, Target: OwnMessage, Shows: "Delete", External: true,
				Keywords: "unsend undo remove retract recall"},
			{Name: "react", Also: []string{"+"}, Args: "[#NUMBER] :EMOJI", Does: ReactsTo, Needs: NeedsSession,
				Runs: InRoom, Target: OthersMessage, Shows: "React to", External: true, Keywords: "emoji"},
			{Name: "share", Args: "[#NUMBER] NAME or #ROOM [TEXT]", Does: "post a link to a message",
				Runs: InRoom, Target: MessageAndPlace, Shows: "Share", Text: TextAfterFirst, External: true,
				Keywords: "forward"},
			{Name: "pin", Args: "[#NUMBER]", Does: "pin a message", Needs: NeedsSession,
				Runs: InRoom, Target: NewestMessage, Shows: "Pin", External: true},
			{Name: "unpin", Args: "#NUMBER", Does: "unpin a message", Needs: NeedsRoom,
				Runs: OnScreen, Target: Selection, External: true},
			{Name: "upload", Args: "[#NUMBER] PATH...", Does: "share files", Needs: NeedsRouter,
				Runs: InRoom, Target: OptionalMessage, Shows: "Upload in reply to", Text: AllText, External: true,
				Keywords: "send attach image picture photo"},
			{Name: "save", Also: []string{"download"}, Args: "[#NUMBER]", Does: "download a file", Needs: NeedsRouter,
				Runs: OnScreen, Target: Selection, External: true},
			{Name: "files", Args: "[TEXT]", Does: "list this room's files", Runs: OnScreen, External: true},
			{Name: "schedule", Args: "[TIME: TEXT]", Does: "send later, or list", Needs: NeedsSession,
				Runs: InRoom, Text: TextAfterFirst, External: true, Keywords: "delay"},
			{Name: "poll", Args: "QUESTION | ANSWER | ...", Does: "post a poll", Runs: InRoom, Text: AllText, External: true},
			{Name: "vote", Args: "[#NUMBER] [1-10]", Does: "vote, or list the voters", Needs: NeedsSession,
				Runs: InRoom, Target: NewestMessage, Shows: "Vote in", External: true},
			{Name: "copy", Args: "[COUNT]", Does: "copy messages to clipboard", Needs: NeedsScreen,
				Runs: OnScreen, External: true},
			{Name: "retry", Does: "resend failed messages", Needs: NeedsScreen, Runs: Anywhere, External: true},
			{Name: "discard", Does: "discard failed messages", Needs: NeedsScreen, Runs: Anywhere, External: true},
		}},
		{ForPeople, []Command{
			{Name: "dm", Also: []string{"msg", "query", "pm"}, Args: "NAME or #ROOM TEXT", Does: "send a direct message", split: hashRoomAndText,
				Runs: Anywhere, Opens: Room, Repeats: true, Target: Recipients, Shows: "Direct message to %s", Text: TextAfterFirst, External: true,
				Keywords: "private whisper"},
			{Name: "call", Does: "post a link to a new call", Needs: NeedsSession, Runs: InRoom, External: true},
			{Name: "people", Args: "[TEXT]", Does: "find users by name", Needs: NeedsRouter, Runs: Anywhere, External: true},
			{Name: "private", Args: "ROOM [TOPIC]", Does: "create a private room", Needs: NeedsRouter, split: roomAndText,
				Runs: Anywhere, Opens: Room, Target: NewRoom, Shows: "Create the private room", Text: TextAfterFirst},
			{Name: "invite", Args: "NAME ... [#ROOM]", Does: "add users to the room", Needs: NeedsRoom, split: namesAndRoom,
				Runs: InRoom, Target: Users, Shows: "Add %s to %s"},
			{Name: "invite-code", Also: []string{"newcomer"}, Args: "[[external] COUNT, list, revoke ID]", Does: "invite a new user", Needs: NeedsUser,
				Runs: OnScreen},
			{Name: "report", Args: "[#NUMBER] [REASON]", Does: "report a message to owners", Needs: NeedsRoom,
				Runs: InRoom, Target: OthersMessage, Shows: "Report", Text: AllText},
			{Name: "whois", Args: "NAME", Does: "show a user's status", Needs: NeedsRouter,
				Runs: InRoom, Target: User, External: true},
			{Name: "status", Args: "[TEXT [until TIME], off]", Does: "say what you are doing",
				Runs: Anywhere, Text: AllText, External: true, Keywords: "away busy vacation"},
			{Name: "presence", Args: "[hide or show]", Does: "hide your online status", Needs: NeedsRouter,
				Runs: OnScreen, External: true},
			{Name: "ignore", Also: []string{"block"}, Args: "[NAME]", Does: "hide a user's messages", Needs: NeedsRouter,
				Runs: InRoom, Target: User, Shows: "Hide the messages of %s", External: true},
			{Name: "unignore", Also: []string{"unblock"}, Args: "NAME", Does: "stop ignoring a user", Needs: NeedsRouter,
				Runs: InRoom, Target: User, Shows: "Show the messages of %s again", External: true},
		}},
		{ForRooms, []Command{
			{Name: "join", Also: []string{"j", "go", "buffer"}, Args: "ROOM", Does: "join or open a room", split: roomOnly,
				Runs: Anywhere, Opens: Room, Repeats: true, External: true, Keywords: "switch change channel"},
			{Name: "leave", Also: []string{"part"}, Args: "[ROOM]", Does: "leave a room", Needs: NeedsSession, split: roomOnly,
				Runs: OnScreen, External: true, Keywords: "channel"},
			{Name: "close", Args: "[ROOM]", Does: "hide a room", Needs: NeedsSession, split: roomOnly,
				Runs: OnScreen, External: true, Keywords: "conversation"},
			{Name: "create", Args: "ROOM [TOPIC]", Does: "create a public room", Needs: NeedsRouter, split: roomAndText,
				Runs: Anywhere, Opens: Room, Repeats: true, Target: NewRoom, Shows: "Create the public room", Text: TextAfterFirst,
				Keywords: "new channel"},
			{Name: "rooms", Also: []string{"list", "channels"}, Args: "[PREFIX]", Does: "browse public rooms", split: roomOnly,
				Runs: Anywhere},
			{Name: "topic", Also: []string{"t"}, Args: "[TEXT or off]", Does: "show or set the topic",
				Runs: InRoom, Target: Topic, Text: AllText, External: true},
			{Name: "users", Also: []string{"names", "n", "who"}, Args: "[ROOM]", Does: "list the users in a room", split: roomOnly,
				Runs: OnScreen, External: true, Keywords: "members online"},
			{Name: "pins", Does: "list pinned messages", Needs: NeedsRoom, Runs: OnScreen, External: true},
			{Name: "notify", Args: "always, all, mentions or none", Does: "choose when to be notified", Needs: NeedsUser,
				Runs: OnScreen, External: true, Keywords: "notifications mute silence"},
			{Name: "team", Args: "on or off", Does: "make the room a team", Needs: NeedsRoom, Runs: OnScreen,
				Keywords: "mention group oncall"},
			{Name: "star", Args: "[off]", Does: "list the room first", Needs: NeedsUser, Runs: OnScreen, External: true,
				Keywords: "favourite favorite"},
			{Name: "section", Args: "[[rename] NAME, off, list]", Does: "put the room in a section", Needs: NeedsRouter,
				Runs: OnScreen, External: true, Keywords: "folder category group"},
			{Name: "move", Args: "POSITION", Does: "move the room in the list", Needs: NeedsUser,
				Runs: OnScreen, External: true},
			{Name: "where", Args: "[ROOM]", Does: "show a room's shard", Needs: NeedsRoom, split: roomOnly, Runs: OnScreen},
		}},
		{ForOwners, []Command{
			{Name: "ban", Args: "NAME [TIME]", Does: "ban a user", Needs: NeedsSession,
				Runs: InRoom, Target: UserAndTime, Shows: "Ban %s from %s"},
			{Name: "kick", Args: "NAME", Does: "remove a member", Needs: NeedsSession,
				Runs: InRoom, Target: User, Shows: "Remove %s from %s", Keywords: "private"},
			{Name: "unban", Args: "NAME", Does: "lift a ban", Needs: NeedsSession,
				Runs: InRoom, Target: User, Shows: "Lift the ban of %s in %s"},
			{Name: "purge", Also: []string{"clean"}, Args: "NAME [TIME]", Does: "delete a user's messages", Needs: NeedsSession,
				Runs: InRoom, Target: UserAndTime, Shows: "Delete the recent messages of %s in %s"},
			{Name: "mute", Args: "NAME [TIME]", Does: "make a user read-only", Needs: NeedsSession,
				Runs: InRoom, Target: UserAndTime, Shows: "Mute %s in %s"},
			{Name: "unmute", Args: "NAME", Does: "lift a mute", Needs: NeedsSession,
				Runs: InRoom, Target: User, Shows: "Lift the mute of %s in %s"},
			{Name: "member", Args: "NAME", Does: "make a user a room member", Needs: NeedsRoom,
				Runs: InRoom, Target: User, Shows: "Make %s a member of %s"},
			{Name: "owner", Also: []string{"op"}, Args: "NAME", Does: "add a room owner", Needs: NeedsRoom,
				Runs: InRoom, Target: User, Shows: "Make %s an owner of %s"},
			{Name: "speak", Also: []string{"guests"}, Args: "everyone, accounts, known or members", Does: "set who can post", Needs: NeedsRoom,
				Runs: OnScreen},
			{Name: "slow", Also: []string{"slowmode"}, Args: "TIME or off", Does: "limit how often users post", Needs: NeedsRoom,
				Runs: OnScreen},
			{Name: "retention", Also: []string{"history"}, Args: "TIME or off", Does: "set message retention", Needs: NeedsRoom,
				Runs: OnScreen},
			{Name: "describe", Args: "owners or everyone", Does: "set who can edit the topic", Needs: NeedsRoom, Runs: OnScreen},
			{Name: "publish", Args: "[search or off]", Does: "publish the room on the web", Needs: NeedsRoom, Runs: OnScreen},
			{Name: "reactions", Args: "everyone or posters", Does: "set who can react", Needs: NeedsRoom, Runs: OnScreen},
			{Name: "pinning", Args: "owners or posters", Does: "set who can pin messages", Needs: NeedsRoom, Runs: OnScreen},
			{Name: "title", Args: "TEXT or off", Does: "set the room's title", Needs: NeedsRoom, Runs: OnScreen, Text: AllText},
			{Name: "archive", Does: "make the room read-only", Needs: NeedsRoom, Runs: OnScreen},
			{Name: "unarchive", Does: "reopen an archived room", Needs: NeedsRoom, Runs: OnScreen},
			{Name: "delete-room", Args: "ROOM", Does: "delete the room", Needs: NeedsRoom, Runs: OnScreen},
			{Name: "admin", Args: "[SUBCOMMAND]", Does: "administer the server", Needs: NeedsRouter, Runs: OnScreen},
		}},
		{ForReading, []Command{
			{Name: "search", Args: "[TEXT]", Does: "search this room", Runs: OnScreen, External: true},
			{Name: "find", Args: "[TEXT]", Does: "search all rooms", Runs: Anywhere, External: true},
			{Name: "unread", Args: "[#NUMBER]", Does: "mark as unread", Needs: NeedsUser,
				Runs: OnScreen, Target: Selection, External: true},
			{Name: "mentions", Also: []string{"activity"}, Does: "Activity: messages for you", Runs: Anywhere, External: true},
			{Name: "email", Args: "[ADDRESS, verify CODE, off]", Does: "email me what I miss", Needs: NeedsUser,
				Runs: Anywhere, External: true, Email: true, Keywords: "mail unsubscribe"},
			{Name: "later", Args: "[#NUMBER] [TIME, done, list]", Does: "keep a message for later", Needs: NeedsUser,
				Runs: InRoom, Target: MessageAndTime, External: true, Keywords: "bookmark save"},
			{Name: "remind", Args: "[me to TEXT] TIME", Does: "set a reminder", Needs: NeedsUser,
				Runs: InRoom, Target: NoteAndTime, Text: TextAfterFirst, External: true},
			{Name: "replies", Args: "[#NUMBER]", Does: "list replies to a message",
				Runs: OnScreen, Target: Selection, External: true},
			{Name: "thread", Args: "[#NUMBER [TEXT]]", Does: "open or write in a thread",
				Runs: OnScreen, Opens: Thread, Target: Selection, Text: TextAfterFirst, External: true},
			{Name: "threads", Does: "list threads you follow", Needs: NeedsUser, Runs: Anywhere, External: true},
			{Name: "also", Args: "TEXT", Does: "reply in thread and room", Needs: NeedsScreen,
				Runs: InRoom, Text: AllText, External: true},
			{Name: "follow", Args: "[#NUMBER]", Does: "get a thread's replies", Needs: NeedsUser,
				Runs: OnScreen, Target: Selection, External: true},
			{Name: "unfollow", Args: "[#NUMBER]", Does: "stop following a thread", Needs: NeedsUser,
				Runs: OnScreen, Target: Selection, External: true},
			{Name: "link", Args: "[#NUMBER]", Does: "show a link to a message",
				Runs: OnScreen, Target: Selection, External: true},
			{Name: "goto", Args: "NUMBER, LINK or DATE", Does: "go to a message or date",
				Runs: OnScreen, Opens: Room, Repeats: true, External: true},
			{Name: "bare", Does: "plain view for copying", Needs: NeedsScreen, Runs: OnScreen, External: true},
		}},
		{ForYou, []Command{
			{Name: "connect", Also: []string{"server", "login"}, Args: "[SERVER]", Does: "switch username or server", Needs: NeedsScreen,
				Runs: Anywhere, External: true},
			{Name: "profile", Args: "[name or job TEXT, time show]", Does: "edit your profile", Needs: NeedsSession,
				Runs: Anywhere, External: true, Keywords: "nickname avatar"},
			{Name: "register", Also: []string{"claim"}, Does: "register your username", Needs: NeedsScreen, Runs: Anywhere},
			{Name: "unregister", Also: []string{"unclaim"}, Does: "undo a recent registration", Needs: NeedsScreen, Runs: OnScreen},
			{Name: "delete-account", Also: []string{"forget-me"}, Args: "[cancel]", Does: "request deletion", Needs: NeedsUser,
				Runs: OnScreen, External: true},
			{Name: "device", Also: []string{"devices"}, Args: "[list, remove NAME]", Does: "add or remove a device", Needs: NeedsUser,
				Runs: Anywhere, External: true},
			{Name: "webhook", Also: []string{"hook"}, Args: "[ROOM]", Does: "create a webhook", Needs: NeedsUser, split: roomOnly,
				Runs: OnScreen},
			{Name: "bot", Also: []string{"bots"}, Args: "[create NAME]", Does: "list or manage your bots", Needs: NeedsRouter,
				Runs: OnScreen},
			{Name: "dnd", Args: "[TIME, off]", Does: "pause notifications", Runs: Anywhere, External: true,
				Keywords: "snooze mute silence"},
			{Name: "push", Also: []string{"phone"}, Args: "[URL [text], off]", Does: "set up push notifications", Needs: NeedsUser,
				Runs: Anywhere, External: true},
			{Name: "set", Also: []string{"settings"}, Args: "[SETTING VALUE]", Does: "show or change settings",
				Runs: Anywhere, External: true},
			{Name: "whoami", Does: "show your name and router", Runs: Anywhere, External: true},
			{Name: "help", Args: "[COMMAND or WORD]", Does: "list keys and commands", Runs: Anywhere, External: true},
			{Name: "quit", Also: []string{"q", "exit"}, Does: "quit; drafts are saved", Runs: Anywhere, External: true},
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

// MostUsefulFirst sorts commands for completion, and returns them. The others keep their order.
func MostUsefulFirst(commands []Command) []Command {
	first := []string{"dm", "poll", "call", "remind", "status", "search", "join", "invite", "topic", "help"}
	slices.Reverse(first) // The index -1 then puts the others last.
	slices.SortStableFunc(commands, func(a, b Command) int { return slices.Index(first, b.Name) - slices.Index(first, a.Name) })
	return commands
}

// Lookup finds a command by name or alias.
func Lookup(word string) (command Command, ok bool) {
	command, ok = commandsByWord()[word]
	return command, ok
}

var commandsByWord = sync.OnceValue(func() map[string]Command {
	byWord := map[string]Command{}
	for _, c := range Commands() {
		for _, word := range append(c.Also, c.Name) {
			byWord[word] = c
		}
	}
	return byWord
})
