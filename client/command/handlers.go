package command

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// handler implements a command of syntax.CommandGroups.
type handler struct {
	// complete returns the completions of word as the first argument. If it is nil, the argument is completed like
	// message text.
	complete func(s state.State, word string) []string
	// run executes the command and reports whether it succeeded. On failure it has shown the reason, and the input
	// line is kept for correction.
	run func(p Program, line syntax.Parsed) bool
}

// handlers returns the handlers by command name. /me has none, because it is parsed as a message.
func handlers() map[string]handler {
	return map[string]handler{
		"reply":          {run: runAnswer},
		"edit":           {complete: completeEdit, run: runEdit},
		"delete":         {run: runEdit},
		"react":          {run: runReact},
		"schedule":       {run: func(p Program, line syntax.Parsed) bool { return p.Schedule(line.Args) }},
		"poll":           {run: runPoll},
		"vote":           {run: runVote},
		"call":           {run: runCall},
		"upload":         {run: runUpload},
		"files":          {run: runFiles},
		"save":           {run: runSave},
		"copy":           {run: withArgs(Program.Copy)},
		"retry":          {run: withArgs(func(s Program, _ string) bool { return s.Retry() })},
		"discard":        {run: withArgs(runDiscard)},
		"dm":             {complete: completeRecipient, run: runMsg},
		"people":         {run: infallible(runPeople)},
		"profile":        {complete: completeProfile, run: runProfile},
		"private":        {run: runCreate},
		"invite":         {run: runInvite},
		"invite-code":    {run: withArgs(Program.Newcomer)},
		"report":         {run: runReport},
		"whois":          {run: runWhois},
		"status":         {run: withArgs(runStatus)},
		"presence":       {run: runPresence},
		"pin":            {run: runPin},
		"unpin":          {run: runUnpin},
		"pins":           {run: infallible(runPins)},
		"ignore":         {run: runIgnore("yes")},
		"unignore":       {run: runIgnore("")},
		"join":           {complete: completeAnyRoom, run: func(p Program, line syntax.Parsed) bool { return p.Open(line.Room) }},
		"leave":          {complete: completeJoinedRoom, run: infallible(runLeave)},
		"close":          {complete: completeJoinedRoom, run: infallible(runClose)},
		"create":         {run: runCreate},
		"rooms":          {run: infallible(func(p Program, line syntax.Parsed) { p.List(line.Room) })},
		"topic":          {complete: completeTopic, run: runTopic},
		"users":          {complete: completeJoinedRoom, run: runNames},
		"notify":         {complete: completeNotifyLevel, run: withArgs(runNotify)},
		"star":           {run: withArgs(Program.Star)},
		"section":        {complete: completeSection, run: runSection},
		"dnd":            {run: withArgs(Program.Pause)},
		"move":           {run: withArgs(runMove)},
		"ban":            {run: rejectInDirectMessages(runModeration("ban", ""))},
		"kick":           {run: rejectInDirectMessages(runModeration("none", comms.RoleMember))},
		"unban":          {run: rejectInDirectMessages(runModeration("unban", comms.RoleBanned))},
		"purge":          {run: runClean},
		"mute":           {run: rejectInDirectMessages(runMute)},
		"unmute":         {run: rejectInDirectMessages(runModeration("unmute", comms.RoleMuted))},
		"member":         {run: runMember},
		"owner":          {run: rejectInDirectMessages(runModeration("owner", ""))},
		"speak":          {run: rejectInDirectMessages(runModeration("speak", ""))},
		"slow":           {run: rejectInDirectMessages(runModeration("slow", ""))},
		"retention":      {run: runRetention},
		"describe":       {run: rejectInDirectMessages(runModeration("describe", ""))},
		"publish":        {run: rejectInDirectMessages(runModeration("publish", ""))},
		"reactions":      {run: rejectInDirectMessages(runModeration("reactions", ""))},
		"team":           {run: rejectInDirectMessages(runModeration("team", ""))},
		"pinning":        {run: rejectInDirectMessages(runModeration("pinning", ""))},
		"title":          {run: rejectInDirectMessages(runModeration("title", ""))},
		"archive":        {run: rejectInDirectMessages(runModeration("archive", ""))},
		"unarchive":      {run: rejectInDirectMessages(runModeration("unarchive", ""))},
		"delete-room":    {run: rejectInDirectMessages(runDeleteRoom)},
		"admin":          {run: infallible(func(p Program, line syntax.Parsed) { p.Admin(line.Args) })},
		"search":         {run: func(p Program, line syntax.Parsed) bool { return p.Search(line.Args, false) }},
		"find":           {run: func(p Program, line syntax.Parsed) bool { return p.Search(line.Args, true) }},
		"replies":        {run: runReplies},
		"thread":         {run: runThread},
		"also":           {run: withArgs(runAlso)},
		"follow":         {run: withArgs(runFollow(true))},
		"unfollow":       {run: withArgs(runFollow(false))},
		"share":          {complete: completeRecipient, run: withArgs(runShare)},
		"link":           {run: withArgs(runLink)},
		"unread":         {run: withArgs(runUnread)},
		"mentions":       {run: infallible(func(p Program, _ syntax.Parsed) { p.Mentions() })},
		"threads":        {run: infallible(func(p Program, _ syntax.Parsed) { p.Threads() })},
		"later":          {run: withArgs(runLater)},
		"remind":         {run: withArgs(runRemind)},
		"goto":           {run: func(p Program, line syntax.Parsed) bool { return p.GoTo(line.Args) }},
		"bare":           {run: withArgs(runBare)},
		"connect":        {run: withArgs(Program.Connect)},
		"register":       {run: withArgs(runClaim)},
		"unregister":     {run: withArgs(func(s Program, _ string) bool { s.Unclaim(); return true })},
		"delete-account": {run: withArgs(Program.ForgetMe)},
		"device":         {run: withArgs(Program.Device)},
		"webhook":        {complete: completeAnyRoom, run: func(p Program, line syntax.Parsed) bool { return p.Hook(cmp.Or(line.Room, p.State().Active)) }},
		"bot":            {complete: completeBot, run: runBot},
		"push":           {run: withArgs(Program.Phone)},
		"email":          {run: withArgs(Program.Email)},
		"set":            {run: func(p Program, line syntax.Parsed) bool { return p.Set(line.Args) }},
		"where":          {complete: completeAnyRoom, run: infallible(runWhere)},
		"whoami":         {run: infallible(runWhoAmI)},
		"help":           {run: infallible(runHelp)},
		"quit":           {run: infallible(func(p Program, _ syntax.Parsed) { p.Quit() })},
	}
}

