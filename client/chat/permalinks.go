package chat

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
)

// linkedMessage is a record that is shown as soon as its room is joined.
type linkedMessage struct {
	room        string
	seq         uint64
	show        ShowFunc
	destination *pending.Destination // nil for the link with which the client was started
}

// OpenAt opens a room, joining it if necessary, and then calls show for one of its records. Input waits until then,
// because the record may be in a thread.
func (c *Controller) OpenAt(room string, seq uint64, show ShowFunc) {
	c.travel(c.input.depart(c.st.Label(room)), room, seq, show)
}

// travel opens the room of a destination, at a record unless seq is 0, and then runs the lines that wait for it.
func (c *Controller) travel(d *pending.Destination, room string, seq uint64, show ShowFunc) {
	entry, _ := c.st.Personal.Later(room, seq)
	c.dismissReminder(entry)
	d.IsBusy = seq != 0
	r := c.st.Room(room)
	isJoined := r != nil && r.In() && !r.Joining
	isCached := r != nil && r.Place > 0 && r.Has(seq)
	switch {
	case comms.CheckRoomName(room) != nil:
		c.Fail("%v", comms.CheckRoomName(room))
		c.input.fail(d, c.st.Notice)
	case !c.st.MayOpen(room):
		c.Fail(state.NoPublicRooms)
		c.input.fail(d, c.st.Notice)
	case seq == 0:
		c.input.arrive(d, room)
		c.input.advance(d)
	case isJoined || isCached:
		c.loadLinked(linkedMessage{room, seq, show, d})
	default:
		label := d.Label
		c.input.arrive(d, room)
		d.Open(label) // The record may be in a thread.
		c.linked = append(c.linked, linkedMessage{room, seq, show, d})
	}
}

// showLinked continues travel for the rooms whose join has ended.
func (c *Controller) showLinked() {
	if c.session == nil || c.st.Page != state.PageChat {
		return
	}
	for _, linked := range slices.Clone(c.linked) {
		r, d := c.st.Room(linked.room), linked.destination
		if r != nil && r.Joining {
			continue
		}
		c.linked = slices.DeleteFunc(c.linked, func(other linkedMessage) bool { return other.destination == d })
		switch isJoined := r != nil && r.In(); {
		case d == nil && isJoined && linked.room == c.st.Active:
			c.OpenAt(linked.room, linked.seq, linked.show)
		case d == nil || c.st.Pending.HasEnded(d):
		case isJoined:
			c.loadLinked(linked)
		default:
			c.input.fail(d, cmp.Or(c.st.Notice, c.st.NotIn(linked.room)))
		}
	}
}

// loadLinked completes travel in a joined room. It shows the record only if the user has chosen no other place since.
func (c *Controller) loadLinked(linked linkedMessage) {
	d, room := linked.destination, linked.room
	c.loadRecord(room, linked.seq, func(failure string) {
		if c.st.Pending.HasEnded(d) {
			return
		}
		if failure != "" {
			c.Fail("%s", failure)
			c.input.fail(d, failure)
			return
		}
		r := c.st.Room(room)
		if d == c.st.Pending.Destination() {
			c.st.Pending.Return() // The front end opens the room, which must not count as another choice.
			c.endUnreadMark(room)
			c.showRecord(r, linked)
			if d.AsksForThread && c.st.Active == room && c.st.Current().Thread.Root == 0 {
				*c.st = c.st.OpenThread(linked.seq)
			}
			c.st.Pending.Resume(d)
		}
		var thread uint64
		if shown, isInThread := c.st.OpenThreadAt(room, linked.seq); isInThread {
			thread = shown.Room(room).Thread.Root
		} else if d.AsksForThread {
			thread = r.RootOf(comms.Answer{Seq: linked.seq}).Seq
		}
		d.Arrive(room, thread)
		d.IsBusy = false
		c.input.advance(d)
	})
}

func (c *Controller) showRecord(r *state.Room, linked linkedMessage) {
	if linked.seq <= r.Last {
		linked.show(r.Name, linked.seq)
		return
	}
	c.showRoom(r.Name)
	c.ShowNewest()
	if r.Last == 0 {
		c.Say("%s has no messages yet", c.st.Label(r.Name))
	} else {
		c.Say("the newest message in %s is #%d", c.st.Label(r.Name), r.Last)
	}
}

// FollowLink goes to the message that a permalink names, unless the link is for another server.
func (c *Controller) FollowLink(link string, show ShowFunc) {
	site, message, _ := strings.Cut(link, "#")
	room, seq, _ := linktext.ParsePermalink(link)
	if site == "" {
		c.OpenAt(room, seq, show)
		return
	}
	session, d := c.session, c.input.depart(c.st.Label(room))
	d.IsBusy = true
	c.effects.Request(func(ctx context.Context) func() {
		web := c.opts.Web
		if session != nil {
			web = WebURL(ctx, session, web)
		}
		return func() {
			switch {
			case c.st.Pending.HasEnded(d):
			case state.IsOnSite(link, web):
				c.travel(d, room, seq, show)
			default:
				c.Say("the link has another server's address; /goto #%s opens that message here", message)
				c.input.fail(d, c.st.Notice)
			}
		}
	})
}

// Link runs /link, which prints the permalink of a message in the active room.
func (c *commands) Link(seq uint64) {
	room, session := c.st.Active, c.session
	c.effects.Request(func(ctx context.Context) func() {
		link := linktext.Permalink(WebURL(ctx, session, c.opts.Web), room, seq)
		return func() { c.printIn(room, link) }
	})
}

// Share posts a record in any room, without opening that room.
func (c *commands) Share(record client.Pending) bool {
	return c.joinUnopened(record.Room) && c.Post(record)
}

// Share posts a record in the room itself, even if the line was typed in one of its threads.
func (s *outgoingRunner) Share(record client.Pending) bool {
	s.line.ReplyTo = comms.Answer{}
	return s.joinUnopened(record.Room) && s.Post(record)
}

func (c *commands) joinUnopened(room string) bool {
	if state.IsConversation(room) && !c.maySendDirectMessage() {
		return false
	}
	*c.st = c.st.Update(room, func(*state.Room) {})
	c.join(room)
	return true
}
