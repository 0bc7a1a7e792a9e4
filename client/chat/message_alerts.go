package chat

import (
	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// alertBytes limits the text of an Alert.
const alertBytes = 600

// emitMessageAlert emits an Alert for a message that the user might miss. before is the state
// before the message.
func (c *Controller) emitMessageAlert(before state.State, m client.Message) {
	ring, show := c.shouldAlert(before, m)
	if !ring && !show {
		return
	}
	title := c.st.Author(state.Line{Record: m.Record})
	if !state.IsConversation(m.Room) {
		title += " in " + c.st.Label(m.Room)
	}
	c.emit(Alert{Ring: ring, Show: show, Title: title, Room: m.Room, Seq: m.Seq, message: m.Record})
}

// shouldAlert decides whether a message rings the bell and whether it shows a desktop notification. Mentions and direct
// messages do both, unless the user is watching the room. Other messages show a notification while the front end is
// unfocused, if the room's level is NotifyAll. Edits, deletions, muted rooms and quiet hours never alert.
func (c *Controller) shouldAlert(before state.State, m client.Message) (ring, show bool) {
	r := before.Room(m.Room)
	if r == nil || m.Kind != comms.KindMessage || m.Fields.ChangesMessages() || m.User == before.User || before.Personal.Ignores(m.User) || r.Level == state.NotifyNone {
		return false, false
	}
	if before.Watches(r) || c.inQuietHours() || r.ListsMember(state.Line{Record: m.Record}) {
		return false, false
	}
	mention := before.Mentioned(m.Content) || before.NotifiedByHere(r, m.Record) || r.IsDirect()
	if r.AlreadyNotified(m.Record, mention) {
		return false, false
	}
	return mention, mention || before.Blurred && r.Level != state.NotifyMentions
}

// inQuietHours reports whether these are the user's quiet hours.
func (c *Controller) inQuietHours() bool { return c.config.IsQuiet(c.inUserZone(c.opts.Now())) }
