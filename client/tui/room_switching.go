package tui

// openRoomOrNotify opens a room, or shows noticeIfEmpty if name is empty.
func (a *app) openRoomOrNotify(name, noticeIfEmpty string) {
	if name != "" {
		a.chat.Open(name)
	} else {
		a.Say("%s", noticeIfEmpty)
	}
}

// openNextUnread goes to the next unread item or room.
func (a *app) openNextUnread() { a.chat.NextUnread(a.scrollToRecord) }

// openAdjacentRoom opens the room at offset by from the active one. It does nothing if there is no other room, because
// the active one may have been left and must not be rejoined.
func (a *app) openAdjacentRoom(by int) {
	if name := a.st.Next(by); name != a.st.Active {
		a.chat.Open(name)
	}
}

// moveRoomAction returns an action that moves the active room within the room list.
func moveRoomAction(by int) func(*app) {
	return func(a *app) { a.st = a.st.Move(a.st.ActivePosition() + by) }
}

// hasNextUnread reports whether openNextUnread would go anywhere. It assumes that the terminal has focus, as it will when
// the user presses the key.
func (a *app) hasNextUnread() bool {
	room, _ := a.chat.FocusedState().NextUnread()
	return room != ""
}
