package chat

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// joinRetryDelay is the delay before retrying a join that was rejected because of clock skew or a ban.
const joinRetryDelay = 10 * time.Second

// Open opens a room at the user's request, and makes it the destination of the input.
func (c *Controller) Open(name string) bool {
	if comms.CheckRoomName(syntax.RoomName(name)) == nil { // An invalid name chooses no place.
		c.input.Return()
	}
	return c.showRoom(name)
}

// showRoom is like openRoom. In a terminal, it also closes a thread that covers the room.
func (c *Controller) showRoom(name string) bool {
	if syntax.RoomName(name) == c.st.Active && !c.opts.Browser {
		*c.st = c.st.CloseThread()
	}
	c.endUnreadMark(syntax.RoomName(name))
	return c.openRoom(name)
}

// openRoom shows a room, and joins it if need be.
func (c *Controller) openRoom(name string) bool {
	if name = syntax.RoomName(name); name != c.st.Active {
		c.selection.Select(0)
	}
	if *c.st = c.st.Open(name); c.st.Active != name { // an invalid name, for which the state has set a notice
		return c.refuse("%s", c.st.Notice)
	}
	c.join(name)
	c.history.loadActive()
	return true
}

// join joins a room unless the user is already in it. Cached messages are shown immediately.
func (c *Controller) join(name string) {
	r := c.st.Room(name)
	if r == nil || r.In() || r.Joining && !r.Parted {
		return
	}
	*c.st = c.st.Update(name, func(r *state.Room) { r.Parted = false })
	if c.leaving.Has(name) && r.Joined { // The session has not left yet.
		*c.st, c.leaving = c.st.Take(name), c.leaving.Without(name)
		return
	}
	c.persist.loadCache(name)
	if c.session == nil {
		return // the room is joined after the login succeeds
	}
	*c.st = c.st.Join(name)
	s := c.session
	c.effects.Start(func(ctx context.Context) func() {
		err := s.Join(ctx, name, nil)
		return func() {
			if c.session != s {
				return // the session has ended in the meantime
			}
			r := c.st.Room(name)
			joinedAgain := errors.Is(err, client.ErrLeft) && r != nil && !r.Parted // true if the user left the room and opened it again while this join was pending
			if err != nil && !joinedAgain {
				*c.st = c.st.Update(name, func(r *state.Room) { r.Joining = false })
				if isBan(err) && name != c.st.Active { // Every login tries the room, but must not announce the ban again.
					*c.st = c.st.Apply(client.Left{Room: name, Err: err})
					c.rejoinAfterBan(name, joinRetryDelay)
					return
				}
				c.handleJoinError(name, err)
			}
		}
	})
}

// joinsAtLogin reports whether to join a room at login: it is in the user's room list, is active, or has unsent
// messages.
func (c *Controller) joinsAtLogin(r *state.Room) bool {
	if comms.IsPrivate(r.Name) && !c.st.Personal.Known && c.session != nil && c.session.Own() {
		return false // joined once the account's room list has loaded, unless another client has left the room
	}
	return r.Place > 0 || r.Name == c.st.Active && !r.Parted || len(r.Unposted()) > 0
}

// handleLeft runs after the user has left a room. If that room is active, it opens the previous room or else the
// first in the list. If there is none, it prints how to continue.
func (c *Controller) handleLeft(name string) {
	if name != c.st.Active {
		return
	}
	if !c.openNextRoom() {
		c.printIn(name, fmt.Sprintf("%s; %s reopens it", c.st.LeftNotice(name), c.reopener(name))+c.keyHint(", ", "palette", "finds other rooms"))
	}
}

// reportLeftBehind names a left room that has rejected messages, because the screen no longer shows them.
func (c *Controller) reportLeftBehind(name string) {
	isRejected := func(l state.Line) bool { return l.Mark == state.Failed && !l.Unsure }
	if r := c.st.Room(name); r != nil && !c.opts.Browser && slices.ContainsFunc(r.Waiting, isRejected) {
		c.Fail("a message to %s was not sent; %s shows it", c.st.Label(name), c.reopener(name))
	}
}

// openNextRoom replaces the active room, which the user has left, and reports whether there is another.
func (c *Controller) openNextRoom() bool {
	if c.opts.NamedRoomsOnly {
		return false
	}
	left, next := c.st.Active, c.st.First()
	if r := c.st.Room(c.st.Previous); r != nil && r.Place > 0 {
		next = r.Name
	}
	if next != "" {
		c.openRoom(next)
	} else if c.st.Server.External { // The finder has no other rooms to suggest.
		c.st.Active = ""
	} else {
		return false
	}
	c.Say("%s", c.st.LeftNotice(left))
	return true
}

// reopener returns the command or the control that reopens a room.
func (c *core) reopener(room string) string {
	return c.st.Advice(c.st.ReopenCommand(room), "“Go to…”")
}

// rejectIfLeft reports whether the user has left a room and, if so, shows that posting requires rejoining.
func (c *Controller) rejectIfLeft(name string) bool {
	if !c.st.MayOpen(name) {
		c.Fail(state.NoPublicRooms)
		return true
	}
	if r := c.st.Room(name); r == nil || !r.Parted {
		return false
	}
	c.Fail("%s: use %s first", c.st.LeftNotice(name), c.reopener(name))
	return true
}

