package chat

import (
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
)

// After a login or an outage, the user may be in rooms that this client has yet to hear of, and titles may have changed.
// A typed room name must not be resolved until then. This file decides when that is over.

// catchUpTime is how long the records that the personal room has missed may take to follow the response to its join.
const catchUpTime = 500 * time.Millisecond

// roomListLoading tracks whether the user's rooms are known.
type roomListLoading struct {
	giveUpAt   time.Time // zero once the rooms have loaded
	isCutOff   bool      // the personal room is reconnecting
	rejoinedAt time.Time // when it last stopped doing so
}

// observeLink follows the connection to the personal room.
func (l *roomListLoading) observeLink(link client.RoomLink) {
	wasCutOff := l.isCutOff
	if l.isCutOff = link.State == client.LinkReconnecting; wasCutOff && !l.isCutOff {
		l.rejoinedAt = time.Now()
	}
}

// isLoadingRooms reports whether the client has yet to list and join the user's rooms, which also provides their titles.
// Rooms that are down do not count.
func (c *Controller) isLoadingRooms() bool {
	l := c.loading
	if c.session == nil || !time.Now().Before(l.giveUpAt) {
		return false
	}
	awaitsList := c.session.Own() && !c.st.Personal.Known && !c.login.newName
	awaitsChanges := l.isCutOff || time.Since(l.rejoinedAt) < catchUpTime
	return awaitsList || awaitsChanges || slices.ContainsFunc(c.st.Rooms, func(r *state.Room) bool {
		return r.Joining && r.Link.State != client.LinkReconnecting
	})
}

// maintainLoading makes the wait begin again after an outage, and keeps later joins from causing one.
func (c *Controller) maintainLoading() {
	if !c.CanQuery("") {
		c.loading.giveUpAt = time.Now().Add(PageTimeout)
	} else if !c.isLoadingRooms() {
		c.loading.giveUpAt = time.Time{}
	}
}
