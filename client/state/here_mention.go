package state

import (
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// hereMaxAge keeps a client that catches up after a long suspend from treating an old @here as live.
const hereMaxAge = 10 * time.Minute

// WithHere returns p with Here set if it is a message that contains @here, and Everyone if it contains @channel or
// @everyone. Direct messages notify anyway, and the later parts of a long message and file names never do.
func WithHere(p client.Pending) client.Pending {
	isText := p.Kind != comms.KindTopic && !p.Topic && p.File == (comms.File{})
	mayNotify := isText && !IsConversation(p.Room) && !isLaterPart(p.ID)
	p.Here = mayNotify && comms.MentionsHere(p.Content)
	p.Everyone = mayNotify && comms.MentionsEveryone(p.Content)
	return p
}

// NotifiedByHere reports whether a record that has just arrived in r is an @here that counts as a mention.
func (s State) NotifiedByHere(r *Room, rec comms.Record) bool {
	return rec.Fields.Here() && r.Level != NotifyNone && s.Age(rec) < hereMaxAge
}
