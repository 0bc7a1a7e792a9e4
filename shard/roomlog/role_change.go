package roomlog

import (
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
)

// RoleChange holds the new values of the three room settings (facts) about one user: the role, the sanction (such as
// a ban), and the time at which the sanction ends. One record stores all three, so that a crash cannot store a
// sanction without the role that it suspends, or the reverse.
type RoleChange struct {
	User   string
	Role   string // the user's role in the room (comms.FactRole)
	Status string // the user's sanction, such as a ban (comms.FactStatus)
	Until  string // when the sanction ends (comms.FactUntil)
}

// Content returns the Content of the KindSet record that stores the change.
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

// FactAdmitted is a key prefix, followed by a username. The room has stored its part of that user's invitation.
// comms.CheckFact rejects the key, so no client can change it.
const FactAdmitted = "admitted."

const fieldAdmitted = "admitted"

// WithAdmission makes the content of a KindSet record also set FactAdmitted for a user.
func WithAdmission(content, user string) string {
	text, fields, _ := comms.SplitContent(content)
	return comms.JoinContent(text, fields.With(fieldAdmitted, user))
}

// RoomFacts returns the room settings (facts) that a record sets, in the order in which WithFact must apply them.
// Records that change messages or react to one set none.
func (r *Record) RoomFacts() []comms.Fact {
	fact, ok := r.Fact()
	if !ok || strings.HasPrefix(fact.Key, comms.FactMessage) {
		return nil
	}
	facts := []comms.Fact{fact}
	if user, isRole := roles.UserOf(fact.Key); isRole {
		_, fields, _ := comms.SplitContent(r.Content)
		if status := fields.Text("status"); status != "" {
			facts = append(facts, comms.Fact{Key: comms.FactStatus + user, Value: status})
		}
		if until := fields.Text("until"); until != "" {
			facts = append(facts, comms.Fact{Key: comms.FactUntil + user, Value: until})
		}
	}
	if strings.Contains(r.Content, fieldAdmitted) {
		_, fields, _ := comms.SplitContent(r.Content)
		if user := fields.Text(fieldAdmitted); user != "" {
			facts = append(facts, comms.Fact{Key: FactAdmitted + user, Value: "yes"})
		}
	}
	return facts
}

// ResetBy returns the keys of the room settings that must be removed when fact is stored. Setting a user's role
// removes the user's sanction (comms.FactStatus) and its end time (comms.FactUntil); otherwise a later ban would
// expire at the end time of an earlier one. Those two keys sort after the role's key, so restoring settings in key
// order loses neither.
func ResetBy(fact comms.Fact) (keys []string) {
	if user, isRole := roles.UserOf(fact.Key); isRole {
		return []string{comms.FactStatus + user, comms.FactUntil + user}
	}
	return nil
}
