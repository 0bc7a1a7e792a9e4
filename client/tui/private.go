package tui

import (
	"context"
	"errors"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file has what the screen does about private rooms. All clients of the user are in the user's
// personal room. Its facts name the private rooms that the user is in, the invitations, and the people
// that the user ignores.

// invitations has the conversations to which the session has invited the other person.
type invitations map[string]bool

// follow invites the other person of a conversation, if the event is a message of the user's there and
// that person is not present. invite is called in the background.
func (i invitations) follow(st state.State, e client.Event, effects *effects, invite func(ctx context.Context, user, room string) error) {
	room := state.RoomOf(e)
	if p, is := e.(client.Presence); is && len(p.Left) > 0 {
		delete(i, room)
	}
	user := st.Correspondent(e)
	if user == "" || i[room] {
		return
	}
	i[room] = true
	effects.ask(func(ctx context.Context) func() {
		err := invite(ctx, user, room)
		return func() {
			if err != nil {
				delete(i, room) // with the next message
			}
		}
	})
}

// PersonalFacts joins the user's personal room, if the session is not there yet, and returns its facts.
func PersonalFacts(ctx context.Context, s *client.Session) ([]comms.Fact, error) {
	room := comms.PersonalRoom(s.User())
	err := s.Join(ctx, room, nil)
	if refused := (*client.RefusedError)(nil); err != nil && !(errors.As(err, &refused) && refused.Code == comms.CodeJoined) {
		return nil, err
	}
	return s.Facts(ctx, room)
}

// shareJoined has the user's other clients join a private room that this one has joined.
func shareJoined(known state.Personal, room string, effects *effects, s *client.Session) {
	if comms.IsPrivate(room) && !known.IsIn(room) {
		setPersonal(known, []comms.Fact{{Key: comms.FactRoom + room, Value: "yes"}}, effects, s)
	}
}

// makeSpace leaves the quietest conversation after the user has joined a new one, if there are too many.
func (a *app) makeSpace(joined string) {
	if !state.IsConversation(joined) || a.st.Personal.IsIn(joined) {
		return
	}
	if quiet := a.st.MakesSpace(); quiet != "" && quiet != joined {
		a.leaveRoom(quiet)
	}
}

// shareLeft has the user's other clients leave a private room that this one has left. An invitation
// from before that does not bring the room back.
func shareLeft(known state.Personal, room string, effects *effects, s *client.Session) {
	var changes []comms.Fact
	for _, fact := range known.About(room) {
		changes = append(changes, comms.Fact{Key: fact.Key})
	}
	setPersonal(known, changes, effects, s)
}

// setPersonal changes facts of the user's personal room in the background.
func setPersonal(known state.Personal, changes []comms.Fact, effects *effects, s *client.Session) {
	if !known.Known || len(changes) == 0 {
		return
	}
	effects.start(func(ctx context.Context) func() {
		ctx, cancel := context.WithTimeout(ctx, missedWithin)
		defer cancel()
		for _, fact := range changes {
			if s.SetFact(ctx, comms.PersonalRoom(s.User()), fact) != nil {
				break // the session has ended, or the cluster has long been gone
			}
		}
		return func() {}
	})
}

// enterPersonal joins the user's personal room, and then the private rooms. That of a new name has still
// to be made, which takes longer than all else at a first visit: it waits until the open room is shown.
func (a *app) enterPersonal() {
	a.st.Personal, a.reads, a.allRead = a.st.Personal.Remembered(), readMarks{}, allRead{} // of another login
	a.pushFailure = ""
	switch {
	case !a.session.Own():
		a.st.Personal = state.Personal{} // a guest ignores nobody
	case !a.login.newName:
		a.readPersonal()
	}
}

// readPersonal joins the user's personal room and takes over its facts.
func (a *app) readPersonal() {
	a.login.newName = false
	s := a.session
	a.effects.start(func(ctx context.Context) func() {
		facts, err := PersonalFacts(ctx, s)
		return func() {
			if err != nil || a.session != s {
				a.opts.Logger.Warn("read the user's own room", "err", err)
				return
			}
			a.st = a.st.WithPersonal(facts)
			a.enterPrivate()
			for _, fact := range facts { // first, since marks count in rooms that are known
				a.followFact(fact, true)
			}
			for _, fact := range facts {
				a.takeRead(fact, state.State.ReadBefore)
				a.takeUnread(fact)
			}
			a.st = a.st.Update(a.st.Active, func(r *state.Room) { r.LeftUnread = false }) // the user has just come
		}
	})
}

// enterPrivate joins the private rooms of the last visit, without those that another client of the
// user has left since.
func (a *app) enterPrivate() {
	for _, r := range a.st.Rooms {
		out := r.Place > 0 && !r.Joined && !r.Joining && len(r.Unposted()) == 0
		switch {
		case !comms.IsPrivate(r.Name):
		case out && !a.st.Personal.IsIn(r.Name):
			a.st = a.st.Leave(r.Name)
		case r.Joined: // while the facts were on their way
			shareJoined(a.st.Personal, r.Name, &a.effects, a.session)
		case a.joinsAtLogin(r):
			a.join(r.Name)
		}
	}
}

// applyPersonal takes an event of the user's personal room. It returns false for all others.
func (a *app) applyPersonal(e client.Event) bool {
	if !comms.IsPersonal(state.RoomOf(e)) {
		return false
	}
	if _, is := e.(client.Cut); is { // what was set meanwhile may have no record any more
		a.readPersonal()
	}
	if told, is := e.(client.FactTold); is {
		a.notePushFailure(told)
		a.takeRead(told.Fact, state.State.ReadElsewhere)
		others := told.Clients - 1
		if told.Clients > 0 {
			a.reads.phone = told.Phone
		}
		if told.Phone {
			others--
		}
		if others > 0 {
			a.reads.told = a.st.Personal.Marks() // who has just come knows no more
		}
	}
	m, _ := e.(client.Message)
	fact, is := m.Fields.Fact()
	if !is {
		return true
	}
	known := a.st.Personal.Has(fact)
	if a.st = a.st.WithFact(fact); !known { // else this client has set it
		a.takeUnread(fact)
	}
	a.takeRead(fact, state.State.ReadElsewhere)
	a.followFact(fact, false)
	if a.disk.visit != nil && fact.Key == comms.FactVisit {
		a.disk.visit.told(fact, a.saved())
	}
	tellIgnored(fact, a.Say)
	if m.User != a.st.User && fact.Value != "" {
		text := "writes to you"
		if room := fact.PrivateRoom(); !state.IsConversation(room) {
			text = "invites you to " + a.st.Label(room)
			a.Say("%s %s", m.User, text) // the message of a conversation tells itself
		}
		if !a.isQuiet() && a.invitationAlerts.allow(m.User, a.opts.Now()) {
			a.alert(true, true, m.User, text)
		}
	}
	return true
}

// tellIgnored tells that the user hears nothing of somebody any more, or hears that person again, if a fact
// of the user's personal room says so.
func tellIgnored(fact comms.Fact, say func(format string, args ...any)) {
	switch user, ignores := strings.CutPrefix(fact.Key, comms.FactIgnored); {
	case ignores && fact.Value != "":
		say("you hear nothing of %s any more; /unignore %s undoes that", user, user)
	case ignores:
		say("you hear %s again", user)
	}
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

// putOut forgets a private room that the user may not enter: what was said there, and what the user has
// written for it.
func (a *app) putOut(room string) {
	why, active := "there is no room "+a.st.Label(room)+" for you", a.st.Active
	if r := a.st.Room(room); r != nil && r.Visited {
		why = a.st.NotIn(room) + " any more"
	}
	if a.search.forget(room); room == active {
		a.endSearch()
	}
	shareLeft(a.st.Personal, room, &a.effects, a.session)
	a.st = a.st.PutOut(room)
	a.disk.savedAt = time.Time{} // saved right after this
	if a.st.Active != active {
		a.join(a.st.Active)
	}
	if a.session != nil && !a.session.Own() {
		why = a.whyNotPrivate()
	}
	a.Say("%s", why)
}

// notBegun takes back a conversation that the cluster has refused: the name may be mistyped. What was
// written stands in the line again, to be corrected. If that has a draft, the user can recall it.
func (a *app) notBegun(room, why string) {
	r := a.st.Room(room)
	var written []string
	for _, l := range r.Waiting {
		written = append(written, l.Content)
	}
	if draft := r.Draft.Own(); draft != "" {
		written = append(written, draft)
	}
	line := "/msg " + comms.RoomTitle(room, a.st.User) + " " + strings.Join(written, "\n")
	a.st = a.st.PutOut(room)
	if a.st.Current().Draft.Empty() {
		a.st = a.st.Edit(func(in state.Input) state.Input { return in.Set(line) })
	} else {
		a.st = a.st.Remember(line)
		why += a.hint("; ", "history-older", "brings back what you wrote")
	}
	a.join(a.st.Active)
	a.Say("%s", why)
}

// forOwners begins the sentence that refuses a private room to a guest. What helps follows.
const forOwners = "private rooms are for people whose names are their own: "

// ForOwners says why a guest is in no private room. claim is the command that helps.
func ForOwners(claim string) string { return forOwners + claim + " makes this one yours" }

// whyNotPrivate is ForOwners for this user. A name that the router gave cannot be claimed.
func (a *app) whyNotPrivate() string {
	if a.disk.saver == nil {
		return forOwners + "/connect asks for one"
	}
	return ForOwners("/claim")
}

// Write opens a conversation and posts a record there.
func (a *app) Write(record client.Pending) bool {
	if a.session != nil && !a.session.Own() {
		return a.refuse("%s", a.whyNotPrivate())
	}
	return a.Open(record.Room) && a.Post(record)
}

// Invite lets somebody into a private room. Its record there says so.
func (a *app) Invite(user, room string) {
	s := a.session
	a.effects.ask(func(ctx context.Context) func() {
		return a.orWhy(s.Invite(ctx, user, room), func() {})
	})
}
