package tui

import (
	"context"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file handles private rooms in the full-screen client. All of a user's clients join the user's personal room,
// whose facts list the user's private rooms, invitations and ignored users.

// trimConversations leaves the least active direct conversation if joining a new one has exceeded the limit.
func (a *app) trimConversations(joined string) {
	if !state.IsConversation(joined) || a.st.Personal.IsIn(joined) {
		return
	}
	if quiet := a.st.RoomToEvict(); quiet != "" && quiet != joined {
		a.leaveRoom(quiet)
	}
}

// joinPersonal joins the user's personal room, and then the private rooms. For a new account it waits until the
// active room is shown, because creating the personal room is the slowest step of a first login.
func (a *app) joinPersonal() {
	a.st.Personal, a.reads, a.allRead = a.st.Personal.Remembered(), readMarks{}, allRead{} // discard the previous login's data
	a.pushFailure = ""
	switch {
	case !a.session.Own():
		a.st.Personal = state.Personal{} // guests have no ignore list
	case !a.login.newName:
		a.readPersonal()
	}
}

// readPersonal joins the user's personal room and applies its facts.
func (a *app) readPersonal() {
	a.login.newName = false
	s := a.session
	a.effects.Start(func(ctx context.Context) func() {
		facts, err := chat.PersonalFacts(ctx, s)
		return func() {
			if err != nil || a.session != s {
				a.opts.Logger.Warn("read the user's own room", "err", err)
				return
			}
			a.st = a.st.WithPersonal(facts)
			a.joinPrivate()
			for _, fact := range facts { // join first, because read marks apply only to known rooms
				a.followFact(fact, true)
			}
			for _, fact := range facts {
				a.handleReadFact(fact, state.State.ReadBefore)
				a.handleUnreadFact(fact)
			}
			a.st = a.st.Update(a.st.Active, func(r *state.Room) { r.LeftUnread = false }) // the user has just opened it
		}
	})
}

// joinPrivate joins the saved private rooms, except those that another of the user's clients has since left.
func (a *app) joinPrivate() {
	for _, r := range a.st.Rooms {
		out := r.Place > 0 && !r.Joined && !r.Joining && len(r.Unposted()) == 0
		switch {
		case !comms.IsPrivate(r.Name):
		case out && !a.st.Personal.IsIn(r.Name):
			a.st = a.st.Leave(r.Name)
		case r.Joined: // joined while the facts were loading
			chat.ShareJoined(a.st.Personal, r.Name, &a.effects, a.session)
		case a.joinsAtLogin(r):
			a.join(r.Name)
		}
	}
}

// applyPersonal handles an event of the user's personal room. It returns false for other events.
func (a *app) applyPersonal(e client.Event) bool {
	if !comms.IsPersonal(state.RoomOf(e)) {
		return false
	}
	if _, is := e.(client.Cut); is { // the records of recent changes may be gone
		a.readPersonal()
	}
	if told, is := e.(client.FactTold); is {
		a.handlePushFailure(told)
		a.handleReadFact(told.Fact, state.State.ReadElsewhere)
		others := told.Clients - 1
		if told.Clients > 0 {
			a.reads.pushEnabled = told.Phone
		}
		if told.Phone {
			others--
		}
		if others > 0 {
			a.reads.shared = a.st.Personal.Marks() // a newly connected client knows only the stored marks
		}
	}
	m, _ := e.(client.Message)
	fact, is := m.Fields.Fact()
	if !is {
		return true
	}
	known := a.st.Personal.Has(fact)
	if a.st = a.st.WithFact(fact); !known { // otherwise this client set it
		a.handleUnreadFact(fact)
	}
	a.handleReadFact(fact, state.State.ReadElsewhere)
	a.followFact(fact, false)
	if a.persist.remote != nil && fact.Key == comms.FactVisit {
		a.persist.remote.handleFact(fact, a.saved())
	}
	chat.ReportIgnored(fact, a.Say)
	if m.User != a.st.User && fact.Value != "" {
		text := "writes to you"
		if room := fact.PrivateRoom(); !state.IsConversation(room) {
			text = "invites you to " + a.st.Label(room)
			a.Say("%s %s", m.User, text) // a direct message announces itself
		}
		if !a.isQuiet() && a.invitationAlerts.allow(m.User, a.opts.Now()) {
			a.alert(true, true, m.User, text)
		}
	}
	return true
}

// followFact joins or leaves a private room, as a fact of the user's personal room says. In a room that is new
// to this client, messages count as unread unless a read mark covers them. The exception is a room that another of the
// user's clients joins while this one runs (not atLogin): the user is looking at it there.
func (a *app) followFact(fact comms.Fact, atLogin bool) {
	room := fact.PrivateRoom()
	if room == "" {
		return
	}
	r := a.st.Room(room)
	in := r != nil && (r.In() || r.Joining)
	invited := fact.Key == comms.FactInvited+room && !a.st.Personal.IsIn(room)
	switch {
	case fact.Value != "" && !in:
		a.st = a.st.Update(room, func(r *state.Room) { r.Visited = r.Visited || invited || atLogin })
		a.join(room)
	case fact.Value == "" && !invited && in && !r.Joining:
		a.leaveRoom(room)
	}
}

// evict forgets a private room to which the user has no access, including its messages and the user's drafts.
func (a *app) evict(room string) {
	reason, active := "there is no room "+a.st.Label(room)+" for you", a.st.Active
	if r := a.st.Room(room); r != nil && r.Visited {
		reason = a.st.NotIn(room) + " any more"
	}
	if a.search.forget(room); room == active {
		a.endSearch()
	}
	chat.ShareLeft(a.st.Personal, room, &a.effects, a.session)
	a.st = a.st.Evict(room)
	a.persist.savedAt = time.Time{} // save immediately
	if a.st.Active != active {
		a.join(a.st.Active)
	}
	if a.session != nil && !a.session.Own() {
		reason = a.accountRequiredText()
	}
	a.Say("%s", reason)
}

// abortConversation removes a direct conversation that the cluster has rejected, perhaps because of a mistyped name.
// It puts the unsent text back into the input line, or into the input history if the line holds a draft.
func (a *app) abortConversation(room, reason string) {
	r := a.st.Room(room)
	var written []string
	for _, l := range r.Waiting {
		written = append(written, l.Content)
	}
	if draft := r.Draft.Own(); draft != "" {
		written = append(written, draft)
	}
	line := "/msg " + comms.RoomTitle(room, a.st.User) + " " + strings.Join(written, "\n")
	a.st = a.st.Evict(room)
	if a.st.Current().Draft.Empty() {
		a.st = a.st.Edit(func(in lineedit.Input) lineedit.Input { return in.Set(line) })
	} else {
		a.st = a.st.Remember(line)
		reason += a.view().Hint("; ", "history-older", "brings back what you wrote")
	}
	a.join(a.st.Active)
	a.Say("%s", reason)
}

// accountRequiredText is like AccountRequiredText for the current user. A name assigned by the router cannot be registered.
func (a *app) accountRequiredText() string {
	if a.persist.saver == nil {
		return chat.AccountRequired + "/connect asks for one"
	}
	return chat.AccountRequiredText("/claim")
}

// Write opens a direct conversation and posts a record there.
func (a *app) Write(record client.Pending) bool {
	if a.session != nil && !a.session.Own() {
		return a.refuse("%s", a.accountRequiredText())
	}
	return a.Open(record.Room) && a.Post(record)
}

// Invite invites a user to a private room. It shows no notice, since the room gets a record of the invitation.
func (a *app) Invite(user, room string) {
	s := a.session
	a.effects.Request(func(ctx context.Context) func() {
		return a.orShowError(s.Invite(ctx, user, room), func() {})
	})
}
