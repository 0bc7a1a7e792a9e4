package state

import (
	"cmp"
	"fmt"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/parts"
	"positivity-exchange/comms"
)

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
			{Name: "me", Args: "TEXT", Does: "say what you are doing"}, // No run: /me is sent as a message, which clients format specially.
			{Name: "answer", Also: []string{"reply", "r"}, Args: "[#NUMBER] TEXT", Does: "answer who wrote to you", run: runAnswer},
			{Name: "edit", Args: "[#NUMBER] TEXT", Does: "change your last message", Needs: NeedsRoom, complete: completeEdit, run: runEdit},
			{Name: "delete", Args: "[#NUMBER]", Does: "delete your last message", Needs: NeedsRoom, run: runEdit},
			{Name: "react", Also: []string{"+"}, Args: "[#NUMBER] :EMOJI", Does: ReactsTo, Needs: NeedsRoom, run: runReact},
			{Name: "copy", Args: "[COUNT]", Does: "copy the last messages", Needs: NeedsScreen, run: onScreen(Screen.Copy)},
			{Name: "retry", Does: "send failed messages again", Needs: NeedsScreen, run: onScreen(func(s Screen, _ string) bool { return s.Retry() })},
			{Name: "discard", Does: "forget failed messages", Needs: NeedsScreen, run: onScreen(runDiscard)},
		}},
		{ForPeople, []Command{
			{Name: "msg", Also: []string{"query"}, Args: "NAME or #ROOM TEXT", Does: "write to one person alone", split: hashRoomAndText, complete: completeRecipient, run: runMsg},
			{Name: "private", Args: "ROOM [DESCRIPTION]", Does: "make a private room", Needs: NeedsRouter, split: roomAndText, run: runPrivate},
			{Name: "invite", Args: "NAME ...", Does: "let people in", Needs: NeedsRoom, run: runInvite},
			{Name: "newcomer", Args: "[COUNT, list, revoke ID]", Does: "invite somebody new", Needs: NeedsScreen, run: onScreen(Screen.Newcomer)},
			{Name: "report", Args: "[#NUMBER] [WHY]", Does: "tell owners of a message", Needs: NeedsRoom, run: runReport},
			{Name: "ignore", Args: "[NAME]", Does: "hear nothing of somebody", Needs: NeedsRouter, run: runIgnore("yes")},
			{Name: "unignore", Args: "NAME", Does: "hear somebody again", Needs: NeedsRouter, run: runIgnore("")},
		}},
		{ForRooms, []Command{
			{
				Name: "join", Also: []string{"j", "go", "buffer"}, Args: "ROOM", Does: "open a room", split: roomOnly, complete: completeAnyRoom,
				run: func(p Program, line Parsed) bool { return p.Open(line.Room) },
			},
			{
				Name: "part", Also: []string{"leave", "close"}, Args: "[ROOM]", Does: "leave a room", Needs: NeedsSession, split: roomOnly, complete: completeJoinedRoom,
				run: always(func(p Program, line Parsed) { p.Leave(cmp.Or(line.Room, p.State().Active)) }),
			},
			{
				Name: "create", Args: "ROOM [DESCRIPTION]", Does: "make and open a room", Needs: NeedsRouter, split: roomAndText,
				run: func(p Program, line Parsed) bool { return p.Create(line.Room, line.Text) },
			},
			{Name: "list", Args: "[PREFIX]", Does: "find rooms", split: roomOnly, run: always(func(p Program, line Parsed) { p.List(line.Room) })},
			{Name: "topic", Also: []string{"t"}, Args: "[TEXT]", Does: "show or set the description", complete: completeTopic, run: runTopic},
			{Name: "names", Also: []string{"n", "who"}, Args: "[ROOM]", Does: "who is in a room", split: roomOnly, complete: completeJoinedRoom, run: runNames},
			{
				Name: "notify", Args: "all, mentions or none", Does: "what notifies you here", Needs: NeedsScreen, complete: completeNotifyLevel,
				run: onScreen(runNotify),
			},
			{Name: "move", Args: "PLACE", Does: "move the room in the list", Needs: NeedsScreen, run: onScreen(runMove)},
		}},
		{ForOwners, []Command{
			{Name: "ban", Args: "NAME [TIME]", Does: "keep somebody out", Needs: NeedsRoom, run: notInDirect(runModeration("ban", ""))},
			{Name: "unban", Args: "NAME", Does: "lift a ban", Needs: NeedsRoom, run: notInDirect(runModeration("unban", comms.RoleBanned))},
			{Name: "clean", Args: "NAME [TIME]", Does: "delete what somebody said", Needs: NeedsRoom, run: runClean},
			{Name: "mute", Args: "NAME [TIME]", Does: "let somebody only read", Needs: NeedsRoom, run: notInDirect(runMute)},
			{Name: "unmute", Args: "NAME", Does: "let somebody speak again", Needs: NeedsRoom, run: notInDirect(runModeration("unmute", comms.RoleMuted))},
			{Name: "member", Args: "NAME", Does: "always let somebody speak", Needs: NeedsRoom, run: runMember},
			{Name: "owner", Also: []string{"op"}, Args: "NAME", Does: "make somebody an owner", Needs: NeedsRoom, run: notInDirect(runModeration("owner", ""))},
			{Name: "speak", Also: []string{"guests"}, Args: "WHO", Does: "who may speak here", Needs: NeedsRoom, run: notInDirect(runModeration("speak", ""))},
			{Name: "slow", Args: "TIME or no", Does: "a pause between messages", Needs: NeedsRoom, run: notInDirect(runModeration("slow", ""))},
			{Name: "history", Args: "TIME or off", Does: "remove old messages", Needs: NeedsRoom, run: runHistory},
			{Name: "describe", Args: "owners or everybody", Does: "who may change the topic", Needs: NeedsRoom, run: notInDirect(runModeration("describe", ""))},
			{Name: "publish", Args: "[search or no]", Does: "let all read it on the web", Needs: NeedsRoom, run: notInDirect(runModeration("publish", ""))},
		}},
		{ForReading, []Command{
			{
				Name: "search", Args: "[TEXT]", Does: "find a text in the room",
				run: func(p Program, line Parsed) bool { return p.Search(line.Args, false) },
			},
			{
				Name: "find", Args: "[TEXT]", Does: "find a text in all rooms",
				run: func(p Program, line Parsed) bool { return p.Search(line.Args, true) },
			},
			{Name: "unread", Args: "[#NUMBER]", Does: "leave it for later", Needs: NeedsScreen, run: onScreen(runUnread)},
			{Name: "mentions", Does: "who has mentioned you", run: always(func(p Program, _ Parsed) { p.Mentions() })},
			{
				Name: "goto", Args: "NUMBER or YYYY-MM-DD", Does: "go to a message or a day",
				run: func(p Program, line Parsed) bool { return p.GoTo(line.Args) },
			},
			{Name: "bare", Does: "messages alone, to select", Needs: NeedsScreen, run: onScreen(runBare)},
		}},
		{ForYou, []Command{
			{Name: "connect", Also: []string{"server", "login"}, Args: "[SERVER]", Does: "another name or server", Needs: NeedsScreen, run: onScreen(Screen.Connect)},
			{Name: "claim", Does: "make your name yours alone", Needs: NeedsScreen, run: onScreen(runClaim)},
			{Name: "unclaim", Does: "give a mistyped name back", Needs: NeedsScreen, run: onScreen(func(s Screen, _ string) bool { s.Unclaim(); return true })},
			{Name: "forget-me", Args: "[no]", Does: "ask to be deleted", Needs: NeedsScreen, run: onScreen(Screen.ForgetMe)},
			{Name: "device", Args: "[list, remove NAME]", Does: "add another computer", Needs: NeedsScreen, run: onScreen(Screen.Device)},
			{
				Name: "hook", Args: "[ROOM]", Does: "let a tool speak as you", Needs: NeedsScreen, split: roomOnly, complete: completeAnyRoom,
				run: func(p Program, line Parsed) bool { return p.(Screen).Hook(cmp.Or(line.Room, p.State().Active)) },
			},
			{Name: "phone", Args: "[ADDRESS [text], off]", Does: "mentions on your phone", Needs: NeedsScreen, run: onScreen(Screen.Phone)},
			{Name: "set", Args: "[SETTING VALUE]", Does: "have it as you like it", run: func(p Program, line Parsed) bool { return p.Set(line.Args) }},
			{
				Name: "where", Args: "[ROOM]", Does: "which shard serves a room", Needs: NeedsRoom, split: roomOnly, complete: completeAnyRoom,
				run: always(func(p Program, line Parsed) { p.Where(cmp.Or(line.Room, p.State().Active)) }),
			},
			{Name: "whoami", Does: "your name, rooms and router", run: always(runWhoAmI)},
			{Name: "help", Args: "[COMMAND or WORD]", Does: "keys and commands", run: always(runHelp)},
			{Name: "quit", Also: []string{"q", "exit"}, Does: "quit; drafts are kept", run: always(func(p Program, _ Parsed) { p.Quit() })},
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

// always adapts a command that cannot fail to Command.run.
func always(run func(p Program, line Parsed)) func(Program, Parsed) bool {
	return func(p Program, line Parsed) bool {
		run(p, line)
		return true
	}
}

// onScreen adapts a NeedsScreen command to Command.run.
func onScreen(run func(s Screen, args string) bool) func(Program, Parsed) bool {
	return func(p Program, line Parsed) bool { return run(p.(Screen), line.Args) }
}

// runTopic implements /topic. It sets the topic, or shows it if no text is given.
func runTopic(p Program, line Parsed) bool {
	r := p.State().Current()
	switch {
	case line.Args != "":
		return p.Post(client.Pending{Room: p.State().Active, Kind: comms.KindTopic, Content: line.Args})
	case r.Description == "":
		p.Tell("no topic is set")
	default:
		p.Tell(p.State().Label(r.Name) + ": " + r.Description)
	}
	return true
}

// runNames implements /names, which lists the participants of a joined room.
func runNames(p Program, line Parsed) bool {
	open := p.State().Active
	room := cmp.Or(line.Room, open)
	r := p.State().Room(room)
	if r == nil || !r.Joined {
		why := p.State().NotIn(room)
		if r != nil && r.Place > 0 {
			why = p.State().Label(room) + " is not joined yet, so who is there is not known"
		}
		p.Say("%s", why)
		return false
	}
	where := "here"
	if room != open {
		where = "in " + p.State().Label(room)
	}
	if r.Link.State == client.LinkReconnecting {
		where += " when the connection was lost"
	}
	p.Tell(fmt.Sprintf("%d %s: %s", r.Count, where, strings.Join(r.People(), " ")))
	return true
}

// notInDirect wraps a moderation command to reject it in a direct conversation, which has no roles.
func notInDirect(run func(Program, Parsed) bool) func(Program, Parsed) bool {
	return func(p Program, line Parsed) bool {
		if s := p.State(); IsConversation(s.Active) {
			p.Say("this is between the two of you; /ignore %s and you hear nothing more", comms.RoomTitle(s.Active, s.User))
			return false
		}
		return run(p, line)
	}
}

// runEdit implements /edit and /delete. They change the given message of the active room, or else the user's newest.
func runEdit(p Program, line Parsed) bool {
	seq, text := cutNumber(line.Args)
	r := p.State().Current()
	isLast := seq == 0
	if own, ok := r.ownMessage(); ok && isLast {
		seq = own.Seq
	}
	switch {
	case isLast && r.MissesAfter(seq):
		p.Say("newer messages are not loaded yet, and one may be yours; a message takes its number, as in /%s #1234", line.Command)
		return false
	case isLast && len(r.Waiting) > 0:
		p.Say("what you said last is not stored yet; an older message takes its number, as in /%s #1234", line.Command)
		return false
	case seq == 0:
		p.Say("you have said nothing here that can be changed")
		return false
	case line.Command == "edit" && text == "":
		p.Say("/edit takes the new text; /delete deletes the message")
		return false
	case line.Command == "delete" && text != "":
		p.Say("/delete takes the number of a message, as in /delete #1234, or nothing; px delete, in a shell, deletes all that somebody has just said")
		return false
	}
	change := comms.ChangeOf(seq, newMessage("", text).Content)
	err := comms.CheckFact(change)
	if len(change.Value) > comms.MaxContent { // It may be a multipart message.
		err = parts.Check(change.Value)
	}
	if err != nil {
		p.Say("%v", err)
		return false
	}
	p.SetFact(p.State().Active, change, "")
	return true
}

// NotIn returns the error text for a command about a room that the user has not joined.
func (s State) NotIn(room string) string { return "you are not in " + s.Label(room) }

// runClaim implements /claim, which registers the user's current name.
func runClaim(s Screen, name string) bool {
	if name != "" && normalizeUser(name) != s.State().User {
		s.Say("/claim makes the name yours that you have here, %s; /connect logs you in as %s", s.State().User, normalizeUser(name))
		return false
	}
	s.Claim()
	return true
}

// runNotify implements /notify, which sets the active room's notification level.
func runNotify(s Screen, level string) bool {
	switch level {
	case NotifyAll, NotifyMentions, NotifyNone:
	default:
		s.Say("/notify takes all, mentions or none")
		return false
	}
	open := s.State().Active
	s.Change(func(st State) State { return st.Update(open, func(r *Room) { r.Level = level }) })
	s.Say("notifications in %s: %s", s.State().Label(open), level)
	return true
}

// runHelp implements /help. A command name matches only that command, so "ban" does not find /unban.
func runHelp(p Program, line Parsed) {
	about := line.Args
	if _, is := commandNamed(strings.TrimPrefix(about, "/")); is {
		about = "/" + strings.TrimPrefix(about, "/")
	}
	p.Help(about)
}

// runDiscard implements /discard, which removes the active room's failed messages.
func runDiscard(s Screen, _ string) bool {
	var failed []Line
	s.Change(func(st State) State {
		st, failed = st.Discard(st.Active)
		return st
	})
	if len(failed) == 0 {
		s.Say("no message has failed here")
	}
	return true
}

// runBare implements /bare, which shows only the messages, for selecting text.
func runBare(s Screen, _ string) bool {
	s.Change(func(st State) State { st.Overlay = OverlayBare; return st })
	return true
}

// runWhoAmI implements /whoami.
func runWhoAmI(p Program, _ Parsed) {
	s := p.State()
	if !s.LoggedIn {
		p.Tell(fmt.Sprintf("you are %s; not connected yet", s.User))
		return
	}
	rooms := 0
	for _, r := range s.Rooms {
		if r.Joined {
			rooms++
		}
	}
	router := "no router answers just now"
	if s.Router.Up {
		router = "router " + s.Router.Addr
	}
	p.Tell(fmt.Sprintf("you are %s, online for %s, in %s; %s", s.User, s.Online(), plural(rooms, "room"), router))
}
