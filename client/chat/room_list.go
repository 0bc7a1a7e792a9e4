package chat

import (
	"context"
	"time"

	"positivity-exchange/client/command"
	"positivity-exchange/client/query"
	"positivity-exchange/comms"
)

// relistInterval is the age at which opening the palette refreshes the room list.
const relistInterval = 10 * time.Second

// listRooms fetches the rooms whose names begin with prefix into the room list. It shows notices only if the user
// asked for the listing.
func (c *Controller) listRooms(prefix string, userRequested bool) {
	if c.st.Server.External || c.opts.NamedRoomsOnly {
		c.login.roomsListed = true
		return
	}
	if prefix == "" {
		c.roomsListed, c.isListingRooms = c.opts.Now(), true
	}
	s, timeout := c.session, RequestTimeout
	if !userRequested {
		timeout = PageTimeout // Keys may wait for the list, and a failure is not displayed.
	}
	c.effects.RequestWithTimeout(timeout, func(ctx context.Context) func() {
		rooms, more, err := query.FirstRooms(ctx, s.Rooms, prefix, command.MaxListedRooms)
		return func() {
			*c.st = c.st.WithRooms(rooms)
			switch {
			case !userRequested && err != nil:
				c.opts.Logger.Warn("cannot list rooms", "err", err)
			case err != nil:
				c.showError(err)
			case userRequested && more:
				c.Say("showing the first %d rooms; %s others", len(rooms), c.st.Advice("/rooms PREFIX finds", "type a name to find"))
			}
			c.login.roomsListed, c.hasRoomList = true, c.hasRoomList || prefix == ""
			if prefix == "" {
				c.isListingRooms = false
			}
			c.printAccountNotice()
			c.search.resolveRooms()
		}
	})
}

// RefreshRooms refreshes the room list if it is stale. Servers do not announce new rooms.
func (c *Controller) RefreshRooms() {
	if c.session != nil && c.opts.Now().Sub(c.roomsListed) >= relistInterval {
		c.listRooms("", false)
	}
}

// HasRoomList reports whether the state has the cluster's rooms, or loading them has failed.
func (c *Controller) HasRoomList() bool { return c.hasRoomList || c.st.Server.External }

// ForgetRoomList removes the cluster's rooms from the state once the list is stale. Each of them costs memory, and time
// at every event, so a browser's controller has them only after RefreshRooms or a lookup.
func (c *Controller) ForgetRoomList() {
	isStale := func(since time.Time) bool { return c.opts.Now().Sub(since) >= relistInterval }
	hasLookups := c.st.Lookups != nil
	if (c.hasRoomList || hasLookups) && isStale(c.roomsListed) && (!hasLookups || isStale(c.peopleSearches.usedAt)) {
		*c.st, c.hasRoomList = c.st.WithoutListedRooms(), false
		c.st.Lookups = nil // They would vouch for rooms that are gone.
	}
}

// ListRooms fetches the rooms for the directory, at the user's request. prefix is its filter, which can also find rooms
// beyond command.MaxListedRooms.
func (c *Controller) ListRooms(prefix string) {
	if !c.CanQuery("") {
		c.Fail("not connected: showing only previously seen rooms")
		return
	}
	if comms.CheckRoomName(prefix) != nil {
		prefix = ""
	}
	c.listRooms(prefix, true)
	c.RefreshRooms() // The filter also applies to titles and topics.
	s := c.session
	c.effects.RequestWithTimeout(BackgroundTimeout, func(ctx context.Context) func() { // No key depends on the usage.
		ctx, cancel := context.WithTimeout(ctx, PageTimeout)
		defer cancel()
		rooms, _, _ := query.FirstRooms(ctx, query.WithUsage(s.Rooms), "", command.MaxListedRooms) // The list works without it.
		return func() {
			if c.session == s && (c.hasRoomList || c.isListingRooms) { // The usage can overtake the list.
				*c.st = c.st.WithRooms(rooms)
			}
		}
	})
}
