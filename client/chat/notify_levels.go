package chat

import (
	"context"
	"time"

	"positivity-exchange/client/refusal"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file stores the rooms' notification levels in the personal room (comms.FactNotify), from which the user's other
// clients and the shards that send push notifications read them. Package state applies the stored levels.

// levelRetry is the pause before a level is stored again after a timeout.
const levelRetry = 5 * time.Second

// unsentLevels holds the levels that are not stored yet.
type unsentLevels struct {
	user    string // whose levels they are
	byRoom  map[string]string
	storing bool // one request at a time keeps a room's changes in order
}

// SetLevel sets a room's notification level, on all the user's clients.
func (c *commands) SetLevel(room, level string) {
	*c.st = c.st.Update(room, func(r *state.Room) { r.Level = level })
	c.ownUnsentLevels()[room] = level
	c.storeLevels()
}

// ownUnsentLevels returns the current user's unsent levels by room, and discards those of an earlier login.
func (c *Controller) ownUnsentLevels() map[string]string {
	if c.levels.byRoom == nil || c.levels.user != c.st.User {
		c.levels.user, c.levels.byRoom = c.st.User, map[string]string{}
	}
	return c.levels.byRoom
}

// shareLevels runs once the personal room is loaded. It also stores the levels that only this device has, because they
// were set as a guest or by an older version.
func (c *Controller) shareLevels() {
	unsent := c.ownUnsentLevels()
	for _, r := range c.st.Rooms {
		if r.Level != "" && r.Level != state.NotifyAll && c.st.Personal.Level(r.Name) == "" {
			unsent[r.Name] = r.Level
		}
	}
	c.storeLevels()
}

// storeLevels stores the unsent levels in the background. One that the cluster rejects stays on this device.
func (c *Controller) storeLevels() {
	s, unsent := c.session, c.ownUnsentLevels()
	if s == nil || !c.st.Personal.Known || c.levels.storing || len(unsent) == 0 {
		return
	}
	var room, level string
	for room, level = range unsent {
		break
	}
	c.levels.storing = true
	c.effects.RequestWithTimeout(BackgroundTimeout, func(ctx context.Context) func() {
		err := s.SetFact(ctx, comms.PersonalRoom(s.User()), comms.Fact{Key: comms.FactNotify + room, Value: level})
		return func() {
			c.levels.storing = false
			if err != nil && !refusal.Is(err) {
				c.effects.After(levelRetry, c.storeLevels)
				return
			}
			if unsent[room] == level {
				delete(unsent, room)
			}
			c.storeLevels()
		}
	})
}
