package roomlog

import (
	"strings"

	"positivity-exchange/comms"
)

// RoleChange is the new value of all facts about one user in a room. One record stores it, so a crash cannot separate a
// sanction from the role that it suspends.
type RoleChange struct {
	User   string
	Role   string // value of comms.FactRole
	Status string // value of comms.FactStatus
	Until  string // value of comms.FactUntil
}

// Content returns the Content of the change's KindSet record. To older versions it sets comms.FactRole only.
func (c RoleChange) Content(words string) string {
	fields := comms.Fact{Key: comms.FactRole + c.User, Value: c.Role}.Fields()
	if c.Status != "" {
		fields = fields.With("status", c.Status)
	}
	if c.Until != "" {
		fields = fields.With("until", c.Until)
	}
	return comms.JoinContent(words, fields)
}

// RoomFacts returns the facts that a record sets about its room, in the order in which WithFact must apply them. Records
// that change messages or react to one set none.
func (r *Record) RoomFacts() []comms.Fact {
	fact, ok := r.Fact()
	if !ok || strings.HasPrefix(fact.Key, comms.FactMessage) {
		return nil
	}
	facts := []comms.Fact{fact}
	if user, isRole := strings.CutPrefix(fact.Key, comms.FactRole); isRole {
		_, fields, _ := comms.SplitContent(r.Content)
		if status := fields.Text("status"); status != "" {
			facts = append(facts, comms.Fact{Key: comms.FactStatus + user, Value: status})
		}
		if until := fields.Text("until"); until != "" {
			facts = append(facts, comms.Fact{Key: comms.FactUntil + user, Value: until})
		}
	}
	return facts
}

// ResetBy returns the keys of the facts that are removed when a fact is set. A new role resets the user's status and end
// time, or a later ban would end with an earlier one. These keys sort after the role's, so facts can be restored in
// key order.
func ResetBy(fact comms.Fact) (keys []string) {
	if user, isRole := strings.CutPrefix(fact.Key, comms.FactRole); isRole {
		return []string{comms.FactStatus + user, comms.FactUntil + user}
	}
	return nil
}
