package tui

import (
	"errors"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file makes app a state.Screen: what commands do on the screen. Those that ask
// the cluster are in ask.go, /goto in find.go, /search in search.go.

// send sends the draft or carries out its command. What cannot be done stays in the line.
func (a *app) send() {
	r := a.st.Current()
	if comms.IsBlank(r.Draft.String()) {
		a.takeChosen()
		return
	}
	if line := r.Draft.String(); state.Run(a, line) {
		if !a.quitting.wanted { // to go on is no answer to "quit again to confirm"
			a.quitting.askedAt = time.Time{}
		}
		if a.opened {
			a.closeChosen()
		}
		a.st.Chosen = 0
		if !hasPushCredentials(line) {
			a.st = a.st.Remember(line)
		}
		a.st = a.st.Update(r.Name, func(r *state.Room) { r.Draft = r.Draft.Set("") })
		a.disk.savedAt = time.Time{} // saved right after this key: after a crash, nothing is carried out again with the next Enter
	}
}

// State returns the picture.
func (a *app) State() state.State { return a.st }

// Change changes the picture.
func (a *app) Change(change func(state.State) state.State) { a.st = change(a.st) }

// Has is about connections alone. Without one, a question would be answered once there is
// one again, when nobody thinks of it any more.
func (a *app) Has(need state.Need, room string) bool {
	switch need {
	case state.NeedsSession:
		return a.session != nil
	case state.NeedsRouter:
		return a.reaches("")
	case state.NeedsRoom:
		return a.reaches(room)
	}
	return true
}

// Tell answers at the end of the active room.
func (a *app) Tell(text string) { a.tellIn(a.st.Active, text) }

// tellIn adds a line to a room that only this user sees. If the user was put out of the room meanwhile, it is a notice.
func (a *app) tellIn(room, text string) {
	if a.st.Room(room) == nil {
		a.Say("%s", text)
		return
	}
	a.st = a.st.Tell(room, text)
	a.viewChanged()
}

// Post posts a new record. If it is for the active room, its end is shown, where the
// record appears.
func (a *app) Post(p client.Pending) bool {
	if !a.post(p) {
		return false
	}
	if p.Room != a.st.Active {
		a.Say("sent to %s", a.st.Label(p.Room))
		return true
	}
	a.st = a.st.Update(p.Room, func(r *state.Room) {
		r.LeftUnread = false // who speaks there has come back
		if r.ToEnd(); r.Unread() == 0 {
			r.New = 0 // the line "new" goes with the answer, unless it stands above what appears now
		}
	})
	a.st.Search = ""
	a.viewChanged()
	return true
}

// post posts a new record: now, or once its room is joined. Until it is acknowledged it
// is kept on disk and shown with its mark.
func (a *app) post(p client.Pending) bool {
	if a.refusesLeft(p.Room) {
		return false
	}
	if err := state.CheckText(p.Kind, p.Content); err != nil {
		return a.refuse("%v", err)
	}
	a.disk.savedAt = time.Time{} // saved right after this key
	if len(p.Content) > comms.MaxContent {
		return a.postParts(p)
	}
	if r := a.st.Room(p.Room); a.session == nil || !r.Joined || r.Joining || len(r.Unposted()) > 0 {
		p.ID = a.ids.Next()
		a.st = a.st.Queue(p)
		a.join(p.Room)
		return true
	}
	var err error
	if p.ID, err = a.session.PostRecord(p); err != nil {
		return a.refuse("%v", err)
	}
	a.st = a.st.Posted(p)
	return true
}

// postParts is post for a message that is longer than a record of the room.
func (a *app) postParts(p client.Pending) bool {
	p.ID = a.ids.Next()
	parts, err := p.Parts()
	if err != nil {
		return a.refuse("%v", err)
	}
	for _, part := range parts {
		a.st = a.st.Queue(part)
	}
	a.postQueued(p.Room)
	return true
}

// Retry posts what has failed in the active room.
func (a *app) Retry() bool {
	room := a.st.Active
	if a.refusesLeft(room) {
		return false
	}
	var failed []state.Line
	if a.st, failed = a.st.Discard(room); len(failed) == 0 {
		a.Say("no message has failed here")
	}
	for _, l := range failed {
		if l.Unsure || l.IsPart() { // whose id tells what it belongs to
			a.postAgain(room, l)
		} else {
			p := l.Pending(room)
			p.ID = ""
			a.post(p)
		}
	}
	return true
}

// postAgain posts a record that has failed and may be stored all the same: under its
// old id, so that it is not stored twice.
func (a *app) postAgain(room string, l state.Line) {
	a.disk.savedAt = time.Time{} // as in post
	a.st = a.st.Requeue(room, l)
	a.postQueued(room)
}

// postQueued gives the session what waits in a room, now or once the room is joined.
func (a *app) postQueued(room string) {
	if r := a.st.Room(room); a.session != nil && r.In() && !r.Joining {
		a.submit(room)
	} else {
		a.join(room)
	}
}

// Leave leaves a room for the user.
func (a *app) Leave(room string) {
	a.roomCommand = roomCommand{room, a.attention.keys}
	a.leaveRoom(room)
}

// leaveRoom leaves a room. The state has it left at once, since the next line may join it
// again before the event Left.
func (a *app) leaveRoom(room string) {
	switch err := a.session.Leave(a.effects.ctx, room); {
	case errors.Is(err, client.ErrNotJoined):
		a.Say("%s", a.st.NotIn(room))
	case err != nil:
		a.Say("%v", err)
	default:
		a.st = a.st.Leave(room)
	}
}

// Quit ends the program, unless it has to be confirmed: see ends.
func (a *app) Quit() { a.quitting.wanted = true }
