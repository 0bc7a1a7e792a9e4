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
		if r == nil || r.LeftUnread() || confirmed.Read() > r.Read() || confirmed.SamePosition(&r.Tracker) {
			continue
		}
		*c.st = c.st.LeaveUnread(name, confirmed.Mark()).Update(name, func(r *state.Room) {
			r.EndUnreadMark()
			r.See(confirmed.SeenAhead())
		})
		if shared, known := c.reads.shared[name]; known {
			*c.st = c.st.ReadElsewhere(comms.Marks{name: shared})
		}
	}
	c.reads.recordFrame() // otherwise the next connection would confirm the frame that this one lost
}

// RecordInput is like RecordActivity, but does not imply that the conversation is visible.
func (c *Controller) RecordInput() {
	c.attention.inputCount++
	c.attention.lastInputAt = c.opts.Now()
}
