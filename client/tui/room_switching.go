package tui

import "strconv"

// openRoomOrNotify opens a room, or shows noticeIfEmpty if name is empty.
func (a *app) openRoomOrNotify(name, noticeIfEmpty string) {
	if name != "" {
		a.chat.Open(name)
	} else {
		a.Say("%s", noticeIfEmpty)
	}
}

// openNextUnread opens the next room with unread messages, at its first unread mention or direct message if it has one.
// A mention in the current room that was scrolled past comes first.
func (a *app) openNextUnread() {
	if r := a.st.Current(); r.Calls.First() > 0 && r.Calls.First() <= r.Read {
		a.chat.GoTo(strconv.FormatUint(r.Calls.First(), 10), a.scrollToRecord)
		return
	}
	name := a.st.NextUnread()
	if r := a.st.Room(name); r != nil && r.ForUser() > 0 {
		if seq := r.FirstForUser(); r.Has(seq) || a.chat.CanQuery(name) {
			a.chat.JumpTo(name, seq, a.scrollToRecord)
			return
		}
	}
	a.openRoomOrNotify(name, "no unread messages")
}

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
