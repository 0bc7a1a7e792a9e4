package chat

import (
	"time"

	"positivity-exchange/client/command"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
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

// Run posts a line to the active room or runs its slash command, and reports whether it succeeded. On failure,
// State.Notice has the reason.
func (c *Controller) Run(line string, views Views) bool {
	return command.Run(&commands{c, views}, line)
}

// Submit runs the active room's draft. On success it clears the draft and the selection, and adds the line to the input
// history. Rejected input stays in the draft.
func (c *Controller) Submit(views Views) bool {
	r := c.st.Current()
	line, thread := r.Draft.String(), r.Thread.Root // The line may open or close a thread.
	parsed, _ := syntax.Parse(line)                 // Run reports the error.
	if parsed.Command == "" && c.groupOrigin == r.Name {
		return c.refuse("not sent yet: the group is still being started")
	}
	if !c.Run(line, views) {
		return false
	}
	if c.selection.expanded {
		c.selection.collapse()
	}
	if parsed.Command != "goto" { // /goto has just selected its message.
		c.st.Chosen = 0
	}
	if !hasPushCredentials(line) {
		*c.st = c.st.Remember(line)
	}
	*c.st = c.st.Update(r.Name, func(r *state.Room) { r.ClearDraft(thread) })
	c.persist.savedAt = time.Time{} // save immediately, so that a crash cannot restore a line that has already run
	return true
}

// commands implements command.Screen. It holds the operations that are reachable only through slash commands.
type commands struct {
	*Controller
	Views
}

var _ command.Screen = (*commands)(nil)

// State returns the current state.
func (c *commands) State() state.State { return *c.st }

// Directory returns the session, or nil if it cannot reach a router.
func (c *commands) Directory() people.Directory {
	if !c.CanQuery("") {
		return nil
	}
	return c.session
}

// GoTo runs /goto, which jumps to a message number or a date.
func (c *commands) GoTo(place string) bool { return c.Controller.GoTo(place, c.Show) }

// Search runs /search and /find.
func (c *commands) Search(text string, all bool) bool { return c.search.Run(text, all, c.ShowMatch) }

// Mentions runs /mentions, which lists the messages that mention the user.
func (c *commands) Mentions() { c.search.Open(ForUser) }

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
