package chat

import (
	"context"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

const (
	idleAfter          = 5 * time.Minute // time without input after which a client reports that it is idle
	peerStatusInterval = time.Minute     // how often the open direct conversation refreshes the other user's status
)

// AwayReporter tells the shard of the user's personal room when this client becomes idle, and when it is used again.
type AwayReporter struct {
	away    bool // the value that was sent last
	stale   bool // the shard may have forgotten that the client is idle
	sending bool // a report is in flight; sending one at a time keeps them in order
}

// Observe takes an event of the personal room. The shard forgets a report when the client rejoins the room.
func (a *AwayReporter) Observe(e client.Event) {
	switch e := e.(type) {
	case client.Joined, client.RoomLink:
		a.stale = true
	case client.FactTold:
		a.stale = a.stale || e.Clients > 0
	}
}

// Update sends a report if one is due. idle is the time since the user's last input.
func (a *AwayReporter) Update(idle time.Duration, effects *Effects, setAway func(context.Context, bool) error) {
	away := idle >= idleAfter
	if a.sending || away == a.away && !(away && a.stale) {
		return
	}
	*a = AwayReporter{away: away, sending: true}
	effects.RequestWithTimeout(BackgroundTimeout, func(ctx context.Context) func() {
		_ = setAway(ctx, away) // The session retries by itself. Older servers reject the report, and show no status.
		return func() { a.sending = false }
	})
}

// updateStatus reports whether the user is idle, and refreshes the status of the other user in the open direct
// conversation. An idle client does not ask, and shows no status.
func (c *Controller) updateStatus() {
	s, room := c.session, c.st.Active
	if s == nil || !c.st.Personal.Known {
		return
	}
	c.away.Update(c.Idle(), c.effects, s.SetAway)
	if !state.IsConversation(room) || c.Idle() >= idleAfter {
		c.st.Peer = state.PeerStatus{}
		return
	}
	if c.st.Peer.Room != room {
		c.st.Peer, c.peerAskedAt = state.PeerStatus{Room: room}, time.Time{}
	}
	if c.opts.Now().Sub(c.peerAskedAt) < peerStatusInterval {
		return
	}
	c.peerAskedAt = c.opts.Now()
	user := comms.RoomTitle(room, c.st.User)
	c.effects.Request(func(ctx context.Context) func() {
		status, _ := s.Whois(ctx, user) // After an error, no status is shown.
		return func() {
			if c.st.Peer.Room == room {
				c.st.Peer.Status = status
			}
		}
	})
}
