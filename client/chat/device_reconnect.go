package chat

import (
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file supports a remote device that reconnects to its controller, or to a new one, as a browser does.

// ResetDevice must be called when the device's connection has ended, and when it has a new one. Messages that the
// device never confirmed receiving (see Options.Ping) become unread again, and the front end counts as unfocused.
func (c *Controller) ResetDevice() {
	c.SetFocus(false)
	c.view.Records = nil
	receipts := &c.reads.receipts
	receipts.pinging = false
	for name, confirmed := range receipts.confirmed {
		r := c.st.Room(name)
		if r == nil || r.LeftUnread || confirmed.Read > r.Read || confirmed.SamePosition(&r.Reading) {
			continue
		}
		*c.st = c.st.LeaveUnread(name, confirmed.Mark()).Update(name, func(r *state.Room) { r.LeftUnread = false })
		*c.st = c.st.SeenInThreads(name, confirmed.SeenAhead)
		if shared, known := c.reads.shared[name]; known {
			*c.st = c.st.ReadElsewhere(comms.Marks{name: shared})
		}
	}
	c.reads.recordFrame() // otherwise the next connection would confirm the frame that this one lost
}

// ConfirmedMarks returns the read positions that the device has confirmed. The cluster stores them only every few
// minutes, so a device that keeps them loses none when its controller is killed; see RestoreMarks.
func (c *Controller) ConfirmedMarks() comms.Marks { return c.reads.confirmedState().Marks() }

// RestoreMarks applies the read positions that the device has kept. It requires State.Personal.Known, because rooms
// that the user has marked as unread are exempt.
func (c *Controller) RestoreMarks(marks comms.Marks) {
	for name, mark := range marks {
		if r := c.st.Room(name); r != nil && (!r.Joined || mark.Read <= r.Last) {
			*c.st = c.st.ReadBefore(comms.Marks{name: mark})
		}
	}
}

// RecordInput is like RecordActivity, but does not imply that the conversation is visible.
func (c *Controller) RecordInput() {
	c.attention.inputCount++
	c.attention.lastInputAt = c.opts.Now()
}
