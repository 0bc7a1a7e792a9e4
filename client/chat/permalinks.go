package chat

import (
	"context"
	"strconv"
	"strings"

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

// FollowLink goes to the message that a permalink names, unless the link is for another server.
func (c *Controller) FollowLink(link string, show ShowFunc) {
	site, message, _ := strings.Cut(link, "#")
	if site == "" {
		c.GoTo(link, show)
		return
	}
	session, keys := c.session, c.attention.inputCount
	c.effects.Request(func(ctx context.Context) func() {
		web := c.opts.Web
		if session != nil {
			web = WebURL(ctx, session, web)
		}
		return func() {
			if !strings.EqualFold(strings.TrimSuffix(site, "/"), strings.TrimSuffix(web, "/")) {
				c.Say("the link has another server's address; /goto #%s opens that message here", message)
			} else if c.attention.inputCount == keys {
				c.GoTo(link, show)
			}
		}
	})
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
