package chat

import (
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file stores the rooms' notification levels in the personal room (comms.FactNotify), from which the user's other
// clients and the shards that send push notifications read them. Package state applies the stored levels.

// SetLevel sets a room's notification level, on all the user's clients.
func (c *commands) SetLevel(room, level string) {
	*c.st = c.st.Update(room, func(r *state.Room) { r.Level = level })
	c.queueSetting(comms.FactNotify+room, level)
}

// shareLevels runs once the personal room is loaded. It also stores the levels that only this device has, because they
// were set as a guest or by an older version.
func (c *Controller) shareLevels() {
	for _, r := range c.st.Rooms {
		if r.Level != "" && r.Level != state.NotifyAll && c.st.Personal.Level(r.Name) == "" {
			c.queueSetting(comms.FactNotify+r.Name, r.Level)
		}
	}
}
