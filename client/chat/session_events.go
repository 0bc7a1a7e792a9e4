package chat

import (
	"errors"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
)

// SessionEvents returns the channel whose events the front end passes to Apply. It changes with every login, and is nil
// without a session.
func (c *Controller) SessionEvents() <-chan client.Event { return c.sessionEvents }

// remindOfSignOn prints a new request to renew a sign-in, whose link a narrow status line omits. A browser's page has a
// button instead.
func (c *Controller) remindOfSignOn(previous string) {
	if text := c.st.SignOnReminder(); text != "" && text != previous && !c.opts.Browser {
		c.Tell(text)
	}
}

// Apply applies a session event to the state and starts any follow-up work.
func (c *Controller) Apply(e client.Event) {
	defer c.step()
	if c.session != nil {
		c.st.ClockOffset = c.session.ClockOffset()
	}
	if c.queue.Apply(e) {
		return
	}
	c.input.observeLink(e)
	defer c.retryRegistration()
	defer c.checks.schedule()
	if c.applyPersonalRoomEvent(e) {
		return
	}
	if room := state.RoomOf(e); room != "" && !c.st.MayOpen(room) { // The event was queued before a demotion.
		return
	}
	if joined, ok := e.(client.Joined); ok && c.st.Room(joined.Room) != nil && c.st.Room(joined.Room).Parted {
		// The user has left while this event was queued, and a Left event follows.
		*c.st = c.st.Update(joined.Room, func(r *state.Room) { r.Joined, r.Joining = true, false })
		return
	}
	before := *c.st
	*c.st = c.st.Apply(e)
	c.inviteIfAbsent(e)
	c.followMembers(e)
	c.applyTyping(e)
	c.links.apply(e)
	c.listed.apply(e)
	c.remindOfSignOn(before.SignOnReminder())
	if !c.opts.Unattended {
		c.reportUnreached(e)
		c.reportBlocked(e)
	}
	switch e := e.(type) {
	case client.Message:
		c.deviceOutbox.acknowledge(e)
		c.input.resumeParked(e)
		c.remindOfNote(e)
		c.search.applyRecord(e)
		c.persist.invalidateCache(e)
		if e.Mine && c.persist.failure != "" {
			// Retry the failed save now. It may have failed because this message was too large, and the message no
			// longer needs saving now that the shard has stored it.
			c.persist.savedAt = time.Time{}
		}
		c.emitMessageAlert(before, e)
		if r := c.st.Room(e.Room); c.st.Addresses(r, e.Record) || r.IsUnchecked(e.Seq) {
			c.reads.mentionedAt = c.opts.Now()
		}
	case client.RouterLink:
		if refused := (*client.RefusedError)(nil); errors.As(e.Err, &refused) {
			c.endSession()
			c.handleLoginFailure(refused)
		} else if e.Up {
			if !c.opts.Browser { // rooms may have been created while no router was reachable
				c.RefreshRooms()
			}
		} else if c.st.Foreign != "" && before.Foreign == "" {
			// A different cluster now responds at the router's address. Report that only once, although the routers are
			// polled every few seconds.
			c.Fail("a different cluster is now at %s, so your messages are not sent; %s to use the new cluster",
				c.st.Advice(e.Addr, "this address"), c.st.Advice("restart px client", "reload the page"))
		}
	case client.ServerChanged:
		if e.Server.External != before.Server.External {
			c.changeAccountKind()
		}
		c.warnOfRejectedEmail(before.Server)
		c.joinDefaultRooms() // The router may have read the new account only after the login.
	case client.RoomLink:
		if e.State == client.LinkUp {
			c.search.Retry(e.Room)
			c.reportMove(before)
			if r := before.Room(e.Room); r != nil && r.Link.State == client.LinkReconnecting {
				c.reads.rejoinedAt = c.opts.Now()
			}
		}
	case client.Cut:
		if !e.Removed {
			c.reads.clampToLogEnd(e.Room, e.At)
		}
		if !e.Removed && e.Room == c.st.Active && !before.Draft().Empty() {
			c.cutUnderDraft = e
		}
	case client.Joined:
		c.reads.initReceipt(before, e.Room)
		c.openIfNoRoom(e.Room)
		c.printAccountNotice()
		c.reads.clampToLogEnd(e.Room, e.Head.Seq)
		c.checkKeptMark(e.Room)
		c.resumeChanges(e.Room)
		c.resumeScheduling(e.Room)
		c.queue.Step()
		c.trimConversations(e.Room)
		c.shareJoined(e.Room)
		c.shareMembership(e.Room)
		c.search.addJoinedRoom(e.Room)
		c.history.loadAtJoin(e.Room)
		if r := before.Room(e.Room); r != nil && r.Last < e.Head.Seq {
			c.history.pruneDeletedFromInputHistory(e.Room, r.Last+1)
		}
	case client.Left:
		if r := c.st.Room(e.Room); r.Joining {
			return // the room is already being rejoined
		}
		c.search.forgetRoom(e.Room)
		if e.Err != nil {
			c.handleJoinError(e.Room, e.Err)
		} else {
			ShareLeft(c.st.Personal, e.Room, c.effects, c.session)
			c.shareMembership(e.Room)
			c.handleLeft(e.Room)
			c.reportLeftBehind(e.Room)
			c.failIfRoomChanged(before, e.Room)
		}
	}
}
