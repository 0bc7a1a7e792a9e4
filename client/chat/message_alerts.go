package chat

import (
	"cmp"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
)

// alertBytes limits the text of an Alert.
const alertBytes = 600

// emitMessageAlert emits an Alert for a message that the user might miss. before is the state
// before the message.
func (c *Controller) emitMessageAlert(before state.State, m client.Message) {
	if ring, show := c.shouldAlert(before, m); ring || show {
		c.emitAlert(m.Room, m.Record, ring, show)
	}
	// The thread is known to be followed, so no request is sent. The front end still gets the time to display the reply.
	if item, _ := c.st.Item(m.Room, m.Seq); item.Reason == comms.ReasonThread {
		found := comms.RoomUnread{Room: m.Room, Items: []comms.UnreadItem{item}}
		c.effects.After(checkDelay, func() {
			c.emitItemAlerts(found)
			c.search.refresh()
		})
	}
}

// fileAlertDelay is how long the alert for a file waits for the rest of its message, which then alerts instead.
const fileAlertDelay = time.Second

func (c *Controller) emitAlert(room string, rec comms.Record, ring, show bool) {
	loaded := func() (*state.Room, state.Line) {
		r := cmp.Or(c.st.Room(room), &state.Room{})
		l, _ := r.MessageOf(rec.Seq)
		return r, l
	}
	if _, l := loaded(); !l.HasFile() {
		c.emitAlertNow(room, rec, ring, show)
		return
	}
	c.effects.After(fileAlertDelay, func() {
		r, l := loaded()
		_, isMarked := c.st.Item(room, rec.Seq)
		if isMarked || (l.HasFile() && !r.IsAttached(l)) {
			c.emitAlertNow(room, rec, ring, show)
		}
	})
}

func (c *Controller) emitAlertNow(room string, rec comms.Record, ring, show bool) {
	title := c.st.MarkedAuthor(state.Line{Record: rec})
	if !state.IsConversation(room) {
		title += " in " + c.st.Label(room)
	}
	c.emit(Alert{Ring: ring, Show: show, Title: title, Room: room, Seq: rec.Seq, message: rec})
}

// shouldAlert decides whether a message rings the bell and whether it shows a desktop notification. Those for which
// attention.Notifies do both, unless the user is watching the room; if the front end does not report focus, they still ring. Other
// messages show a notification while the front end is unfocused, if the room's level is NotifyAll. Edits, deletions,
// muted rooms and do not disturb never alert.
func (c *Controller) shouldAlert(before state.State, m client.Message) (ring, show bool) {
	r := before.Room(m.Room)
	if r == nil || !before.Reader().Heeds(m.Record) || r.Level == state.NotifyNone {
		return false, false
	}
	mention := before.Notifies(r, m.Record)
	if c.IsSilenced() || r.ListsMember(state.Line{Record: m.Record}) || r.AlreadyNotified(m.Record, mention) {
		return false, false
	}
	mayBeHidden := !c.attention.reportsFocus
	switch {
	case m.Fields.InThread(): // emitItemAlerts covers the replies that are not displayed.
		to, _, _ := m.Answer()
		root := r.RootOf(to).Seq
		isDisplayed := r.Name == before.Active && !before.Blurred && root == r.Thread.Root
		return isDisplayed && mayBeHidden && (mention || before.Follows(r.Name, root)), false
	case before.Watches(r):
		return mention && mayBeHidden, false
	}
	return mention, mention || before.Blurred && r.Level != state.NotifyMentions
}

// alertMaxAge is how long after its arrival at the shard an item may still alert.
const alertMaxAge = 30 * time.Second

// emitItemAlerts alerts the user to the replies and edits that have arrived live, once the shard has confirmed that they
// address the user. A reply that was displayed in the meantime is no item.
func (c *Controller) emitItemAlerts(found comms.RoomUnread) {
	r := c.st.Room(found.Room)
	if r == nil {
		return
	}
	for _, item := range found.Items {
		l, isLoaded := r.MessageOf(item.Seq)
		needsShard := item.Reason == comms.ReasonThread || l.Fields.InThread() || l.Fields.ChangesMessages()
		isFresh := isLoaded && item.Seq > c.checks.alerted[r.Name] && c.st.Age(l.Record) < alertMaxAge
		_, isUnread := c.st.Item(r.Name, item.Message)
		if !needsShard || !isFresh || !isUnread || !attention.Notifies(item.Reason, r.Level) || c.IsSilenced() {
			continue
		}
		c.checks.alerted[r.Name] = item.Seq
		c.emitAlert(r.Name, state.ItemRecord(item), true, true)
	}
}
