package roomlog

import "positivity-exchange/comms"

// Outcome is the result of an audited action in a room. The action has two audit records (notes) in accounts.Room
// with the same ID: one with OutcomePending, and a later one with the result.
type Outcome string

// Outcomes of an audited action. These strings are stored, so never change them.
const (
	OutcomePending Outcome = "pending" // the action is about to be attempted
	OutcomeDone    Outcome = "done"
	OutcomeNone    Outcome = "none" // rejected, failed or without effect
)

// Label returns the text of an action's audit record. The text includes the outcome.
func (o Outcome) Label(action string) string {
	switch o {
	case OutcomePending:
		return "outcome unknown: " + action
	case OutcomeNone:
		return "not done: " + action
	}
	return action
}

// NoteContent returns the Content of the KindName record that audits an action in a room. id identifies the action.
func NoteContent(act comms.Act, id string, outcome Outcome) string {
	var fields comms.Fields
	if id != "" {
		fields = fields.With("action", id).With("outcome", string(outcome))
	}
	return auditContent(fields, act)
}

// Note returns the action's ID and outcome if the record audits an action in a room. For other records the ID is "".
func (r *Record) Note() (id string, outcome Outcome) {
	_, fields, _ := comms.SplitContent(r.Content)
	return fields.Text("action"), Outcome(fields.Text("outcome"))
}
