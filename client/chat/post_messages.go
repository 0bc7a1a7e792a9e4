package chat

import (
	"cmp"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// This file implements posting and the outbox.

// Post posts a new record. If the record is for the room or thread on screen, it scrolls to the end, where the record appears.
func (c *Controller) Post(p client.Pending) bool {
	if !c.post(p) {
		return false
	}
	confirm := func(target string) {
		if c.st.Room(p.Room).Posting.Refusal == "" { // Otherwise the shard is about to reject the record.
			c.Say("sent to %s", target)
		}
	}
	thread := c.st.Current().Thread.Root
	if isOutsideThread := thread != 0 && p.Answers != thread; p.Room != c.st.Active || isOutsideThread {
		confirm(c.st.Label(p.Room))
		return true
	}
	if p.InThread && thread == 0 {
		confirm("the thread")
	}
	c.endUnreadMark(p.Room)
	*c.st = c.st.Update(p.Room, func(r *state.Room) {
		r.Thread.Under, r.Thread.IsPlaced = 0, thread != 0
		if p.InThread {
			return // The room keeps its reading position.
		}
		if r.ToEnd(); r.Unread() == 0 {
			r.New = 0 // replying removes the "new" divider, unless unread messages remain
		}
	})
	c.st.Search = ""
	c.ViewChanged()
	return true
}

// post posts a new record, or queues it until its room is joined. The record is saved and shown with a delivery mark
// until it is acknowledged.
func (c *Controller) post(p client.Pending) bool {
	if c.rejectIfLeft(p.Room) {
		return false
	}
	if err := state.CheckText(p.Kind, p.Content); err != nil {
		return c.refuse("%v", err)
	}
	if cut := c.cutUnderDraft; cut.Room == p.Room {
		c.cutUnderDraft = client.Cut{}
		if p.Answers > cut.At && p.AnswersTime == 0 {
			return c.refuse("not sent: the server lost messages while you typed, so #%d may be another one; check it, and send again", p.Answers)
		}
	}
	p.AnswersTime = cmp.Or(p.AnswersTime, c.st.TimeOf(p.Room, p.Answers))
	c.persist.savedAt = time.Time{} // save immediately
	if len(p.Content) > comms.MaxContent {
		return c.postParts(p)
	}
	if p.File != (comms.File{}) { // The file is stored under the record's ID, which must therefore be kept.
		*c.st = c.st.QueueNew(p)
		c.postQueued(p.Room)
		return true
	}
	if c.mustQueue(p.Room) {
		p.ID = c.ids.Next()
		*c.st = c.st.QueueNew(p)
		c.postQueued(p.Room)
		return true
	}
	var err error
	if p.ID, err = c.postRecord(p); err != nil {
		return c.refuse("%v", err)
	}
	*c.st = c.st.Posted(p)
	return true
}

// mustQueue reports whether a room's next record waits in the state, where the user can still take it back. With
// Limits.Unattended, the session holds it instead, also during an outage or slow mode.
func (c *Controller) mustQueue(room string) bool {
	if r := c.st.Room(room); c.opts.Unattended && r != nil && r.In() {
		return len(r.Unposted()) > 0
	}
	return c.session == nil || c.st.MustQueue(room)
}

// postRecord passes a record to the session, and returns its ID.
func (c *core) postRecord(p client.Pending) (id string, err error) {
	p = state.WithHere(p)
	if c.opts.Unattended {
		p.Here, p.Everyone = false, false
	}
	return c.session.PostRecord(p)
}

// postParts posts a message that is too long for one record as several parts.
func (c *Controller) postParts(p client.Pending) bool {
	p.ID = c.ids.Next()
	parts, err := p.Parts()
	if err != nil {
		return c.refuse("%v", err)
	}
	for _, part := range parts {
		*c.st = c.st.QueueNew(part)
	}
	c.postQueued(p.Room)
	return true
}

// FailQueued follows a panic. An unacknowledged message may have caused it, and would crash each later session that
// resends it, so the user must decide.
func (c *Controller) FailQueued() {
	for _, r := range c.st.Rooms {
		*c.st = c.st.FailQueued(r.Name, contain.ErrPanic.Error())
	}
}

// Retry resends the failed messages of the active room. If there are none, or they must follow a ban, it moves
// a line that was not sent into the input line.
func (c *Controller) Retry() bool {
	room := c.st.Active
	for _, a := range c.st.Pending.ActionsIn(room) {
		if a.Kind == pending.ActionFinal && a.Stage == pending.Untransmitted && a.Connected >= pending.BriefWait {
			a.Kind = pending.ActionSetting // See State.WaitText.
			return true
		}
	}
	_, failed := c.st.Discard(room)
	recallsFirst := len(failed) == 0 || c.st.Pending.Destination() != nil || c.st.Pending.HasUnsentRemoval(room)
	if len(c.st.Pending.NotSent()) > 0 && recallsFirst {
		return c.input.recallNotSent()
	}
	if c.rejectIfLeft(room) {
		return false
	}
	if *c.st, failed = c.st.Discard(room); len(failed) == 0 {
		c.Say("no failed messages in this room")
	}
	for _, l := range failed {
		// Reuse the message ID. Either the record may already be stored and must not be duplicated, or it is a part of
		// a multipart message or has a file, to which its ID links it.
		if l.Unsure || l.IsPart() || l.HasFile() || l.AfterFile != "" {
			c.postAgain(room, l)
		} else {
			p := l.Pending(room)
			p.ID = ""
			c.post(p)
		}
	}
	return true
}

// postAgain resends a failed record that may have been stored anyway. It reuses the ID, which makes the retry
// idempotent.
func (c *Controller) postAgain(room string, l state.Line) {
	c.persist.savedAt = time.Time{} // save immediately
	*c.st = c.st.Requeue(room, l)
	c.postQueued(room)
}

// postQueued submits a room's queued records to the session, joining the room first if necessary.
func (c *Controller) postQueued(room string) {
	if r := c.st.Room(room); c.session != nil && r.In() && !r.Joining {
		c.queue.Step()
	} else {
		c.join(room)
	}
}
