package app

import (
	"context"
	"time"

	"positivity-exchange/cmd/internal/settings"
	"positivity-exchange/comms"
)

// roomsTimeout is how long a starting shard waits for another shard's rooms.
const roomsTimeout = 5 * time.Second

// setupRoom is the only built-in room of storage that was created by setup.
const setupRoom = "general"

// omitsRoom reports whether a room of Config.rooms does not apply to this cluster. The answer is valid once the node
// has joined. If the accounts of a private server are unreadable then, the rooms are omitted, because a room that has
// been stored by mistake stays.
func (m *node) omitsRoom(name string) bool {
	switch {
	case m.cfg.customRooms != nil:
		return false
	case m.settings.hasSeenRoomsFile.Load():
		return true
	case name == setupRoom:
		return false
	}
	return m.accounts.CreatedBySetup() || !m.accounts.Loaded() && m.accounts.Private()
}

// followRoomsFile fetches the rooms of another shard's --rooms, unless this shard has that flag. A room is stored only
// when it is first used, so it would otherwise vanish when its partition moves here. The settings report the missing flag.
func (m *node) followRoomsFile(ctx context.Context) {
	if m.cfg.customRooms != nil {
		return
	}
	s := &m.settings
	setting, _ := settings.Find(settings.Rooms)
	s.mu.Lock()
	holders := s.cluster.Holders(setting)
	s.mu.Unlock()
	for _, holder := range holders {
		asking, cancel := context.WithTimeout(ctx, roomsTimeout)
		answer, err := m.peers.Call(asking, holder.Addr, comms.Status{Rooms: true})
		cancel()
		if report, is := answer.(comms.StatusReport); is && err == nil {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.rooms, s.applied.rooms = report.Rooms, report.Rooms
			s.apply(s.applied)
			return
		}
		m.logger.Warn("cannot fetch the initial rooms from another shard; pass --rooms", "shard", holder.Name, "err", err)
	}
}
