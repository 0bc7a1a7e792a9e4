package room

import (
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// Except for Facts.add, everything that depends on a record's kind is in this file. A new kind that needs its own
// permission or event gets a case here. Otherwise it is sent as a readable message.

// actOf returns the Action that a user must be allowed in order to send a record of this kind.
func actOf(kind roomlog.Kind) Action {
	switch kind {
	case roomlog.KindTopic:
		return actTopic
	}
	return actMessage
}

// RegisteredNames reports whether a username is registered, and whether it is a bot's.
type RegisteredNames interface {
	Claimed(name string) bool
	IsBot(name string) bool
}

// isGuestNameNowRegistered reports whether a guest wrote a record under a name that has since been registered.
func isGuestNameNowRegistered(r *roomlog.Record, names RegisteredNames) bool {
	return !r.Own && names.Claimed(r.User)
}

// GuestNamesNowRegistered returns the sorted names that guests used in recent messages and that have since been registered.
func (r *Room) GuestNamesNowRegistered(names RegisteredNames) (taken []string) {
	for _, m := range r.dedup.stored {
		if m != nil && isGuestNameNowRegistered(&m.Record, names) && !slices.Contains(taken, m.Record.User) {
			taken = append(taken, m.Record.User)
		}
	}
	slices.Sort(taken)
	return taken
}

// AppendRecord appends the encoded event that subscribers receive for a record.
func AppendRecord(dst []byte, r *roomlog.Record, names RegisteredNames) []byte {
	if r.Kind == roomlog.KindTopic {
		return comms.AppendEvent(dst, topicEvent(r, names))
	}
	m := messageEvent(r, names)
	return comms.AppendMessage(dst, &m)
}

// HistoryRecord converts a record to its form in a history page.
func HistoryRecord(r *roomlog.Record, names RegisteredNames) comms.Record {
	if r.Kind == roomlog.KindTopic {
		return topicEvent(r, names).Record()
	}
	return messageEvent(r, names).Record()
}

// topicEvent returns the event for a topic change.
func topicEvent(r *roomlog.Record, names RegisteredNames) comms.TopicChanged {
	return comms.TopicChanged{Room: r.Room, User: r.User, Topic: r.Content, ID: r.ID, Seq: r.Seq, Epoch: r.Epoch, Time: r.Time, Own: r.Own, Taken: isGuestNameNowRegistered(r, names)}
}

// messageEvent returns the event for a message. Kinds above KindTopic have content built by comms.JoinContent. Their
// event has a readable description as its text, and extra fields for clients that support the kind.
func messageEvent(r *roomlog.Record, names RegisteredNames) comms.UserMessage {
	m := comms.UserMessage{Room: r.Room, User: r.User, Content: r.Content, ID: r.ID, Seq: r.Seq, Epoch: r.Epoch, Time: r.Time, Own: r.Own, Taken: isGuestNameNowRegistered(r, names)}
	if r.Kind > roomlog.KindTopic {
		words, fields, ok := comms.SplitContent(r.Content)
		if !ok {
			words, fields = unreadableText, ""
		}
		m.Content, m.Fields = words, fields
	}
	if r.Own && r.IsMessage() && names.IsBot(r.User) {
		m.Fields = m.Fields.WithBot()
	}
	return m
}

// unreadableText is shown in place of a record whose kind comes from a newer version and whose content
// comms.SplitContent cannot parse.
const unreadableText = "(a message that only a newer version of px can show)"
