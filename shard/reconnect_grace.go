package shard

import (
	"maps"
	"time"
)

const (
	// moveGrace is how long users count as present after their room has moved or its shard has crashed.
	moveGrace = 10 * time.Second
	// reconnectGrace is how long users count as present after their connection was lost.
	reconnectGrace = 5 * time.Second
)

// disconnectedUsers tracks the disconnected users who still count as present in rooms that are not loaded in memory. A loaded
// room tracks such users itself. The partition's mu guards all fields.
type disconnectedUsers struct {
	until        map[string]map[string]time.Time // until when a user counts as present, by room and user
	unknownUntil time.Time                       // after the previous owner crashed, unlisted users may be present until this time; otherwise zero
}

// add makes a user count as present in a room until the given time.
func (a *disconnectedUsers) add(room, user string, until time.Time) {
	if a.until[room] == nil {
		a.until[room] = map[string]time.Time{}
	}
	a.until[room][user] = until
}

// expire removes the users who have not returned in time.
func (a *disconnectedUsers) expire(now time.Time) {
	for name, users := range a.until {
		maps.DeleteFunc(users, func(_ string, until time.Time) bool { return !now.Before(until) })
		if len(users) == 0 {
			delete(a.until, name)
		}
	}
	if now.After(a.unknownUntil) {
		a.unknownUntil = time.Time{}
	}
}
