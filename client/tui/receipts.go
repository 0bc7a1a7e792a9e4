package tui

import (
	"slices"
	"time"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// receipts records what a remote terminal is known to have received. Writes to a dead connection succeed until a
// keep-alive times out, so drawing a message does not prove that the user saw it. After drawing, the client pings the
// terminal. Only read positions from before an answered ping are shared with other clients or stored.
//
// A phone in a pocket may still answer pings. So a mention that appears in the open room also keeps its badge on the
// user's other clients until the user presses a key.
type receipts struct {
	confirmed   map[string]state.Reading // by room
	mentionedAt time.Time                // readMarks.mentionedAt as of the last confirmed frame

	mentions comms.Spans // mentions shown in the active room since the last key press
	room     string      // the room of those mentions
	keys     int         // attention.keys at that time

	frame     drawnFrame // the last frame drawn
	stale     bool       // the next ping is due even if the frame has nothing new
	pinging   bool       // a ping is unanswered
	pingedAt  time.Time  // when the last ping was sent
	responded bool       // a ping has been answered this instant
}

// drawnFrame is the state of the client at the moment when it was drawn.
type drawnFrame struct {
	st          state.State
	mentionedAt time.Time
}

// needsReceipts reports whether the terminal must confirm what is drawn.
func (a *app) needsReceipts() bool { return a.opts.Terminal != nil && a.opts.Terminal.Ping != nil }

// recordFrame records that the current state has been written to the terminal.
func (a *app) recordFrame() {
	if a.needsReceipts() {
		a.recordMentions()
		a.reads.receipts.frame = drawnFrame{a.st, a.reads.mentionedAt}
	}
}

// initReceipt sets the read position that applies to a room until its first frame is confirmed: the saved position,
// or for a new room the position at which it was joined.
func (a *app) initReceipt(before state.State, room string) {
	if _, known := a.reads.receipts.confirmed[room]; known || !a.needsReceipts() {
		return
	}
	r := before.Room(room)
	if r == nil || !r.Visited {
		r = a.st.Room(room)
	}
	a.reads.receipts.confirm(r)
}

// recordMentions records the mentions that have arrived since the last frame in the room that the user is watching.
func (a *app) recordMentions() {
	r := &a.reads.receipts
	last := r.frame.st.Room(a.st.Active)
	if last == nil || !last.Joined || !r.frame.st.Watches(last) {
		return
	}
	if r.keys != a.attention.keys || r.room != last.Name {
		r.mentions, r.room, r.keys = nil, last.Name, a.attention.keys
	}
	for _, line := range a.st.Current().ForYou {
		if line.Seq > last.Last && a.st.Mentioned(line.Content) {
			r.mentions = r.mentions.Add(line.Seq, line.Seq)
		}
	}
}

func (r *receipts) confirm(room *state.Room) {
	if r.confirmed == nil {
		r.confirmed = map[string]state.Reading{}
	}
	r.confirmed[room.Name] = room.Reading
}

// needsPing reports whether confirming the last frame would change anything.
func (r *receipts) needsPing() bool {
	return r.stale || !r.frame.mentionedAt.Equal(r.mentionedAt) || slices.ContainsFunc(r.frame.st.Rooms, func(room *state.Room) bool {
		return room.Joined && !samePosition(room.Reading, r.confirmed[room.Name])
	})
}

// samePosition reports whether two readings agree on what has been read. Unread messages after that do not count.
func samePosition(a, b state.Reading) bool {
	return a.Read == b.Read && a.Unseen.Count(1, a.Read) == b.Unseen.Count(1, a.Read) &&
		a.Calls.Count(1, a.Read) == b.Calls.Count(1, a.Read) && slices.Equal(a.Before, b.Before)
}

// requestReceipt pings the terminal if the last frame needs confirmation. One ping is outstanding at a time.
func (a *app) requestReceipt() {
	r := &a.reads.receipts
	if !a.needsReceipts() || a.session == nil || r.pinging || !r.needsPing() {
		return
	}
	r.pinging, r.pingedAt, r.stale = true, a.opts.Now(), false
	session, shown := a.session, r.frame
	go func() { // Not an effect, since Run waits for those and only the end of the connection interrupts a ping.
		if a.opts.Terminal.Ping() != nil {
			return
		}
		a.effects.Deliver(func() {
			if a.session != session {
				return
			}
			r.pinging = false
			a.recordReceipt(shown)
			if shown.st.Active == a.st.Active && endsUnread(shown.st) {
				a.endUnread()
			}
			r.responded = true
			a.shareRead()
			r.responded = false
		})
	}()
}

// silentAfter is how long a ping may be unanswered before the terminal counts as silent.
const silentAfter = 2 * time.Second

// isSilent reports whether the terminal has stopped responding.
func (r *receipts) isSilent(now time.Time) bool {
	return r.pinging && now.Sub(r.pingedAt) >= silentAfter
}

// recordReceipt records that the terminal has received a frame.
func (a *app) recordReceipt(shown drawnFrame) {
	r := &a.reads.receipts
	r.mentionedAt = shown.mentionedAt
	for _, room := range shown.st.Rooms {
		if room.Joined {
			r.confirm(room)
		}
	}
}

// awaitReceipt waits briefly for confirmation of the last frame, so that quitting does not leave it unread.
func (a *app) awaitReceipt() {
	r := &a.reads.receipts
	if !a.needsReceipts() || !r.needsPing() {
		return
	}
	answer := make(chan error, 1)
	go func() { answer <- a.opts.Terminal.Ping() }()
	select {
	case err := <-answer:
		if err == nil {
			a.recordReceipt(r.frame)
		}
	case <-time.After(exitReadTimeout):
	}
}

// mayCancelPush reports whether the user's read positions may be sent now, which cancels all pending push
// notifications. A remote terminal must have just responded, and must have received every mention.
func (a *app) mayCancelPush() bool {
	r := &a.reads.receipts
	if !a.needsReceipts() || r.responded && r.mentionedAt.Equal(a.reads.mentionedAt) {
		return true
	}
	r.stale = !r.pinging
	return false
}

// received returns the state without the reading that the terminal has not confirmed.
func (a *app) received() state.State {
	st := a.st
	for _, room := range a.st.Rooms {
		confirmed, known := a.reads.receipts.confirmed[room.Name]
		// The position moves back when the user marks messages as unread, or the store loses messages.
		if known && confirmed.Read <= room.Read && !samePosition(confirmed, room.Reading) {
			st = st.Update(room.Name, func(r *state.Room) { r.Reading = confirmed })
		}
	}
	if r := &a.reads.receipts; len(r.mentions) > 0 && r.keys == a.attention.keys && st.Room(r.room) != nil {
		st = st.Update(r.room, func(room *state.Room) {
			for _, span := range r.mentions.Remove(room.Read+1, comms.MaxSeq) {
				room.Unseen, room.Calls = room.Unseen.Add(span[0], span[1]), room.Calls.Add(span[0], span[1])
			}
		})
	}
	return st
}
