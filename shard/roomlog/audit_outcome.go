package roomlog

import (
	"cmp"
	"context"
	"errors"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// Outcome is the result of an audited action in a room. The action has two notes in accounts.Room with the same ID:
// one with OutcomePending, and a later one with the result.
type Outcome string

// The values are stored.
const (
	OutcomePending Outcome = "pending" // about to be attempted
	OutcomeDone    Outcome = "done"
	OutcomeNone    Outcome = "none" // rejected, failed or without effect
)

// Label returns the text of a note. It includes the outcome, because older shards list every note by its text alone.
func (o Outcome) Label(action string) string {
	switch o {
	case OutcomePending:
		return "outcome unknown: " + action
	case OutcomeNone:
		return "not done: " + action
	}
	return action
}

// NoteContent returns the Content of the KindName record for a note. id is "" if an older shard has sent the note.
func NoteContent(act comms.Act, id string, outcome Outcome) string {
	var fields comms.Fields
	if id != "" {
		fields = fields.With("action", id).With("outcome", string(outcome))
	}
	return auditContent(fields, act)
}

// note returns the action's ID and outcome if the record is a note. For other records the ID is "".
func (r *Record) note() (id string, outcome Outcome) {
	_, fields, _ := comms.SplitContent(r.Content)
	return fields.Text("action"), Outcome(fields.Text("outcome"))
}

// noteWindow is how long after its first note an action can have another, in milliseconds. It is generous, because the
// notes may be dated by different shards.
const noteWindow = 10 * 60 * 1000

// noteFilter selects the last note of each action while accounts.Room is read backwards.
type noteFilter map[string]bool // IDs of the actions that have a later note

// newNoteFilter returns the filter for a page of the audit log that ends before a sequence. An action's last note may be
// on the next page, so it reads ahead.
func newNoteFilter(ctx context.Context, log Log, partition int, before uint64) (noteFilter, error) {
	f := noteFilter{}
	if before >= comms.MaxSeq {
		return f, nil
	}
	var until int64
	for r, err := range EachRecord(ctx, log, partition, accounts.Room, before) {
		if err != nil && !errors.Is(err, ErrNoRoom) {
			return nil, err
		}
		if err != nil || until != 0 && r.Time > until {
			break
		}
		until = cmp.Or(until, r.Time+noteWindow)
		f.shows(r)
	}
	return f, nil
}

// shows reports whether the audit log lists a record. It omits actions that were not done, and notes that a later one
// supersedes.
func (f noteFilter) shows(r *Record) bool {
	id, outcome := r.note()
	superseded := id != "" && f[id]
	f[id] = true
	return !superseded && outcome != OutcomeNone
}
