package chat

import (
	"context"
	"maps"
	"time"

	"positivity-exchange/client/command"
	"positivity-exchange/client/follow"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// peerStatusInterval is how often the open direct conversation refreshes the other user's status.
const peerStatusInterval = time.Minute

// updateStatus reports whether the user is idle, and refreshes the status of the other user in the open direct
// conversation. An idle client does not ask, and shows no status.
func (c *Controller) updateStatus() {
	s, room := c.session, c.st.Active
	if s == nil || !c.st.Personal.Known {
		return
	}
	ReportIdle(&c.follower, c.Idle(), c.effects, s)
	if !state.IsConversation(room) || c.Idle() >= follow.IdleAfter {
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
		status, _ := s.UserStatus(ctx, user) // After an error, no status is shown.
		return func() {
			if c.st.Peer.Room != room {
				return
			}
			now := c.inUserZone(c.opts.Now())
			c.st.Peer.Status, c.st.Peer.Details = status.Status, command.DescribeProfile(status, now, c.ClockLayout()).String()
			if status.Zone != "" { // The local time changes with the next minute.
				c.peerAskedAt = now.Truncate(peerStatusInterval)
			}
		}
	})
}

// findStatuses requests the outdated statuses of the users whom a draft mentions. No key waits for them.
func (c *Controller) findStatuses(users []string) {
	if users == nil || !c.st.Personal.Known || !c.CanQuery("") || c.Idle() >= follow.IdleAfter {
		return
	}
	s, now := c.session, c.opts.Now()
	store := func(user, text string) {
		statuses := map[string]state.MentionedStatus{}
		maps.Copy(statuses, c.st.Statuses) // Earlier states share the old map.
		statuses[user] = state.MentionedStatus{Text: text, AskedAt: now}
		c.st.Statuses = statuses
	}
	for _, user := range users {
		known := c.st.Statuses[user]
		if now.Sub(known.AskedAt) < peerStatusInterval || !c.st.Profiles.Get(user).Exists {
			continue
		}
		store(user, known.Text)
		c.effects.RequestWithTimeout(BackgroundTimeout, func(ctx context.Context) func() {
			ctx, cancel := context.WithTimeout(ctx, PageTimeout)
			defer cancel()
			status, _ := s.UserStatus(ctx, user) // After an error, no status is shown.
			return func() {
				if c.session == s {
					store(user, command.DescribeProfile(status, c.inUserZone(now), c.ClockLayout()).Status)
				}
			}
		})
	}
}