// infallible adapts a command that cannot fail to handler.run.
func infallible(run func(p Program, line syntax.Parsed)) func(Program, syntax.Parsed) bool {
	return func(p Program, line syntax.Parsed) bool {
		run(p, line)
		return true
	}
}

// withArgs adapts a command that uses only its arguments to handler.run.
func withArgs(run func(s Program, args string) bool) func(Program, syntax.Parsed) bool {
	return func(p Program, line syntax.Parsed) bool { return run(p, line.Args) }
}

// runTopic implements /topic. It sets or removes the topic, or shows it if no text is given.
func runTopic(p Program, line syntax.Parsed) bool {
	r := p.State().Current()
	switch {
	case line.Args == "off":
		return p.Post(client.Pending{Room: p.State().Active, Kind: comms.KindTopic})
	case line.Args != "":
		return p.Post(client.Pending{Room: p.State().Active, Kind: comms.KindTopic, Content: line.Args})
	case r.Description == "":
		p.Tell("no topic is set")
	default:
		p.Tell(p.State().Label(r.Name) + ": " + r.Description)
	}
	return true
}

// runNames implements /users, which lists the participants of a joined room, and its other members if they are known.
func runNames(p Program, line syntax.Parsed) bool {
	open := p.State().Active
	room := cmp.Or(line.Room, open)
	r := p.State().Room(room)
	if r == nil || !r.Joined {
		why := p.State().NotIn(room)
		if r != nil && r.Place > 0 {
			why = p.State().Label(room) + " is not joined yet, so its users cannot be listed"
		}
		p.Say("%s", why)
		return false
	}
	if p.State().HasLists() {
		p.OpenList(state.ListUsers, room)
		return true
	}
	where := "here"
	if room != open {
		where = "in " + p.State().Label(room)
	}
	if r.Link.State == client.LinkReconnecting {
		where += " when the connection was lost"
	}
	st, readers, size := p.State(), r.Readers, 0
	name := st.Profiles.FullName // Scripts have no profiles, and get only usernames.
	describe := func(state.State) []string {
		list := func(users []string) string {
			names := make([]string, len(users))
			for i, user := range users {
				bare, _ := people.CutMark(name(user))
				names[i] = bare + strings.TrimPrefix(st.MarkedUser(user), user)
			}
			return strings.Join(names, " ")
		}
		lines := []string{fmt.Sprintf("%d %s: %s", r.Count, where, list(r.Users))}
		switch absent := readers.Without(r.Users...); {
		case len(absent) == 0:
		case comms.IsPrivate(room):
			lines = append(lines, fmt.Sprintf("%d more can read it: %s", len(absent), list(absent)))
		case size > len(readers):
			lines = append(lines, fmt.Sprintf("%d members, including: %s", size, list(absent)))
		default:
			lines = append(lines, fmt.Sprintf("%s not here: %s", state.Plural(len(absent), "member"), list(absent)))
		}
		return append(lines, r.Bots.Notices...)
	}
	if len(st.Owned) > 0 && st.Router.Up && r.Link.State != client.LinkReconnecting {
		listsMembers := st.ListsMembers(room) && st.Profiles != nil // Scripts get only the users who are present.
		st.Profiles = cmp.Or(st.Profiles, &people.Cache{})
		p.Query(QueryOptions{}, func(ctx context.Context, s *client.Session) (_ Lines, err error) {
			if comms.IsPrivate(room) {
				readers, err = people.Readers(ctx, s, room)
			} else if listsMembers {
				users, page, _ := st.Profiles.Members(ctx, s, room, "") // After an error, the list has only the users who are present.
				readers, size = users, page.Size
			}
			_, _ = st.Profiles.Bots(ctx, s, readers.With(r.Users...)...) // After an error, the list has only usernames.
			return describe, err
		})
		return true
	}
	for _, line := range describe(st) {
		p.Tell(line)
	}
	return true
}

