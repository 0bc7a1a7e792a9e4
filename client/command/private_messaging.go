package command

import (
	"context"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// runMsg implements /dm. It opens a direct conversation and sends the text there, or posts it to a #ROOM.
func runMsg(p Program, line syntax.Parsed) bool {
	if line.Room != "" || strings.HasPrefix(line.Args, "#") {
		return runMsgRoom(p, line)
	}
	name, text, _ := strings.Cut(line.Args, " ")
	room := comms.Conversation(p.State().User, normalizeUser(name))
	if comms.CheckRoomName(room) != nil {
		p.Say("usage: /dm NAME [TEXT] for another user, or /dm #ROOM TEXT")
		return false
	}
	if comms.IsBlank(text) {
		return p.Open(room)
	}
	return p.Write(newMessage(room, text))
}

// runMsgRoom posts a message to a room that need not be the active one.
func runMsgRoom(p Program, line syntax.Parsed) bool {
	if line.Room == "" || line.Text == "" {
		p.Say("usage: /dm #ROOM TEXT")
		return false
	}
	if r := p.State().Room(line.Room); r == nil || r.Place == 0 {
		why := p.State().NotIn(line.Room)
		if _, keepsLine := p.(Screen); keepsLine {
			why += ": /join it first"
		}
		p.Say("%s", why)
		return false
	}
	return p.Post(newMessage(line.Room, line.Text))
}

// normalizeUser strips a leading '@' from a typed user name, and lowercases it if the result is a valid name.
func normalizeUser(typed string) string {
	typed = strings.TrimPrefix(strings.TrimSpace(typed), "@")
	if name := strings.ToLower(typed); comms.CheckUserName(name) == nil {
		return name
	}
	return typed
}

// runPrivate implements /private, which creates and opens a private room.
func runPrivate(p Program, line syntax.Parsed) bool {
	return p.Create(comms.NewPrivateRoom(line.Room), line.Text)
}

// runInvite implements /invite, which invites users to the active private room.
func runInvite(p Program, line syntax.Parsed) bool {
	s, names := p.State(), strings.FieldsFunc(line.Args, func(r rune) bool { return r == ' ' || r == ',' })
	for i, name := range names {
		names[i] = normalizeUser(name)
		if err := comms.CheckUserName(names[i]); err != nil {
			p.Say("%v", err)
			return false
		}
	}
	switch {
	case len(names) == 0 && !comms.IsPrivate(s.Active) && s.HowIn != "":
		p.Tell(s.HowIn)
		return true
	case len(names) == 0:
		p.Say("usage: /invite NAME ...")
	case !comms.IsPrivate(s.Active):
		p.Say("%s is public, so %s can join without an invitation", s.Label(s.Active), strings.Join(names, " and "))
	case state.IsConversation(s.Active):
		p.Say("cannot invite users to a direct conversation; /private ROOM creates a private room")
	default:
		for _, name := range names {
			invite(p, name, s.Active)
		}
		return true
	}
	return false
}

// invite invites a user to a private room. It shows no confirmation, because the room gets a record of the invitation.
func invite(p Program, user, room string) {
	p.Query(QueryOptions{Timeout: RequestTimeout}, func(ctx context.Context, s *client.Session) (Lines, error) {
		return nil, s.Invite(ctx, user, room)
	})
}

// runIgnore returns the implementation of /ignore or /unignore. Without a name, it shows the ignore list.
func runIgnore(value string) func(Program, syntax.Parsed) bool {
	return func(p Program, line syntax.Parsed) bool {
		s, user := p.State(), normalizeUser(line.Args)
		if user == "" && len(s.Personal.Ignored()) > 0 {
			p.Tell("ignored users: " + strings.Join(s.Personal.Ignored(), " "))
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

// completeRecipient completes the first argument of /dm: users who share a room, then rooms.
func completeRecipient(s state.State, word string) (list []string) {
	if !strings.HasPrefix(word, "#") {
		for _, c := range userChoices(s) {
			if c.Name != s.User && strings.HasPrefix(c.Name, strings.TrimPrefix(word, "@")) {
				list = append(list, c.Name+" ")
			}
		}
	}
	return append(list, completeHashRoom(s, word)...)
}
