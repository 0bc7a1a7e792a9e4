package roomlog

import (
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/setting"
)

// SetContent returns the Content of a KindSet record: a text that describes the change to users, and the fact (a
// key-value room setting) that it sets.
func SetContent(description string, fact comms.Fact) string {
	return comms.JoinContent(description, fact.Fields())
}

// Fact returns the key-value room setting that a KindSet record sets. ok is false for other kinds.
func (r *Record) Fact() (fact comms.Fact, ok bool) {
	if r.Kind != KindSet {
		return fact, false
	}
	return r.parseFact()
}

// parseFact decodes the room setting (fact) that SetContent encoded in the record's Content.
func (r *Record) parseFact() (fact comms.Fact, ok bool) { return comms.FactIn(r.Content) }

// WithFact applies one change, set, to a room's settings (facts) and returns the result. facts may be nil, and may be
// modified.
func WithFact(facts map[string]string, set comms.Fact) map[string]string {
	for _, key := range ResetBy(set) {
		delete(facts, key)
	}
	if set.Value == "" {
		delete(facts, set.Key)
		return facts
	}
	if facts == nil {
		facts = map[string]string{}
	}
	facts[set.Key] = set.Value
	return facts
}

// Name returns the account entry that a KindName record sets, in the form that accounts.Directory expects. ok is
// false for other kinds.
func (r *Record) Name() (fact comms.Fact, ok bool) {
	if r.Kind != KindName {
		return fact, false
	}
	return r.parseFact()
}

// PostersPin returns the setting with which a new public room of a private server starts, and the text of its record.
// It is stored explicitly, because only owners can pin in a room without it.
func PostersPin() (text string, fact comms.Fact) {
	fact = comms.Fact{Key: comms.FactPinners, Value: "posters"}
	s, _ := setting.Find(fact.Key)
	return s.Describe(fact.Value, comms.InWords).Record, fact
}

// FactNotified is a key prefix in a personal room, followed by the ID of an outlet for notifications; see package notify.
// comms.CheckFact rejects the key, so no client can change it.
const FactNotified = "notified."

// IsReadPosition reports whether a setting of a personal room tells how far its user or bot has read, or was notified.
func IsReadPosition(fact comms.Fact) bool {
	isCursor := strings.HasPrefix(fact.Key, comms.FactInbox) || strings.HasPrefix(fact.Key, FactNotified)
	return fact.TellsRead() || fact.Key == comms.FactSeen || isCursor
}
