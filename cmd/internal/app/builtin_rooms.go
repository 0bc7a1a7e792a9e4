package app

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
