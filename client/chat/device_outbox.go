package chat

import (
	"cmp"
	"slices"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
)

// Outcome is the final result of an Outgoing line.
type Outcome struct {
	ID      string
	Failure string // why the line failed, for a browser; empty if its message is stored or its command has run
	// Question is set if the line has not run, and the device must send the line of one of the options instead.
	Question *pending.Intent
}

// Opened is the room in which the user continues after an Outgoing line, such as the room that /join names.
type Opened struct {
	ID, Room string
	Seq      uint64 // the record to show there; 0 for the reading position
}

// deviceOutbox tracks the lines passed to Send until their outcome is known.
type deviceOutbox struct {
	pending  map[string]pendingLine // by Outgoing.ID
	outcomes []Outcome
	opened   []Opened
	running  string // ID of the line that Send is running, unless its outcome is postponed
	resets   int    // counts the calls of ResetDevice

	isLookingUp bool     // a line waits for the response to a lookup
	behind      []func() // send the lines that have arrived since, oldest first
}

// sendThoseBehind sends the lines that have waited for another's lookup, until one needs a lookup itself.
func (o *deviceOutbox) sendThoseBehind() {
	for !o.isLookingUp && len(o.behind) > 0 {
		send := o.behind[0]
		o.behind = slices.Delete(o.behind, 0, 1)
		send()
	}
}

// postpone is for a command that waits for the cluster. It returns the function that reports the command's result and
// the room that is active afterwards. Outside Send, that function does nothing.
func (o *deviceOutbox) postpone() (report func(room string, seq uint64, err error)) {
	id := o.running
	o.running = ""
	return func(room string, seq uint64, err error) {
		switch {
		case id == "":
		case err != nil:
			o.outcomes = append(o.outcomes, Outcome{ID: id, Failure: BrowserErrorText(err)})
		default:
			o.outcomes = append(o.outcomes, Outcome{ID: id})
			o.opened = append(o.opened, Opened{id, room, seq})
		}
	}
}

// TakeOpened returns the rooms of the lines that have run since the last call. A line's room is known before its
// message is stored.
func (c *Controller) TakeOpened() (opened []Opened) {
	opened, c.deviceOutbox.opened = c.deviceOutbox.opened, nil
	return opened
}

// pendingLine is an Outgoing line whose message is not completely stored.
type pendingLine struct {
	room  string
	parts []string // IDs of the records that have not been acknowledged
}

// track records that a message awaits the acknowledgements of its waiting parts, if it has any.
func (o *deviceOutbox) track(id string, r *state.Room) {
	p := pendingLine{room: r.Name}
	for _, l := range r.Waiting {
		if state.MessageID(l.ID) == id {
			p.parts = append(p.parts, l.ID)
		}
	}
	if len(p.parts) > 0 {
		o.pending[id] = p
	}
}

// revise follows State.Revise for a message of r. A discarded message, and each of its files, counts as a success.
func (o *deviceOutbox) revise(id string, r *state.Room) {
	if o.has(id) {
		o.track(id, r) // The new text may have other parts.
	}
	for id, p := range o.pending {
		isWaiting := slices.ContainsFunc(r.Waiting, func(l state.Line) bool { return state.MessageID(l.ID) == id })
		if p.room == r.Name && !isWaiting {
			delete(o.pending, id)
			o.outcomes = append(o.outcomes, Outcome{ID: id})
		}
	}
}

// has reports whether a record belongs to a line that the device keeps.
func (o *deviceOutbox) has(recordID string) bool {
	_, pending := o.pending[state.MessageID(recordID)]
	return pending
}

// acknowledge handles a room's record. Only a shard's acknowledgement proves that a message is stored.
func (o *deviceOutbox) acknowledge(m client.Message) {
	id := state.MessageID(m.ID)
	p, waits := o.pending[id]
	if !waits || !m.Mine || p.room != m.Room {
		return
	}
	p.parts = slices.DeleteFunc(p.parts, func(part string) bool { return part == m.ID })
	if o.pending[id] = p; len(p.parts) == 0 {
		delete(o.pending, id)
		o.outcomes = append(o.outcomes, Outcome{ID: id})
	}
}

// TakeOutcomes returns the outcomes of Send since the last call. It removes failed messages from the state, because
// the device keeps them, and forgets the rooms that were in the state only for those messages.
func (c *Controller) TakeOutcomes() (outcomes []Outcome) {
	o := &c.deviceOutbox
	for id, p := range o.pending {
		failure := c.failureOf(id, p.room)
		if failure == "" {
			continue
		}
		delete(o.pending, id)
		o.outcomes = append(o.outcomes, Outcome{ID: id, Failure: failure})
		if st := c.st; st.Room(p.room) != nil {
			*st = st.WithoutWaiting(p.room, id)
			if r := st.Room(p.room); !r.Visited && !r.Joined && !r.Joining && r.Place == 0 && p.room != st.Active {
				*st = st.Forget(p.room)
			}
		}
	}
	outcomes, o.outcomes = o.outcomes, nil
	return outcomes
}

// failureOf returns why a pending message has failed, or "" if any of its parts is still on its way.
func (c *core) failureOf(id, room string) string {
	failure := "Not confirmed: " + cmp.Or(c.st.Notice, c.st.NotIn(room)) // applies if the room was dropped with its outbox
	r := c.st.Room(room)
	if r == nil {
		return failure
	}
	for _, l := range slices.Backward(r.Waiting) {
		switch {
		case state.MessageID(l.ID) != id:
		case l.Mark != state.Failed:
			return ""
		case l.Unsure:
			failure = "Not confirmed: " + c.forUser(l.Reason)
		default:
			failure = "Not sent: " + c.forUser(l.Reason)
		}
	}
	return failure
}
