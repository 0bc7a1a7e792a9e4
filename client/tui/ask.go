package tui

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file has the commands that ask the cluster, as the screen does them.

const (
	maxListed = 2000             // rooms that are listed at once; a prefix finds the others
	listAgain = 10 * time.Second // how old the list of all rooms may be when the palette opens
)

// reaches reports whether somebody can answer a question about a room now: its shard or a
// router. With room "" it takes a router.
func (a *app) reaches(room string) bool {
	r := a.st.Room(room)
	return a.session != nil && (a.st.Router.Up || r != nil && r.Joined && r.Link.State != client.LinkReconnecting)
}

// sayWhy says why a question has no answer. If the session was ended meanwhile, that was said.
func (a *app) sayWhy(err error) {
	if !errors.Is(err, client.ErrClosed) {
		a.Say("%s", why(err))
	}
}

// why says in words why a question has no answer.
func why(err error) string {
	var refused *client.RefusedError
	switch late := errors.Is(err, context.DeadlineExceeded); {
	case late && errors.As(err, &refused): // each try until then was refused
		return "not done yet: " + refused.Message
	case late:
		return "no answer from the cluster"
	}
	return err.Error()
}

// orWhy returns what is to be done with an answer, or what says why there is none.
func (a *app) orWhy(err error, then func()) func() {
	if err != nil {
		return func() { a.sayWhy(err) }
	}
	return then
}

// Create makes a room, and opens it unless the user has gone on meanwhile. One that is there already is
// opened, too: not all rooms are known here.
func (a *app) Create(name, description string) bool {
	if err := cmp.Or(comms.CheckRoomName(name), comms.CheckDescription(description)); err != nil {
		return a.refuse("%v", err)
	}
	if comms.IsPrivate(name) && !a.session.Own() {
		return a.refuse("%s", a.whyNotPrivate())
	}
	s, keys := a.session, a.attention.keys
	a.effects.ask(func(ctx context.Context) func() {
		err := s.Create(ctx, name, description)
		if errors.Is(err, client.ErrRoomExists) {
			return func() { a.Open(name); a.sayWhy(err) }
		}
		return a.orWhy(err, func() {
			a.st = a.st.WithRooms([]comms.Room{{Name: name, Description: description}})
			if a.attention.keys != keys {
				a.Say("%s is created; %s opens it", a.st.Label(name), a.st.OpenedBy(name))
				return
			}
			a.Open(name)
			if comms.IsPrivate(name) {
				a.Say("only you are in %s yet: /invite NAME lets somebody in", a.st.Label(name))
			}
		})
	})
	return true
}

// SetFact changes a fact about a room. If the user has no right to that, but runs the cluster, the user becomes an
// operator first.
func (a *app) SetFact(room string, fact comms.Fact, only string, then ...comms.Fact) {
	s := a.session
	_, ofMessages := fact.Messages()
	_, reacts := fact.Reaction()
	takesOwner := !reacts && !(ofMessages && fact.Value != "") // an edit takes the author
	setFact, within := setFact, answerWithin
	if a.st.MayHaveParts(room, fact) {
		setFact, within = rewrite, rewriteWithin
	}
	user, isRole := strings.CutPrefix(fact.Key, comms.FactRole)
	seen := isRole && a.st.HasSeen(room, user) // before a ban puts the user out
	a.effects.askWithin(within, func(ctx context.Context) func() {
		err := setFact(ctx, s, room, only, append([]comms.Fact{fact}, then...))
		if takesOwner && a.becameOperator(ctx, s, err) {
			err = setFact(ctx, s, room, only, append([]comms.Fact{fact}, then...))
		}
		notice := ""
		if err == nil && fact.Key == comms.FactPage && fact.Value != comms.PageNone {
			notice = published(ctx, s, room)
		}
		return func() {
			switch {
			case err != nil:
				a.sayWhy(err)
				a.keepEdit(room, fact)
			case notice != "":
				a.Say("%s", notice)
			case isRole && fact.Value == comms.RoleBanned && room != a.st.Active: // what helps is for that room
			case isRole && fact.Value == comms.RoleBanned && !seen:
				a.Say("%s was not seen here; /unban %s lifts the ban", user, user)
			case isRole && fact.Value == comms.RoleBanned:
				a.Say("/clean %s deletes what %s has said here in the last hour", user, user)
			case fact.Key == comms.FactGuests && fact.Value != comms.SpeakAll:
				a.Say("/member NAME lets a friend speak who may only read now")
			}
		}
	})
}

// becameOperator grants the operator role to the user who runs the cluster, if err is a refusal for lack of
// permission or one of the given codes. It reports whether the request should be repeated.
func (a *app) becameOperator(ctx context.Context, s *client.Session, err error, codes ...string) bool {
	var refused *client.RefusedError
	return a.opts.BecomeOperator != nil && s.Own() && errors.As(err, &refused) &&
		(refused.Code == comms.CodeNotAllowed || slices.Contains(codes, refused.Code)) && a.opts.BecomeOperator(ctx, s) == nil
}

