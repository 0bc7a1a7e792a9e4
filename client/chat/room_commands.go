package chat

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/client/refusal"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
)

// This file implements the slash commands that send a request about a room to the cluster, such as creating the room
// and changing its settings.

// CanQuery reports whether the room's shard or a router is reachable. If room is "", only a router counts. With
// Limits.Unattended, every request may wait for the connection.
func (c *core) CanQuery(room string) bool {
	r := c.st.Room(room)
	reachesShard := r != nil && r.Joined && r.Link.State != client.LinkReconnecting
	return c.session != nil && (c.st.Router.Up || reachesShard || c.opts.Unattended)
}

// Create creates a room and opens it. A room that already exists is opened too, because the client does not know every
// room.
func (c *commands) Create(room comms.Room) bool {
	name := room.Name
	if err := cmp.Or(comms.CheckRoomName(name), comms.CheckDescription(room.Description)); err != nil {
		return c.refuse("%v", err)
	}
	if comms.IsPrivate(name) && !c.session.Own() {
		return c.refuse("%s", c.accountRequiredText())
	}
	s, report := c.session, c.postpone()
	c.effects.RequestWithTimeout(PageTimeout, func(ctx context.Context) func() { // long enough for a failover
		err := createRoom(ctx, s, room)
		return func() {
			switch {
			case errors.Is(err, client.ErrRoomExists):
				c.showError(err)
				err = nil
			case err == nil && c.session == s:
				*c.st = c.st.WithRooms([]comms.Room{room})
				c.join(name)
				if comms.IsPrivate(name) {
					c.Say("you are the only member of %s; %s others", c.st.Label(name),
						c.st.Advice("/invite NAME adds", "click the room's name to add"))
				}
			}
			report(name, 0, err)
		}
	})
	return true
}

// SetFact changes a room setting (a fact). If the user lacks permission but runs the cluster, it grants the user the
// operator role and retries.
func (c *commands) SetFact(room string, fact comms.Fact, requiredSanction string, then ...comms.Fact) {
	s := c.session
	_, ofMessages := fact.Messages()
	_, reacts := fact.Reaction()
	leaves := state.EndsMembership(c.st.User, room, fact)
	// requiresOwner is true if the change requires the room owner's rights. Reacting and leaving do not, and neither
	// does editing a message, which only its author may do.
	requiresOwner := !reacts && !leaves && !(ofMessages && fact.Value != "")
	report := c.deviceOutbox.postpone()
	if fact.Key == comms.FactClosed || leaves {
		c.givingUp = room
	}
	user, isRole := roles.UserOf(fact.Key)
	seen := isRole && c.st.HasSeen(room, user) // whether the user was seen in the room; checked now, before a ban removes the user
	action := c.State().NewAction(room, fact, cmp.Or(commandFor(fact), c.typed))
	if c.destination != nil { // The screen already shows that the line waits.
		action.Since = time.Time{}
	}
	if action.Kind == pending.ActionEdit {
		action.Input.Replaces = strings.Join(c.seenTexts(room, action.Seq), " ")
	}
	setFact, notice := changeFor(*c.st, action), ""
	change := func(ctx context.Context) error {
		err := setFact(ctx, s, room, requiredSanction, append([]comms.Fact{fact}, then...))
		if requiresOwner && c.grantOperatorIfDenied(ctx, s, err) {
			err = setFact(ctx, s, room, requiredSanction, append([]comms.Fact{fact}, then...))
		}
		if err == nil {
			notice = changeNotice(ctx, s, room, fact)
		}
		return err
	}
	c.queue.Add(action, Job{Run: change, Then: func(err error) {
		// Deleting a room can end the connection before the response arrives. The retry then finds the room deleted.
		refused, isRefused := errors.AsType[*client.RefusedError](err)
		isDeleted := fact.Key == comms.FactClosed && isRefused && refused.Reason == comms.ReasonClosed
		if isDeleted || errors.Is(err, ErrTakenBack) {
			err = nil
		}
		report(room, 0, err)
		switch {
		case err != nil:
			if leaves || fact.Key == comms.FactClosed {
				c.givingUp = ""
			}
			if !leaves && !c.restoreRejectedEdit(room, fact) {
				c.keepFailure(action, err)
			}
			c.showError(err)
		case leaves && c.givingUp == room:
			c.forgetIfHidden(room)
		case notice != "":
			c.Say("%s", notice)
		case isRole && fact.Value == comms.RoleBanned && room != c.st.Active:
			// Show no hint, because the commands suggested below would act on the active room.
		case isRole && fact.Value == comms.RoleBanned && !seen:
			c.Say("%s has not been seen in this room; if you mistyped the name, %s", user,
				c.st.Advice("/unban "+user+" lifts the ban", "lift the ban under “People”"))
		case isRole && fact.Value == comms.RoleBanned:
			purge := c.st.Advice("/purge "+user, "“Delete recent messages” in the user's profile")
			c.Say("%s deletes the messages that %s sent here in the last hour", purge, user)
		case fact.Key == comms.FactGuests && fact.Value != comms.SpeakAll:
			c.Say("%s exempts a user from the room's posting restriction", c.st.Advice("/member NAME", "“More settings”"))
		}
	}})
}

