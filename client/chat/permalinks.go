package chat

import (
	"context"
	"strconv"

	"positivity-exchange/client/state"
	"positivity-exchange/comms/linktext"
)

// linkedMessage is a message that is shown as soon as its room is joined.
type linkedMessage struct {
	room string
	seq  uint64
	show ShowFunc
}

// OpenAt opens a room, joining it if necessary, and then calls show for one of its records.
func (c *Controller) OpenAt(room string, seq uint64, show ShowFunc) bool {
	if r := c.st.Room(room); r != nil && r.In() && !r.Joining && seq <= r.Last {
		c.JumpTo(room, seq, show)
		return true
	}
	if !c.Open(room) {
		return false
	}
	c.linked = linkedMessage{c.st.Active, seq, show}
	c.showLinked()
	return true
}

// showLinked completes OpenAt, unless the user has opened another room in the meantime.
func (c *Controller) showLinked() {
	linked := c.linked
	if linked.show == nil || c.st.Page != state.PageChat {
		return
	}
	if r := c.st.Current(); linked.room == r.Name && (!r.In() || r.Joining) {
		return
	}
	c.linked = linkedMessage{}
	if linked.room == c.st.Active {
		c.GoTo(strconv.FormatUint(linked.seq, 10), linked.show)
	}
}

// Link runs /link, which prints the permalink of a message in the active room.
func (c *commands) Link(seq uint64) {
	room, session := c.st.Active, c.session
	c.effects.Request(func(ctx context.Context) func() {
		link := linktext.Permalink(WebURL(ctx, session, c.opts.Web), room, seq)
		return func() { c.printIn(room, link) }
	})
}
