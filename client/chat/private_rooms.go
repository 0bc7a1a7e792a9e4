package chat

import (
	"cmp"
	"context"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/query"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
)

// This file handles private rooms. All of a user's clients join the user's personal room, whose state entries (facts)
// list the user's private rooms, invitations and ignored users.

// trimConversations leaves the least active direct conversation if the user has too many after joining the room joined.
func (c *Controller) trimConversations(joined string) {
	if !state.IsConversation(joined) || c.st.Personal.IsIn(joined) {
		return
	}
	if quiet := c.st.RoomToEvict(); quiet != "" && quiet != joined {
		c.shareClosed(quiet)
		c.leaveRoom(quiet)
	}
}

// joinPersonalRoom joins the user's personal room, and then the private rooms. For a new account it waits until the
// active room is shown, because creating the personal room is the slowest step of a first login.
func (c *Controller) joinPersonalRoom() {
	c.st.Personal, c.reads = c.st.Personal.Remembered(), readMarks{core: c.core} // discard the previous login's data
	c.pushFailure, c.joinedRooms = "", joinedRooms{}
	c.problems, c.input.rooms = problemChecks{}, roomListLoading{giveUpAt: time.Now().Add(PageTimeout)}
	c.resetPeople()
	switch {
	case c.opts.NamedRoomsOnly:
		c.input.rooms = roomListLoading{}
	case !c.session.Own():
		c.st.Personal = state.Personal{} // guests have no ignore list
	case !c.login.newName, c.st.Server.External:
		c.loadPersonalRoom()
	}
}

// loadPersonalRoom joins the user's personal room and applies the account state stored there: private rooms,
// invitations and read marks.
func (c *Controller) loadPersonalRoom() { c.reloadPersonalRoom(state.Personal{}) }

// reloadPersonalRoom is like loadPersonalRoom. outdated has the account state before a range of trimmed records that
// this client has missed, if there is one.
func (c *Controller) reloadPersonalRoom(outdated state.Personal) {
	c.login.newName = false
	s := c.session
	c.effects.Start(func(ctx context.Context) func() {
		facts, err := query.PersonalFacts(ctx, s)
		return func() {
			if err != nil || c.session != s {
				c.opts.Logger.Warn("cannot load the account's settings and private rooms", "err", err)
				return
			}
			before := c.st.Personal
			*c.st = c.st.WithPersonal(facts)
			c.leaveUnlistedRooms(outdated)
			c.joinPrivateRooms()
			c.syncRoomList(facts)
			if !c.st.Server.External { // The user may have been promoted while without a room.
				c.openIfNoRoom(c.st.DefaultRoom(c.st.First()))
			}
			c.shareLevels()
			c.syncPreferences()
			c.shareQuietHours()
			c.effects.After(idleCheckDelay, c.findIdleConversations)
			// Join first, because read marks apply only to known rooms.
			for _, room := range c.follower.Missing(c.st.Personal.Facts(), c.st) {
				c.joinListedRoom(room, true)
			}
			c.openPrivateNamesake()
			for _, fact := range facts {
				c.reads.handleReadFact(fact, state.State.ReadBefore)
				if before.Known { // After a restore or trimming, no record brings the saved state.
					c.mergeSavedState(fact)
				}
			}
			c.reads.loadUnreadMarks(before)
			c.checks.schedule()
			c.search.refresh()
			*c.st = c.st.WithSeenAhead().ReadElsewhere(c.reads.shared) // other clients may have sent marks before their rooms were known
		}
	})
}

// openPrivateNamesake opens the user's private room "board" if the input has failed because no public room has that name.
// A name from the command line is tried before the private rooms are known.
func (c *Controller) openPrivateNamesake() {
	if !c.st.Personal.Known { // The rooms that this device has saved may lack a namesake.
		return
	}
	d := c.st.Pending.Destination()
	room, tie := c.st.FindRoom(c.missingRoom)
	isAwaited := d.Phase() == pending.PhaseFailed && d.Label == "#"+c.missingRoom
	if isAwaited && tie != nil {
		c.Fail("%v", tie)
	}
	if !isAwaited || !comms.IsPrivate(room) || c.opts.Browser {
		return
	}
	c.input.end(d)
	c.st.Notice, c.missingRoom = "", ""
	next := c.input.depart(d.Label)
	next.Draft = d.Draft
	c.travel(next, room, 0, nil)
}

// leaveUnlistedRooms leaves the private rooms that the user has left on another client since the state outdated.
func (c *Controller) leaveUnlistedRooms(outdated state.Personal) {
	for _, r := range c.st.Rooms {
		if outdated.IsIn(r.Name) && !c.st.Personal.IsIn(r.Name) && r.In() && len(r.Waiting) == 0 {
			c.leaveRoom(r.Name)
		}
	}
}

// joinPrivateRooms joins the saved private rooms, except those that another of the user's clients has since left.
func (c *Controller) joinPrivateRooms() {
	for _, r := range c.st.Rooms {
		out := r.Place > 0 && !r.Joined && !r.Joining && len(r.Unposted()) == 0
		switch {
		case !comms.IsPrivate(r.Name), r.Joined && r.Parted:
		case out && !c.st.Personal.IsIn(r.Name):
			*c.st = c.st.Leave(r.Name)
		case r.Joined: // joined while the account's room list was still loading
			c.shareJoined(r.Name)
		case c.joinsAtLogin(r):
			c.join(r.Name)
		}
	}
}

