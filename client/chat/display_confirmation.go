package chat

import (
	"slices"
	"time"

	"positivity-exchange/client/state"
	"positivity-exchange/client/state/unread"
	"positivity-exchange/resources/contain"
)

// receipts records what a remote device is known to have received. Writes to a dead connection succeed until a
// keep-alive times out, so drawing a message does not prove that the user saw it. After drawing, the client pings the
// device. Only read positions from before an answered ping are shared with other clients or stored.
type receipts struct {
	confirmed   map[string]unread.Tracker // read positions that the device has confirmed, by room name
	mentionedAt time.Time                 // arrival time of the newest mention in the last confirmed frame

	frame     drawnFrame // the last frame drawn
	stale     bool       // a ping must be sent even if the last frame changed no read position
	pinging   bool       // a ping is unanswered
	pingedAt  time.Time  // when the last ping was sent
	responded bool       // true only while the response to a ping is being handled
}

// drawnFrame is the state of the client at the moment when it was drawn.
type drawnFrame struct {
	st          state.State
	mentionedAt time.Time
}

// needsReceipts reports whether the device must confirm what is drawn.
func (t *readMarks) needsReceipts() bool { return t.opts.Ping != nil }

// recordFrame records that the current state has been written to the device.
func (t *readMarks) recordFrame() {
	if t.needsReceipts() {
		t.receipts.frame = drawnFrame{*t.st, t.mentionedAt}
	}
}

// initReceipt sets the confirmed read position that a room has until the device confirms a frame with it. That is the
// saved position or, for a new room, the position at which the room was joined.
func (t *readMarks) initReceipt(before state.State, room string) {
	if _, known := t.receipts.confirmed[room]; known || !t.needsReceipts() {
		return
	}
	r := before.Room(room)
	if r == nil || !r.Visited {
		r = t.st.Room(room)
	}
	t.receipts.confirm(r)
}

func (r *receipts) confirm(room *state.Room) {
	if r.confirmed == nil {
		r.confirmed = map[string]unread.Tracker{}
	}
	r.confirmed[room.Name] = room.Tracker
}

// needsPing reports whether to ping the device: the last frame has read positions or mentions that the device has not
// confirmed, or r.stale is set.
func (r *receipts) needsPing() bool {
	return r.stale || !r.frame.mentionedAt.Equal(r.mentionedAt) || slices.ContainsFunc(r.frame.st.Rooms, func(room *state.Room) bool {
		confirmed := r.confirmed[room.Name]
		return room.Joined && !confirmed.SamePosition(&room.Tracker)
	})
}

// requestReceipt pings the device if the last frame needs confirmation. One ping is outstanding at a time.
func (t *readMarks) requestReceipt() {
	r := &t.receipts
	if !t.needsReceipts() || t.session == nil || r.pinging || !r.needsPing() {
		return
	}
	r.pinging, r.pingedAt, r.stale = true, t.opts.Now(), false
	session, shown := t.session, r.frame
	// This goroutine bypasses Effects, because shutdown waits for the goroutines of Effects, and only closing the
	// connection interrupts a ping.
	go func() {
		defer contain.Guard(t.effects.Ctx)
		if t.opts.Ping() != nil {
			return
		}
		t.effects.Deliver(func() {
			if t.session != session {
				return
			}
			r.pinging = false
			t.handleReceipt(shown)
		})
	}()
}

// handleReceipt shares the read positions of a frame that the device has just confirmed.
func (t *readMarks) handleReceipt(shown drawnFrame) {
	t.recordReceipt(shown)
	if shown.st.Active == t.st.Active && !t.st.Current().LeftUnread() {
		t.syncUnreadMark(shown.st)
	}
	t.receipts.responded = true
	t.syncReadMarks()
	t.receipts.responded = false
}

// ConfirmFrames replaces a ping when the device has just reported that it has all frames. It does nothing and returns
// false if the read positions cannot be shared now.
func (c *Controller) ConfirmFrames() bool {
	t := &c.reads
	if c.session == nil || t.receipts.pinging || c.opts.Now().Sub(t.sentAt) < sendReadEvery {
		return false
	}
	t.receipts.stale = false
	t.handleReceipt(t.receipts.frame)
	return true
}

// silentAfter is how long a ping may be unanswered before the device counts as silent.
const silentAfter = 2 * time.Second

// isSilent reports whether the device has stopped responding.
func (r *receipts) isSilent(now time.Time) bool {
	return r.pinging && now.Sub(r.pingedAt) >= silentAfter
}

// recordReceipt records that the device has received a frame.
func (t *readMarks) recordReceipt(shown drawnFrame) {
	r := &t.receipts
	r.mentionedAt = shown.mentionedAt
	for _, room := range shown.st.Rooms {
		if room.Joined {
			r.confirm(room)
		}
	}
}

// awaitReceipt waits briefly for the device to confirm the last frame, so that the messages in that frame count as read
// when the user quits.
func (t *readMarks) awaitReceipt() {
	r := &t.receipts
	if !t.needsReceipts() || !r.needsPing() {
		return
	}
	answer := make(chan error, 1)
	go func() {
		defer contain.Guard(t.effects.Ctx)
		answer <- t.opts.Ping()
	}()
	select {
	case err := <-answer:
		if err == nil {
			t.recordReceipt(r.frame)
		}
	case <-time.After(exitReadTimeout):
	}
}

// mayCancelPush reports whether the user's read positions may be sent now, which cancels all pending push
// notifications. A remote device must have just responded, and must have received every mention.
func (t *readMarks) mayCancelPush() bool {
	r := &t.receipts
	if !t.needsReceipts() || r.responded && r.mentionedAt.Equal(t.mentionedAt) {
		return true
	}
	r.stale = !r.pinging
	return false
}

// confirmedState returns the state with each room's read position rolled back to the last one that the remote device
// has confirmed.
func (t *readMarks) confirmedState() state.State {
	st := *t.st
	for _, room := range t.st.Rooms {
		confirmed, known := t.receipts.confirmed[room.Name]
		// Never move a position forward. The confirmed position is ahead of the current one after the user has marked
		// messages as unread, or after the storage has lost messages.
		if known && confirmed.Read() <= room.Read() && !confirmed.SamePosition(&room.Tracker) {
			st = st.Update(room.Name, func(r *state.Room) { r.RollBack(confirmed) })
		}
	}
	return st
}
