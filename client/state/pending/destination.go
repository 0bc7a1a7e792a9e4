package pending

import "positivity-exchange/client/internal/lineedit"

// Text that a user writes after asking for another place must never reach the room that is still displayed. This file has
// the destination that takes such text instead.

// Phase is the stage that a Destination has reached.
type Phase int

// The phases of a destination. None follows PhaseFailed: only the user's choice of another place ends it.
const (
	PhaseArrived Phase = iota // the place is open, and lines wait for a lookup or an answer
	PhaseOpening              // lines wait for the place
	PhaseFailed               // lines are listed as not sent
	PhaseParked               // one change waits for the number of its message, without the input, and later lines pass it
)

// Destination takes the input in place of the active room. It is shared, and changed in place. Only the transitions
// Open, Arrive and Tracker.Fail assign its first group of fields.
type Destination struct {
	phase   Phase
	Label   string // the place that the user has asked for; "" in PhaseArrived
	Failure string // the reason for PhaseFailed
	Room    string // the room in which Lines run
	Thread  uint64 // the root of the thread in which they run, or 0

	Draft         lineedit.Input
	Lines         []Intent // the entered lines that have not run, oldest first
	Picked        int      // the selected option of Question, counted from 1; 0 if none
	IsBusy        bool     // a request is in progress
	AsksForThread bool     // the thread of the linked message opens, even if the room displays that message
}

// Phase returns the phase. If d is nil, the input is with the active room, and so has arrived.
func (d *Destination) Phase() Phase {
	if d == nil {
		return PhaseArrived
	}
	return d.phase
}

// Open records that the user has asked for a place.
func (d *Destination) Open(label string) {
	if d.phase != PhaseFailed {
		d.phase, d.Label = PhaseOpening, label
	}
}

// Arrive records that the place is a room, or its thread unless that is 0.
func (d *Destination) Arrive(room string, thread uint64) {
	if d.phase != PhaseFailed {
		d.phase, d.Label, d.Room, d.Thread = PhaseArrived, "", room, thread
	}
}

// Question returns the line that waits for an answer. d may be nil.
func (d *Destination) Question() (_ Intent, ok bool) {
	if d == nil || len(d.Lines) == 0 {
		return Intent{}, false
	}
	return d.Lines[0], d.Lines[0].Options != nil
}

// IsOpening reports whether only the cluster keeps the place from being open. d may be nil.
func (d *Destination) IsOpening() bool {
	_, isAsking := d.Question()
	return d.Phase() == PhaseOpening && !isAsking
}

// AwaitsMessage reports whether the lines wait for one of the user's messages, which can take long. d may be nil.
func (d *Destination) AwaitsMessage() bool {
	return d != nil && len(d.Lines) > 0 && d.Lines[0].Lookup.IsForMessage()
}

// IsElsewhere reports whether the user has asked for a place that is not open. d may be nil.
func (d *Destination) IsElsewhere() bool {
	return d.Phase() == PhaseOpening || d.Phase() == PhaseFailed
}
