package tui

import (
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file implements posting and the other basic methods of command.Screen for app. Commands that query the cluster
// are in queries.go, /goto is in goto.go, and /search is in search.go.

// send posts the draft or runs its command. Rejected input stays in the line.
func (a *app) send() {
	r := a.st.Current()
	if comms.IsBlank(r.Draft.String()) {
		a.activateSelected()
		return
	}
	if line := r.Draft.String(); command.Run(a, line) {
		if !a.quitting.wanted { // any other input cancels the quit confirmation
			a.quitting.askedAt = time.Time{}
		}
		if a.expanded {
			a.collapseSelected()
		}
		a.st.Chosen = 0
		if !hasPushCredentials(line) {
			a.st = a.st.Remember(line)
		}
		a.st = a.st.Update(r.Name, func(r *state.Room) { r.Draft = r.Draft.Set("") })
		a.persist.savedAt = time.Time{} // save immediately, so that a crash cannot restore a line that has already run
	}
}

// State returns the client's state.
func (a *app) State() state.State { return a.st }

// Change replaces the client's state with the result of change.
func (a *app) Change(change func(state.State) state.State) { a.st = change(a.st) }

// Has reports whether the connection that a command needs is up. Without this check, a response would arrive after a
// reconnect, when the user no longer expects it.
func (a *app) Has(need syntax.Need, room string) bool {
	switch need {
	case syntax.NeedsSession:
		return a.session != nil
	case syntax.NeedsRouter:
		return a.canQuery("")
	case syntax.NeedsRoom:
		return a.canQuery(room)
	}
	return true
}

// Tell prints a command's output at the end of the active room.
func (a *app) Tell(text string) { a.printIn(a.st.Active, text) }

// printIn appends a local-only line to a room. If the user has since been removed from the room, it shows a notice
// instead.
func (a *app) printIn(room, text string) {
	if a.st.Room(room) == nil {
		a.Say("%s", text)
		return
	}
	a.st = a.st.Tell(room, text)
	a.viewChanged()
}

// Post posts a new record. If the record is for the active room, it scrolls to the end, where the record appears.
func (a *app) Post(p client.Pending) bool {
	if !a.post(p) {
		return false
	}
	if p.Room != a.st.Active {
		a.Say("sent to %s", a.st.Label(p.Room))
		return true
	}
	a.st = a.st.Update(p.Room, func(r *state.Room) {
		r.LeftUnread = false // posting clears a manual unread mark
		if r.ToEnd(); r.Unread() == 0 {
			r.New = 0 // replying removes the "new" divider, unless unread messages remain
		}
	})
	a.st.Search = ""
	a.viewChanged()
	return true
}

// post posts a new record, or queues it until its room is joined. The record is saved and shown with a delivery mark
// until it is acknowledged.
func (a *app) post(p client.Pending) bool {
	if a.rejectIfLeft(p.Room) {
		return false
	}
	if err := state.CheckText(p.Kind, p.Content); err != nil {
		return a.refuse("%v", err)
	}
	a.persist.savedAt = time.Time{} // save immediately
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

// postParts posts a message that is too long for one record as several parts.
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

// Retry resends the failed messages of the active room.
func (a *app) Retry() bool {
	room := a.st.Active
	if a.rejectIfLeft(room) {
		return false
	}
	var failed []state.Line
	if a.st, failed = a.st.Discard(room); len(failed) == 0 {
		a.Say("no message has failed here")
	}
	for _, l := range failed {
		if l.Unsure || l.IsPart() { // a part's ID identifies its message
			a.postAgain(room, l)
		} else {
			p := l.Pending(room)
			p.ID = ""
			a.post(p)
		}
	}
	return true
}

// postAgain resends a failed record that may have been stored anyway. It reuses the ID, which makes the retry
// idempotent.
func (a *app) postAgain(room string, l state.Line) {
	a.persist.savedAt = time.Time{} // save immediately
	a.st = a.st.Requeue(room, l)
	a.postQueued(room)
}

// postQueued submits a room's queued records to the session, joining the room first if necessary.
func (a *app) postQueued(room string) {
	if r := a.st.Room(room); a.session != nil && r.In() && !r.Joining {
		a.submit(room)
	} else {
		a.join(room)
	}
}