// checkPosting asks whether the user can post in the active room, unless that is known.
func (c *Controller) checkPosting() {
	if !c.st.PostingIsOutdated() || !c.CanQuery(c.st.Active) {
		return
	}
	s, room, asked := c.session, c.st.Active, c.st.Current().Posting.Changes
	*c.st = c.st.Update(room, func(r *state.Room) { r.Posting.Asked, r.Posting.AskedAt = asked, c.st.Now })
	c.effects.RequestWithTimeout(BackgroundTimeout, func(ctx context.Context) func() {
		answer, err := s.RoomFacts(ctx, room)
		return func() {
			r := c.st.Room(room)
			if err == nil && c.session == s && r != nil && r.Posting.Asked == asked {
				*c.st = c.st.Update(room, func(r *state.Room) {
					r.Posting.Refusal, r.Posting.NamesAt = answer.ReadOnly, answer.ReadOnlyNamesAt
				})
			}
		}
	})
}

// grantOperatorIfDenied grants the operator role to the user who runs the cluster, if err is a refusal for lack of
// permission or one of the given codes. It reports whether the request should be repeated.
func (c *core) grantOperatorIfDenied(ctx context.Context, s *client.Session, err error, codes ...string) bool {
	isDenied := errors.Is(err, client.ErrNotAllowed) || slices.Contains(codes, refusal.Code(err))
	return c.opts.BecomeOperator != nil && s.Own() && isDenied && c.opts.BecomeOperator(ctx, s) == nil
}

// Query runs a request in the background. Unless its lines are a notice, it prints them in the room that is active at
// the time of the call.
func (c *commands) Query(opts command.QueryOptions, request command.Request) {
	c.queryThen(opts, request, func(error) {})
}

// queryThen is like Query, and also passes the request's error to then, in the event loop.
func (c *commands) queryThen(opts command.QueryOptions, request command.Request, then func(error)) {
	s, active := c.session, c.State().Active
	var lines command.Lines
	run := func(ctx context.Context) (err error) {
		lines, err = request(ctx, s)
		if opts.Moderates && c.grantOperatorIfDenied(ctx, s, err) {
			lines, err = request(ctx, s)
		}
		return err
	}
	show := func() {
		if lines == nil {
			return
		}
		for _, line := range lines(*c.st) {
			if opts.Notice {
				c.Say("%s", line)
			} else {
				c.printIn(active, line)
			}
		}
	}
	finish := func(err error) {
		then(err)
		c.orShowError(err, show)()
	}
	timeout := cmp.Or(opts.Timeout, PageTimeout)
	switch {
	case opts.Follows != "":
		action := c.State().NewAction(active, comms.Fact{}, c.typed)
		action.Key = opts.Follows
		c.queue.Add(action, Job{Run: run, Timeout: timeout, Then: func(err error) {
			if err != nil {
				c.keepFailure(action, err)
			}
			finish(err)
		}})
	case opts.Changes != "":
		c.queue.queueChange(opts.Changes, timeout, run, finish)
	default:
		c.effects.RequestWithTimeout(timeout, func(ctx context.Context) func() {
			err := run(ctx)
			return func() { finish(err) }
		})
	}
}

// restoreRejectedEdit puts a rejected /edit command back into the empty input line if the text is too long for the
// input history, where the user could otherwise recall it.
func (c *commands) restoreRejectedEdit(room string, fact comms.Fact) (isRestored bool) {
	if r := c.st.Room(room); len(fact.Value) <= comms.MaxContent || r == nil || !r.Draft.Empty() {
		return false
	}
	*c.st = c.st.Update(room, func(r *state.Room) { r.Draft = r.Draft.Command(commandFor(fact)) })
	return true
}

// commandFor returns the command for a fact that changes a message, and otherwise "".
func commandFor(fact comms.Fact) string {
	seqs, _ := fact.Messages()
	switch reaction, reacts := fact.Reaction(); {
	case reacts:
		return fmt.Sprintf("/react #%d %s", reaction.Seq, reaction.Emoji)
	case fact.PinnedMessage() != 0 && fact.Value != "":
		return fmt.Sprintf("/pin #%d", fact.PinnedMessage())
	case len(seqs) == 0:
		return ""
	case fact.Value == "":
		return fmt.Sprintf("/delete #%d", seqs[len(seqs)-1])
	}
	return fmt.Sprintf("/edit #%d %s", seqs[0], fact.Value)
}