// applyPersonalRoomEvent handles an event of the user's personal room. It returns false for other events.
func (c *Controller) applyPersonalRoomEvent(e client.Event) bool {
	before := c.st.Personal
	steps := c.follower.Apply(state.RoomOf(e), e, c.st)
	if steps.Fact.Key != "" {
		*c.st = c.st.WithReceivedFact(steps.Fact)
	}
	if !steps.IsPersonal {
		return false
	}
	if cut, _ := e.(client.Cut); cut.Removed {
		c.reloadPersonalRoom(before)
	} else if steps.Reload {
		c.loadPersonalRoom()
	}
	if told, is := e.(client.FactTold); is {
		c.handlePushFailure(told)
		c.reads.handleReadFact(told.Fact, state.State.ReadElsewhere)
		others := told.Clients - 1
		if told.Clients > 0 {
			c.reads.pushEnabled = told.Phone
		}
		if told.Phone {
			others--
		}
		if others > 0 {
			c.reads.resendUnstored() // Another client of the user has connected, which knows only the stored marks.
		}
	}
	m, _ := e.(client.Message)
	fact, is := m.Fields.Fact()
	if !is {
		return true
	}
	// Skip an entry that the state already had: this client set it, and has already applied it.
	if !before.Has(fact) {
		c.reads.handleUnreadFact(fact, before)
	}
	c.reads.handleReadFact(fact, state.State.ReadElsewhere)
	if steps.Join != "" {
		c.joinListedRoom(steps.Join, false)
	}
	if steps.Leave != "" {
		c.leaveRoom(steps.Leave)
	}
	c.followMembership(fact)
	c.applyPreference(fact)
	c.search.applyRecord(m)
	c.mergeSavedState(fact)
	c.reportIgnored(fact)
	if m.User != c.st.User && fact.Value != "" {
		sender, text := m.User+c.st.Profiles.Get(m.User).ExternalMark(), "sent you a direct message"
		if room := fact.PrivateRoom(); group.HasName(room) {
			text = "sent you a group message"
		} else if !state.IsConversation(room) {
			text = "invited you to " + c.st.Label(room)
			c.Say("%s %s", sender, text) // announce invitations only; a direct message is visible without a notice
		}
		if !c.IsSilenced() && c.invitationAlerts.allow(m.User, c.opts.Now()) {
			c.emit(Alert{Ring: true, Show: true, Title: sender, text: text, Room: fact.PrivateRoom()})
		}
	}
	return true
}

// joinListedRoom joins a private room that the user's personal room lists. In a room that is new to this client,
// messages count as unread unless a read mark covers them. The exception is a room that another of the user's clients
// joins while this one runs (not atLogin): the user is reading it on that client.
func (c *Controller) joinListedRoom(room string, atLogin bool) {
	invited := !c.st.Personal.IsIn(room)
	*c.st = c.st.Update(room, func(r *state.Room) { r.Visited = r.Visited || invited || atLogin })
	c.join(room)
	if mark, isShared := c.reads.shared[room]; isShared && !atLogin { // The user was in the room before.
		*c.st = c.st.ReadElsewhere(comms.Marks{room: mark})
	}
}

// forgetPrivateRoom forgets a private room to which the user has no access, including its messages.
func (c *Controller) forgetPrivateRoom(room string) {
	reason, active := "room "+c.st.Label(room)+" does not exist, or you are not a member", c.st.Active
	label := c.st.Label(room)
	if r := c.st.Room(room); r != nil && r.Visited {
		reason = c.st.NotIn(room) + " any more"
	} else if c.st.Server.External && state.IsConversation(room) {
		reason = state.NoNewConversations
	}
	if c.search.forgetRoom(room); room == active {
		c.search.End()
	}
	ShareLeft(c.st.Personal, room, c.effects, c.session)
	c.forgetClosed(room)
	c.evict(room)
	c.persist.savedAt = time.Time{} // save immediately
	switch {
	case c.session != nil && !c.session.Own():
		c.Fail("%s", c.accountRequiredText())
	case room == c.givingUp:
		c.Say("you have left %s", label)
	default:
		c.Fail("%s", reason)
	}
}

// forgetIfHidden forgets a private room whose membership the user has ended, unless a Left event will do that.
func (c *Controller) forgetIfHidden(room string) {
	if r := c.st.Room(room); r != nil && r.Joined {
		return
	}
	before := *c.st
	c.forgetPrivateRoom(room)
	c.failIfRoomChanged(before, room)
	c.givingUp = ""
}

// accountRequiredText returns the notice that private rooms require an account, with the command that gets the
// current user one. A guest name assigned by the router cannot be registered.
func (c *Controller) accountRequiredText() string {
	if c.persist.saver == nil && c.opts.RegisterWith == "" {
		return AccountRequired + c.st.Advice("use /connect", "sign out") + " to choose a username"
	}
	return c.registerText()
}

// registerText returns the notice that private rooms require the user to register the current name.
func (c *core) registerText() string {
	return AccountRequired + c.registerAdvice()
}

func (c *core) registerAdvice() string {
	return c.st.Advice("register with "+cmp.Or(c.opts.RegisterWith, "/register"), "register "+state.InAccountPanel)
}

// Write opens a direct conversation and posts a record there.
func (c *commands) Write(record client.Pending) bool {
	return c.maySendDirectMessage() && c.Open(record.Room) && c.Post(record)
}

// maySendDirectMessage reports whether the user may send direct messages. If not, it shows the reason.
func (c *commands) maySendDirectMessage() bool {
	return c.session == nil || c.session.Own() || c.refuse("%s", c.accountRequiredText())
}