// handleJoinError handles a failed join or the user's removal from a room. Queued messages fail, and a room that does
// not exist is forgotten.
func (c *Controller) handleJoinError(name string, err error) {
	if !c.st.MayOpen(name) { // The user was demoted, and dropPublicRooms has removed the room.
		return
	}
	if isRejectedAsExternal(err) { // The router is about to report the demotion, which changeAccountKind announces.
		*c.st = c.st.Apply(client.Left{Room: name, Err: err})
		return
	}
	if errors.Is(err, client.ErrLeft) {
		c.Apply(client.Left{Room: name}) // the session sends no event for a room that was never joined
		return
	}
	// A new account postpones loading its personal room until the first page of history has arrived. After a failed
	// join that page never arrives, so do not wait for it.
	if c.login.newName && c.session != nil {
		c.loadPersonalRoom()
	}
	defer c.openPrivateNamesake()
	defer c.failIfRoomChanged(*c.st, name)
	*c.st = c.st.Update(name, (*state.Room).ClearJoined)
	var refused *client.RefusedError
	switch {
	case !errors.As(err, &refused):
	case refused.Code == comms.CodeNoRoom && comms.IsPrivate(name) && c.st.Room(name).Visited && c.session != nil && !c.session.Own():
		// The room may still exist, so do not forget it. The user was logged in as a guest, as happens while the
		// cluster cannot verify accounts, and guests have no access to private rooms.
		c.Fail("%s", c.registerText())
		return
	case refused.Code == comms.CodeNoRoom && comms.IsPrivate(name):
		c.forgetPrivateRoom(name)
		return
	case refused.Reason == comms.ReasonClosed && c.st.Room(name).Visited:
		c.forgetDeletedRoom(name, err)
		return
	case refused.Code == comms.CodeNotAllowed && state.IsConversation(name) && !c.st.Room(name).Visited:
		c.evict(name) // The name may be mistyped.
		c.Fail("%s", c.errorText(refused))
		return
	case refused.Code == comms.CodeExpired: // clock skew between two machines; the room itself is fine
		c.effects.After(joinRetryDelay, func() {
			if r := c.st.Room(name); r != nil && c.joinsAtLogin(r) {
				c.join(name)
			}
		})
	default:
		*c.st = c.st.Apply(client.Left{Room: name, Err: err}) // drops the cached messages, which may have been deleted
		if isBan(err) {
			c.rejoinAfterBan(name, joinRetryDelay)
		} else if refused.Code == comms.CodeNoRoom || refused.Code == comms.CodeNotAllowed {
			c.forgetMembership(name)
		}
		if refused.Code == comms.CodeNoRoom {
			// The messages of a visited room may be stored already, and keep their IDs. A page awaits its outcomes.
			if c.st.Room(name).Visited || (c.opts.Browser && name != c.st.Active) {
				c.dropRoom(c.st.Forget(name))
			} else {
				c.evict(name)
				c.missingRoom = name
			}
			advice := "; /create " + name + " creates it"
			if c.opts.NamedRoomsOnly { // It does not know the user's private rooms.
				advice += " as a public room; px rooms --mine --json prints the full names of private rooms"
			}
			c.Fail("room #%s does not exist%s", name, c.st.Advice(advice, ""))
			return
		}
		// Print the error in the room too. The status line notice expires, and nothing else would explain why the room
		// is empty.
		if name == c.st.Active {
			c.printIn(name, c.forUser(roomErrorText(c.st.Label(name), err))+c.keyHint("; ", "palette", "finds other rooms"))
		}
	}
	c.Fail("%s", c.forUser(roomErrorText(c.st.Label(name), err)))
}

// evict removes a room that the user cannot enter. failIfRoomChanged keeps what the user has written there.
func (c *Controller) evict(name string) { c.dropRoom(c.st.Evict(name)) }

// dropRoom applies a state from which a room has been removed. If another room has become active, it joins that one.
func (c *Controller) dropRoom(next state.State) {
	active := c.st.Active
	*c.st = next
	if c.opts.NamedRoomsOnly {
		c.st.Active = active
	} else if c.st.Active != active {
		c.join(c.st.Active)
	}
}

// forgetDeletedRoom removes a room that its owner has deleted from the room list of all the user's clients. The room
// stays open if it has a draft or an unsent message, which the user may want to copy.
func (c *Controller) forgetDeletedRoom(name string, err error) {
	label := c.st.Label(name)
	ShareLeft(c.st.Personal, name, c.effects, c.session)
	c.forgetClosed(name)
	c.forgetMembership(name)
	c.dropRoom(c.st.Apply(client.Left{Room: name, Err: err}).Update(name, func(r *state.Room) {
		r.Description, r.Posting.Refusal, r.Posting.NamesAt = "", label+" was deleted", ""
	}).Forget(name))
	c.Say("%s was deleted", label)
}

// Leave leaves a room at the user's request. The next room opens at once, before the user can type for either.
// The session stays until the user's last actions there have ended.
func (c *commands) Leave(room string) {
	c.shareClosed(room)
	if r := c.st.Room(room); r != nil && r.In() && !c.st.MayLeave(room) {
		*c.st, c.leaving = c.st.Leave(room), c.leaving.With(room)
	} else {
		c.leaveRoom(room)
	}
	switch r := c.st.Room(room); {
	case r == nil || !r.Parted:
	case room == c.st.Active:
		c.openNextRoom()
	case comms.IsPrivate(room):
		c.Say("%s", c.st.LeftNotice(room))
	}
}

// leaveRoom leaves a room, or shows why it cannot.
func (c *Controller) leaveRoom(room string) {
	c.leaving = c.leaving.Without(room)
	c.queue.HandOver(room)
	switch err := c.session.Leave(c.effects.Ctx, room); {
	case errors.Is(err, client.ErrNotJoined):
		c.Fail("%s", c.st.NotIn(room))
	case err != nil:
		c.Fail("%v", err)
	default: // The next command may rejoin the room before the Left event arrives.
		*c.st = c.st.Leave(room)
	}
}