// rejectInDirectMessages wraps a moderation command to reject it in a direct conversation, which has no roles.
func rejectInDirectMessages(run func(Program, syntax.Parsed) bool) func(Program, syntax.Parsed) bool {
	return func(p Program, line syntax.Parsed) bool {
		if s := p.State(); state.IsConversation(s.Active) {
			p.Say("direct messages have no moderation; to block this user, use /ignore %s", comms.RoomTitle(s.Active, s.User))
			return false
		}
		return run(p, line)
	}
}

// runClaim implements /register, which registers the user's current name.
func runClaim(s Program, name string) bool {
	if name != "" && state.NormalizeUser(name) != s.State().User {
		s.Say("/register applies to your current name, %s; use /connect to log in as %s", s.State().User, state.NormalizeUser(name))
		return false
	}
	s.Claim()
	return true
}

// runNotify implements /notify, which sets the active room's notification level.
func runNotify(s Program, level string) bool {
	switch level {
	case state.NotifyAlways, state.NotifyAll, state.NotifyMentions, state.NotifyNone:
	default:
		s.Say("usage: /notify always, all, mentions or none; the level here is %s", cmp.Or(s.State().Current().Level, state.NotifyAll))
		return false
	}
	open := s.State().Active
	s.SetLevel(open, level)
	s.Say("notifications in %s: %s", s.State().Label(open), level)
	return true
}

// runHelp implements /help. A command name matches only that command, so "ban" does not find /unban.
func runHelp(p Program, line syntax.Parsed) {
	about := line.Args
	if _, is := syntax.Lookup(strings.TrimPrefix(about, "/")); is {
		about = "/" + strings.TrimPrefix(about, "/")
	}
	p.Help(about)
}

// runDiscard implements /discard, which removes the active room's failed messages, or else the lines that were not sent.
func runDiscard(s Program, _ string) bool {
	var failed []state.Line
	s.Change(func(st state.State) state.State {
		st, failed = st.Discard(st.Active)
		return st
	})
	if len(failed) == 0 && len(s.State().Pending.NotSent()) > 0 {
		s.Change(func(st state.State) state.State {
			st.Pending.Discard()
			return st
		})
	} else if len(failed) == 0 {
		s.Say("no failed messages in this room")
	}
	return true
}

// runBare implements /bare, which shows only the messages, for selecting text.
func runBare(s Program, _ string) bool {
	s.Change(func(st state.State) state.State { st.Overlay = state.OverlayBare; return st })
	return true
}

// runWhere implements /where, which shows the shard that serves a room.
func runWhere(p Program, line syntax.Parsed) {
	room := cmp.Or(line.Room, p.State().Active)
	label := p.State().Label(room)
	p.Query(QueryOptions{Timeout: RequestTimeout}, func(ctx context.Context, s *client.Session) (Lines, error) {
		at, err := s.Where(ctx, room)
		return oneLine(fmt.Sprintf("%s is served by %s at %s, epoch %d", label, at.Shard, at.Addr, at.Epoch)), err
	})
}

// runWhoAmI implements /whoami.
func runWhoAmI(p Program, _ syntax.Parsed) {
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
	count := fmt.Sprint(rooms, " rooms")
	if rooms == 1 {
		count = "1 room"
	}
	router := "; no router is reachable"
	if s.Browser {
		router = ""
	} else if s.Router.Up {
		router = "; router " + s.Router.Addr
	}
	p.Tell(fmt.Sprintf("you are %s, online for %s, in %s%s", s.User, s.Online(), count, router))
}

// runMove implements /move. It warns if unread rooms are sorted first, because positions then have little effect.
func runMove(s Program, place string) bool {
	to, err := strconv.Atoi(place)
	switch {
	case err != nil || to < 1:
		s.Say("/move requires a position in the room list, as in /move 1")
		return false
	case s.State().Personal.SortsByName():
		s.Say("rooms are still listed alphabetically; to use your own order, type /set order own")
	case s.State().NewFirst:
		s.Say("unread rooms are still listed first; to use only your own order, type /set order own")
	}
	s.Change(func(st state.State) state.State { return st.Move(to) })
	return true
}

// runUnread implements /unread. It marks the active room as unread from the given message, or else the selected or
// newest one.
func runUnread(p Program, args string) bool {
	s := p.State()
	seq, rest := syntax.CutNumber(args)
	seq = cmp.Or(seq, s.Chosen, s.NewestInView(func(l state.Line) bool { return !l.Mine }).Seq)
	mark, ok := s.UnreadFrom(seq)
	switch {
	case rest != "":
		p.Say("usage: /unread or /unread #1234")
	case seq == 0 || !ok:
		p.Say("no messages from other users to mark as unread")
	default:
		p.LeaveUnread(comms.Marks{s.Active: mark})
		p.Say("marked as unread until you return to %s", s.Label(s.Active))
		return true
	}
	return false
}
