package chat

import (
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file supports a remote device that reconnects to its controller, or to a new one, as a browser does.

// ResetDevice must be called when the device's connection has ended, and when it has a new one. Messages that the
// device never confirmed receiving (see Options.Ping) become unread again, and the front end counts as unfocused.
//
// Edits that have not reached a shard are dropped without an outcome. The device sends them again, perhaps through
// another controller and followed by a newer edit, which these would overwrite.
func (c *Controller) ResetDevice() {
	c.deviceOutbox.resets++
	c.queue.dropEdits()
	c.SetFocus(false)
	c.view.Records = nil
	c.reads.receipts.pinging = false
	for _, confirmed := range c.reads.confirmedState().Rooms {
		name := confirmed.Name
		if r := c.st.Room(name); r.LeftUnread() || confirmed.SamePosition(&r.Tracker) {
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

// ContinueView treats a device that kept the active room in view during an outage as if it had been connected: it still
// follows the room's end if it did, and may be unattended. Call it before ResumePoint until it is done, because the
// account's read positions may arrive later than the room.
func (c *Controller) ContinueView(followsEnd bool) (isDone bool) {
	*c.st = c.st.Update(c.st.Active, func(r *state.Room) { r.AwaitUser(1) })
	if followsEnd {
		c.ShowNewest()
	}
	return c.hasPositions()
}
