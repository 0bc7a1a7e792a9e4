package roomlog

import (
	"strings"

	"positivity-exchange/comms"
)

// RoleChange is the new value of all room settings (facts) about one user: role, sanction and its end. One record
// stores all three, so a crash cannot separate a sanction from the role that it suspends.
type RoleChange struct {
	User   string
	Role   string // the user's role in the room (comms.FactRole)
	Status string // the user's sanction, such as a ban (comms.FactStatus)
	Until  string // when the sanction ends (comms.FactUntil)
}

// Content returns the Content of the change's KindSet record. To older versions it sets comms.FactRole only.
func (c RoleChange) Content(description string) string {
	fields := comms.Fact{Key: comms.FactRole + c.User, Value: c.Role}.Fields()
	if c.Status != "" {
		fields = fields.With("status", c.Status)
	}
	if c.Until != "" {
		fields = fields.With("until", c.Until)
	}
	return comms.JoinContent(description, fields)
}

// RoomFacts returns the room settings (facts) that a record sets, in the order in which WithFact must apply them.
// Records that change messages or react to one set none.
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

// ResetBy returns the keys of the room settings that are removed when the setting fact is stored. A new role resets
// the user's status and end time; otherwise a later ban would expire at the end time of an earlier one. These keys
// sort after the role's, so settings can be restored in key order.
func ResetBy(fact comms.Fact) (keys []string) {
	if user, isRole := strings.CutPrefix(fact.Key, comms.FactRole); isRole {
		return []string{comms.FactStatus + user, comms.FactUntil + user}
	}
	return nil
}
