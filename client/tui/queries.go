package tui

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/comms"
)

// This file implements the full-screen client's commands that query the cluster.

const (
	maxListed      = 2000             // rooms per listing; a prefix finds the rest
	relistInterval = 10 * time.Second // age at which opening the palette refreshes the room list
)

// canQuery reports whether the room's shard or a router is reachable. An empty room requires a router.
func (a *app) canQuery(room string) bool {
	r := a.st.Room(room)
	return a.session != nil && (a.st.Router.Up || r != nil && r.Joined && r.Link.State != client.LinkReconnecting)
}

// showError shows a request's error as a notice. It ignores client.ErrClosed, since the end of the session has
// already been reported.
func (a *app) showError(err error) {
	if !errors.Is(err, client.ErrClosed) {
		a.Say("%s", chat.ErrorText(err))
	}
}

// orShowError returns then if err is nil, and otherwise a function that shows err.
func (a *app) orShowError(err error, then func()) func() {
	if err != nil {
		return func() { a.showError(err) }
	}
	return then
}

// Create creates a room and opens it, unless the user has pressed a key in the meantime. A room that already exists
// is opened too, because the client does not know every room.
func (a *app) Create(name, description string) bool {
	if err := cmp.Or(comms.CheckRoomName(name), comms.CheckDescription(description)); err != nil {
		return a.refuse("%v", err)
	}
	if comms.IsPrivate(name) && !a.session.Own() {
		return a.refuse("%s", a.accountRequiredText())
	}
	s, keys := a.session, a.attention.keys
	a.effects.Request(func(ctx context.Context) func() {
		err := s.Create(ctx, name, description)
		if errors.Is(err, client.ErrRoomExists) {
			return func() { a.Open(name); a.showError(err) }
		}
		return a.orShowError(err, func() {
			a.st = a.st.WithRooms([]comms.Room{{Name: name, Description: description}})
			if a.attention.keys != keys {
				a.Say("%s is created; %s opens it", a.st.Label(name), a.st.ReopenCommand(name))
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

// SetFact changes a room setting (a fact). If the user lacks permission but runs the cluster, it grants the user the
// operator role and retries.
func (a *app) SetFact(room string, fact comms.Fact, only string, then ...comms.Fact) {
	s := a.session
	_, ofMessages := fact.Messages()
	_, reacts := fact.Reaction()
	takesOwner := !reacts && !(ofMessages && fact.Value != "") // only the author may edit
	setFact, timeout := chat.SetFact, chat.RequestTimeout
	if a.st.MayHaveParts(room, fact) {
		setFact, timeout = chat.Rewrite, rewriteTimeout
	}
	user, isRole := strings.CutPrefix(fact.Key, comms.FactRole)
	seen := isRole && a.st.HasSeen(room, user) // check now, before a ban removes the user
	a.effects.RequestWithTimeout(timeout, func(ctx context.Context) func() {
		err := setFact(ctx, s, room, only, append([]comms.Fact{fact}, then...))
		if takesOwner && a.becameOperator(ctx, s, err) {
			err = setFact(ctx, s, room, only, append([]comms.Fact{fact}, then...))
		}
		notice := ""
		if err == nil && fact.Key == comms.FactPage && fact.Value != comms.PageNone {
			notice = chat.PublishNotice(ctx, s, room)
		}
		return func() {
			switch {
			case err != nil:
				a.showError(err)
				a.keepEdit(room, fact)
			case notice != "":
				a.Say("%s", notice)
			case isRole && fact.Value == comms.RoleBanned && room != a.st.Active: // the hints below apply only to the active room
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

// Report reports a message to the room's owners.
func (a *app) Report(room string, seq uint64, reason string) {
	s := a.session
	a.effects.Request(func(ctx context.Context) func() {
		told, err := s.Report(ctx, room, seq, reason)
		return a.orShowError(err, func() { a.Say("%s", chat.ReportNotice(told)) })
	})
}

// Clean deletes a user's recent messages in a room.
func (a *app) Clean(room, user string, lately time.Duration) {
	s := a.session
	a.effects.RequestWithTimeout(rewriteTimeout, func(ctx context.Context) func() {
		text, err := chat.DeleteRecent(ctx, s, room, user, lately)
		if a.becameOperator(ctx, s, err) {
			text, err = chat.DeleteRecent(ctx, s, room, user, lately)
		}
		return a.orShowError(err, func() { a.Say("%s", text) })
	})
}

// Where prints which shard serves a room. The result goes to the room that is active at the time of the call.
func (a *app) Where(room string) {
	s, active, label := a.session, a.st.Active, a.st.Label(room)
	a.effects.Request(func(ctx context.Context) func() {
		text, err := chat.WhereIs(ctx, s, room, label)
		return a.orShowError(err, func() { a.printIn(active, text) })
	})
}

// List opens the palette on the rooms whose names begin with prefix. Known rooms appear immediately, and others once
// they are fetched.
func (a *app) List(prefix string) {
	a.openPalette()
	a.insert("#" + prefix)
	if !a.canQuery("") {
		a.Say("no connection: only rooms seen before are listed")
		return
	}
	a.listRooms(prefix, true)
}

// listRooms fetches the rooms whose names begin with prefix into the room list. It shows notices only if the user
// asked for the listing.
func (a *app) listRooms(prefix string, asked bool) {
	if prefix == "" {
		a.roomsListed = a.opts.Now()
	}
	s := a.session
	a.effects.Request(func(ctx context.Context) func() {
		rooms, more, err := roomsWithPrefix(ctx, s, prefix)
		return func() {
			a.st = a.st.WithRooms(rooms)
			switch {
			case !asked && err != nil:
				a.opts.Logger.Warn("list the rooms", "err", err)
			case err != nil:
				a.showError(err)
			case asked && more:
				a.Say("only %d rooms are listed; /list PREFIX finds those whose names begin with PREFIX", len(rooms))
			}
			a.login.listed = true
			a.printAccountNotice()
		}
	})
}

// relist refreshes the room list if it is stale. Servers do not announce new rooms.
func (a *app) relist() {
	if a.session != nil && a.opts.Now().Sub(a.roomsListed) >= relistInterval {
		a.listRooms("", false)
	}
}

// roomsWithPrefix fetches pages of the rooms whose names begin with prefix until it has maxListed, and reports
// whether more exist.
func roomsWithPrefix(ctx context.Context, s *client.Session, prefix string) (rooms []comms.Room, more bool, err error) {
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
