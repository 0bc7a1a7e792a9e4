package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
)

// runMsg implements /dm. It opens a direct conversation or a group and sends the text there, or posts it to a #ROOM.
func runMsg(p Program, line syntax.Parsed) bool {
	if line.Room != "" || strings.HasPrefix(line.Args, "#") {
		return runMsgRoom(p, line)
	}
	st := p.State()
	var others state.Names
	text := "," + line.Args
	for strings.HasPrefix(text, ",") {
		m, err := resolveUser(p, text[1:], true)
		if err != nil {
			p.Say("not sent: %v", err)
			return false
		}
		others, text = others.With(m.User), strings.TrimPrefix(m.Rest, " ") // Completion adds a space before a comma.
	}
	isNote := len(others) == 1 && others.Has(st.User)
	if !isNote {
		others = others.Without(st.User)
	}
	if slices.ContainsFunc(others, func(user string) bool { return comms.CheckOwnName(user) != nil }) {
		p.Say("usage: /dm NAME [TEXT], /dm NAME,NAME [TEXT] or /dm #ROOM TEXT")
		return false
	}
	room := comms.Conversation(st.User, others[0])
	if isNote || len(others) > 1 {
		members, err := group.Normalize(st.User, others)
		if err != nil {
			p.Say("%v", err)
			return false
		}
		if room = st.GroupOf(members); room == "" {
			return p.StartGroup(members, newMessage("", text))
		}
	}
	if comms.IsBlank(text) {
		return p.Open(room)
	}
	return p.Write(newMessage(room, text))
}

// hasText reports whether the arguments of /dm go beyond a list of usernames. A space before a comma is part of the
// list, because completion adds one after each name.
func hasText(args string) bool { return strings.Contains(strings.ReplaceAll(args, " ,", ","), " ") }

// runMsgRoom posts a message to a room that need not be the active one.
func runMsgRoom(p Program, line syntax.Parsed) bool {
	if line.Room == "" || line.Text == "" {
		p.Say("usage: /dm #ROOM TEXT")
		return false
	}
	if r := p.State().Room(line.Room); r == nil || r.Place == 0 {
		p.Say("%s: /join it first", p.State().NotIn(line.Room))
		return false
	}
	return p.Post(newMessage(line.Room, line.Text))
}

// runInvite implements /invite, which adds users to the named room, or else the active one.
func runInvite(p Program, line syntax.Parsed) bool {
	s := p.State()
	room := s.Active
	if line.Room != "" {
		var refused string
		if room, refused = shareRoom(s, "#"+line.Room); refused != "" {
			p.Say("%s", refused)
			return false
		}
		if comms.IsPrivate(room) && room != line.Room { // Only a script's line is not resolved first.
			p.Say("adding users to a private room requires its full name, #%s", room)
			return false
		}
		line.Args = line.Text
	}
	var names []string
	for rest := strings.TrimLeft(line.Args, " ,"); rest != ""; {
		m, err := resolveUser(p, rest, true)
		if err = cmp.Or(err, comms.CheckUserName(m.User)); err != nil {
			p.Say("%v", err)
			return false
		}
		names, rest = append(names, m.User), strings.TrimLeft(m.Rest, " ,")
	}
	switch {
	case len(names) == 0 && !comms.IsPrivate(room) && s.HowIn != "":
		p.Tell(s.HowIn)
		return true
	case len(names) == 0:
		p.Say("usage: /invite NAME ... [#ROOM]")
	case s.IsDirect(room):
		members := state.Names{}.With(s.Recipients(room)...).With(names...)
		p.Say("cannot add users to a conversation; /dm %s starts a group", strings.Join(members, ","))
	case !comms.IsPrivate(room):
		addToPublicRoom(p, names, room)
		return true
	default:
		for _, name := range names {
			invite(p, name, room)
		}
		return true
	}
	return false
}

// invite invites a user to a private room. The active room needs no confirmation, because it gets a record.
func invite(p Program, user, room string) {
	st := p.State()
	isAnnounced := st.LineMode && room == st.Active && st.Current().Bots.Asked > 0 // see findBots in client/chat
	opts := QueryOptions{Timeout: RequestTimeout}
	if room == st.Active && len(st.Pending.ActionsIn(room)) > 0 {
		opts.Follows = comms.FactRole + user
	}
	p.Query(opts, func(ctx context.Context, s *client.Session) (Lines, error) {
		if err := s.Invite(ctx, user, room); err != nil {
			return nil, err
		}
		if warning := people.WarnIfUnreachable(ctx, s, room, []string{user}); warning != "" {
			return oneLine(warning), nil
		}
		var account comms.Profile
		if found, _ := st.Profiles.Fetch(ctx, s, user); len(found) > 0 && !found[0].Blocked {
			account = found[0]
		}
		switch {
		case account.Owner != "" && !isAnnounced:
			return oneLine(people.BotNotice(account)), nil
		case account.External && room != st.Active:
			return oneLine("Added to " + st.Label(room) + ". " + state.HistoryWarning("The external user "+user)), nil
		case room != st.Active:
			return oneLine("added " + user + " to the private room " + st.Label(room)), nil
		}
		return nil, nil
	})
}

// addToPublicRoom adds a public room to the room lists of users. It stops at the first failure.
func addToPublicRoom(p Program, users []string, room string) {
	p.Query(QueryOptions{Notice: true}, func(ctx context.Context, s *client.Session) (Lines, error) {
		for i, user := range users {
			err := s.Invite(ctx, user, room)
			if err != nil && i > 0 {
				err = fmt.Errorf("added only %s: %v", strings.Join(users[:i], ", "), err)
			}
			if err != nil {
				return nil, err
			}
		}
		result := "added " + strings.Join(users, ", ") + " to #" + room
		if warning := people.WarnIfUnreachable(ctx, s, room, users); warning != "" {
			result = "not everyone was added: " + warning
		}
		return oneLine(result), nil
	})
}

// runIgnore returns the implementation of /ignore or /unignore. Without a name, it shows the ignore list.
func runIgnore(value string) func(Program, syntax.Parsed) bool {
	return func(p Program, line syntax.Parsed) bool {
		user, ok := namedUser(p, line.Args)
		if !ok {
			return false
		}
		s := p.State()
		if user == "" && len(s.Personal.Ignored()) > 0 {
			tellList(p, "ignored users:", s.Personal.Ignored(), " ")
			return true
		}
		fact := comms.Fact{Key: comms.FactIgnored + user, Value: value}
		switch err := comms.CheckFact(fact); {
		case user == "":
			p.Tell("no ignored users")
		case err != nil:
			p.Say("%v", err)
			return false
		default:
			p.SetFact(comms.PersonalRoom(s.User), fact, "")
		}
		return true
	}
}

// completeRecipient completes the first argument of /dm: users, then rooms.
func completeRecipient(s state.State, word string) (list []string) {
	if !strings.HasPrefix(word, "#") {
		for _, user := range s.MatchUsers(s.KnownUsers(), word) {
			list = append(list, user+" ")
		}
	}
	return append(list, completeHashRoom(s, word)...)
}
