package chat

import (
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

// Views holds the commands whose effect depends on the front end.
type Views interface {
	Help(about string)            // shows the keys and commands for a topic; "" shows all
	List(prefix string)           // shows the rooms whose names begin with prefix; see Controller.ListRooms
	Copy(count string) bool       // copies the last count messages; "" means one
	Show(room string, seq uint64) // shows and marks a loaded record, opening its room if necessary
	ShowMatch(match state.Match)  // brings a search result into view; see Controller.JumpTo
	Quit()
}

// commands implements command.Program. It holds the operations that are reachable only through slash commands.
type commands struct {
	*Controller
	Views
	destination *pending.Destination // where the line has waited; nil if it runs at once
	selected    uint64               // the selection when that line was entered
	typed       string               // the line that is running
	written     *pending.Written     // of that line; nil if a device has entered it
	editing     pending.Editing      // of that line
	isEditKnown bool                 // editing.Seen applies to whichever message the line edits
}

// runIntent runs a resolved line, and reports whether it was accepted.
func (c *commands) runIntent(intent pending.Intent) bool {
	c.written, c.editing = intent.Written, intent.Sight.Editing
	intent.NoteEdit()
	if intent.Revises != (pending.Revision{}) {
		return c.revise(c.State().Active, intent.Revises)
	}
	c.typed = intent.Line
	if line, _ := syntax.Parse(intent.Line); line.HasText() && line.Command != "schedule" {
		c.CloseList()
	}
	if c.opts.WrapCommands != nil {
		return command.Run(c.opts.WrapCommands(c), intent.Line)
	}
	return command.Run(c, intent.Line)
}

// Post posts a record of the running line.
func (c *commands) Post(p client.Pending) bool {
	isAccepted := c.Controller.Post(p)
	if isAccepted {
		c.notePosted(p.Room)
	}
	return isAccepted
}

func (c *commands) notePosted(room string) { c.written.Set(pending.Written{ID: c.st.LastQueued(room)}) }

// revise takes back a message or an upload of a room.
func (c *commands) revise(room string, change pending.Revision) bool {
	notice, err := c.queue.Revise(room, change)
	if err != nil {
		return c.refuse("%v", err)
	}
	if saved := c.persist.remote; saved != nil && !c.opts.Browser {
		saved.hurry()
		if change.ID != "" && change.Text == "" { // Another session may have just loaded it; see mergeSavedState.
			notice = discarded
		}
	}
	if notice != "" {
		c.Say("%s", notice)
	}
	c.persist.savedAt = time.Time{} // Save immediately, or a crash would restore the old text.
	c.deviceOutbox.revise(state.MessageID(change.ID), c.st.Room(room))
	return true
}

// seenTexts returns the hashes of the texts that the running line may replace, if it edits a message.
func (c *commands) seenTexts(room string, seq uint64) []string {
	switch {
	case c.isEditKnown, c.editing.Seq == seq:
		return c.editing.Seen
	case c.destination != nil && c.destination.Phase() == pending.PhaseParked: // The message was not stored at Enter.
		return c.st.PendingTexts(room, seq)
	}
	return c.st.SeenTexts(room, seq)
}

var _ command.Program = (*commands)(nil)

// State returns the current state, as if the line's destination were the active room.
func (c *commands) State() state.State {
	d := c.destination
	if d == nil {
		return *c.st
	}
	st := stateAt(*c.st, d.Room, d.Thread)
	st.Chosen = c.selected
	return st
}

// stateAt returns st as if a room and one of its threads, unless that is 0, were open.
func stateAt(st state.State, room string, thread uint64) state.State {
	if room != st.Active {
		st.Active, st.Chosen = room, 0
	}
	return st.Update(room, func(r *state.Room) { r.Thread.Root = thread })
}

// Open runs /join and /dm, for the line's destination.
func (c *commands) Open(room string) bool {
	if c.destination == nil {
		return c.Controller.Open(room)
	}
	return c.input.arrive(c.destination, syntax.RoomName(room))
}

// EnterThread runs /thread. If the user has gone elsewhere, only the waiting lines go to the thread.
func (c *commands) EnterThread(seq uint64) {
	d := c.destination
	if d != nil {
		d.Arrive(d.Room, c.State().OpenThread(seq).Current().Thread.Root)
	}
	if d == nil || d == c.st.Pending.Destination() {
		*c.st = c.st.OpenThread(seq)
	}
}

// Search runs /search and /find.
func (c *commands) Search(text string, all bool) bool { return c.search.Run(text, all, c.ShowMatch) }

// Mentions runs /mentions, which lists the messages that mention the user.
func (c *commands) Mentions() { c.search.Open(ForUser) }

// Threads runs /threads.
func (c *commands) Threads() { c.search.Open(Threads) }

// LeaveUnread runs /unread, which marks rooms as unread from the given positions.
func (c *commands) LeaveUnread(marks comms.Marks) { c.reads.leaveUnread(marks) }

// Change replaces the client's state with the result of change.
func (c *commands) Change(change func(state.State) state.State) { *c.st = change(*c.st) }

// Has reports whether the connection that a command needs is up. Without this check, the request would wait for a
// reconnect, and its response would arrive when the user no longer expects it.
func (c *commands) Has(need syntax.Need, room string) bool {
	switch need {
	case syntax.NeedsSession:
		return c.session != nil
	case syntax.NeedsRouter:
		return c.CanQuery("")
	case syntax.NeedsRoom:
		return c.CanQuery(room)
	}
	return true
}