// Report tells the owners of a room of a message there.
func (a *app) Report(room string, seq uint64, why string) {
	s := a.session
	a.effects.ask(func(ctx context.Context) func() {
		told, err := s.Report(ctx, room, seq, why)
		return a.orWhy(err, func() { a.Say("%s", reported(told)) })
	})
}

// reported says who was told of a message.
func reported(told []string) string {
	return strings.Join(told, ", ") + " knows of it; only you see that"
}

// Clean deletes what somebody has said lately.
func (a *app) Clean(room, user string, lately time.Duration) {
	s := a.session
	a.effects.askWithin(rewriteWithin, func(ctx context.Context) func() {
		text, err := clean(ctx, s, room, user, lately)
		if a.becameOperator(ctx, s, err) {
			text, err = clean(ctx, s, room, user, lately)
		}
		return a.orWhy(err, func() { a.Say("%s", text) })
	})
}

// clean deletes what somebody has said lately, and returns what is to be told of that.
func clean(ctx context.Context, s *client.Session, room, user string, lately time.Duration) (text string, err error) {
	seqs, err := s.SaidBy(ctx, room, user, time.Now().Add(-lately))
	if err != nil || len(seqs) == 0 {
		return user + " has said nothing here lately", err
	}
	return fmt.Sprint(len(seqs), " deleted of what ", user, " has said"), s.Delete(ctx, room, seqs...)
}

// published says where everybody reads a room from now on.
func published(ctx context.Context, s *client.Session, room string) string {
	address, err := s.PageAddress(ctx, room)
	if err != nil {
		return "nobody reads it on the web yet: " + why(err)
	}
	return "everybody reads it at " + address
}

// setFact changes facts about a room. With only, it does so if the user that the first names has that sanction.
func setFact(ctx context.Context, s *client.Session, room, only string, changes []comms.Fact) error {
	if only != "" {
		facts, err := s.Facts(ctx, room)
		if user := strings.TrimPrefix(changes[0].Key, comms.FactRole); err != nil || !state.HasSanction(facts, user, only) {
			return cmp.Or(err, fmt.Errorf("%s is not %s here; px room %s lists who is", user, only, room))
		}
	}
	set := func(fact comms.Fact) error { return s.SetFact(ctx, room, fact) }
	list := func() ([]comms.Fact, error) { return s.Facts(ctx, room) }
	for _, fact := range changes {
		if err := state.SetWithFallback(fact, set, list); err != nil {
			return err
		}
	}
	return nil
}

// Where tells which shard serves a room, in the room that is active now.
func (a *app) Where(room string) {
	s, active, label := a.session, a.st.Active, a.st.Label(room)
	a.effects.ask(func(ctx context.Context) func() {
		text, err := whereIs(ctx, s, room, label)
		return a.orWhy(err, func() { a.tellIn(active, text) })
	})
}

// whereIs asks which shard serves a room, which people see as label.
func whereIs(ctx context.Context, s *client.Session, room, label string) (text string, err error) {
	at, err := s.Where(ctx, room)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%s is served by %s at %s, epoch %d", label, at.Shard, at.Addr, at.Epoch), nil
}

// List shows the rooms whose names begin with prefix in the palette: the known ones at
// once, the others as they come.
func (a *app) List(prefix string) {
	a.openPalette()
	a.insert("#" + prefix)
	if !a.reaches("") {
		a.Say("no connection: only rooms seen before are listed")
		return
	}
	a.listRooms(prefix, true)
}

// listRooms adds the rooms whose names begin with prefix to the room list. If the user has
// not asked for them, nothing is said.
func (a *app) listRooms(prefix string, asked bool) {
	if prefix == "" {
		a.roomsListed = a.opts.Now()
	}
	s := a.session
	a.effects.ask(func(ctx context.Context) func() {
		rooms, more, err := roomsNamed(ctx, s, prefix)
		return func() {
			a.st = a.st.WithRooms(rooms)
			switch {
			case !asked && err != nil:
				a.opts.Logger.Warn("list the rooms", "err", err)
			case err != nil:
				a.sayWhy(err)
			case asked && more:
				a.Say("only %d rooms are listed; /list PREFIX finds those whose names begin with PREFIX", len(rooms))
			}
			a.login.listed = true
			a.tellNews()
		}
	})
}

// relist lists all rooms again if that is long ago: no server tells of rooms that others
// make.
func (a *app) relist() {
	if a.session != nil && a.opts.Now().Sub(a.roomsListed) >= listAgain {
		a.listRooms("", false)
	}
}

// roomsNamed asks for the rooms whose names begin with prefix, at most maxListed and a
// page, and reports whether there are more.
func roomsNamed(ctx context.Context, s *client.Session, prefix string) (rooms []comms.Room, more bool, err error) {
	q := comms.ListRooms{Prefix: prefix}
	for more = true; more && len(rooms) < maxListed; {
		list, err := s.Rooms(ctx, q)
		if err != nil {
			return rooms, false, err
		}
		rooms = append(rooms, list.Rooms...)
		q.After, more = list.Next, list.Next != ""
	}
	return rooms, more, nil
}
