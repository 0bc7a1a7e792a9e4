package state

import (
	"cmp"
	"slices"
	"strings"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/comms"
)

// Intent is what an input line will do; see command.Resolve.
type Intent struct {
	Typed string // the line as the user entered it
	Line  string // the line to run, which names its message by number and its users by @username
	Sight Sight
	Opens string // the place to which the line leads, as the user wrote it; "" if it leads nowhere

	Does string // the description, the question or the reason for a refusal; "" if there is nothing to tell
	Seq  uint64 // the message that Does names
	Fix  string // the corrected line that Does offers for Tab

	CanPark bool // the line only changes a message that is not stored yet; see PhaseParked

	// If one of these is set, Line must not run.
	IsRefused bool
	Lookup    Lookup   // what must arrive before Line is resolved again
	Options   []Option // the answers to a question
	Revises   Revision // what the line takes back

	Named []string // the mentioned users whose State.Statuses belong in Does
}

// Waits reports whether the line requires a lookup or an answer.
func (i Intent) Waits() bool { return i.Lookup.IsNeeded() || i.Options != nil }

// HasText reports whether the line carries a text of the user.
func (i Intent) HasText() bool {
	parsed, _ := syntax.Parse(i.Typed)
	return parsed.HasText() && !comms.IsBlank(i.Typed)
}

// Option is an answer to a question.
type Option struct {
	Label   string `json:"label"`
	Line    string `json:"line"`  // "" cancels the line
	IsExact bool   `json:"exact"` // Line runs without being resolved again
}

// Sight is what the user had on the screen while typing a line.
type Sight struct {
	OnScreen       []uint64 // the messages of the active room and of its open thread
	Selected       uint64
	SelectedID     string // see Unstored
	Newest         uint64 // the room's newest record when the user began the line; 0 if unknown
	Changed        uint64 // without Newest, the first edit or deletion that may have arrived since then; 0 if none
	IsBlank        bool   // the room had not been displayed yet
	IsPasted       bool   // the line's first word was pasted
	IsSending      bool   // an earlier line was still waiting in the front end
	FollowsFailure bool   // an earlier line has failed while this one waited
}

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
// Open, Arrive and Fail assign its first group of fields.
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

// Parked returns a destination in PhaseParked for a line of d.
func (d *Destination) Parked(line Intent) *Destination {
	return &Destination{phase: PhaseParked, Room: d.Room, Thread: d.Thread, Lines: []Intent{line}}
}

// ParkedLines returns the lines of a room that are in PhaseParked, oldest first.
func (s State) ParkedLines(room string) (lines []Intent) {
	for _, d := range s.Destinations {
		if d.phase == PhaseParked && d.Room == room {
			lines = append(lines, d.Lines...)
		}
	}
	return lines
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

// Fail records that the place will not open, and drops the lines; see State.Abandon.
func (d *Destination) Fail(label, reason string) {
	d.phase, d.Label, d.Failure = PhaseFailed, label, reason
	d.Lines, d.IsBusy = nil, false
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

// NotSent is a line whose destination did not open.
type NotSent struct {
	For  string `json:"for"`
	Line string `json:"line"`
	// Message is the ID of the message that Line changes, if that had no number yet.
	Message string `json:"message,omitempty"`

	// Room and Thread are where a command was entered. They are empty if its place did not open, and before 0.11.0.
	Room   string `json:"room,omitempty"`
	Thread uint64 `json:"thread,omitempty"`
	Unsure bool   `json:"unsure,omitempty"` // the command may have run

	// Change is set if the next start sends the command unasked. Time is that of the message which it changes.
	Change comms.Fact `json:"change,omitzero"`
	Time   int64      `json:"time,omitempty"`
}

// NotSentHere returns the entry for a line of the active room and its open thread.
func (s State) NotSentHere(line string) NotSent {
	return NotSent{For: s.Label(s.Active), Line: line, Room: s.Active, Thread: s.Current().Thread.Root}
}

// IsBoundToRoom reports whether the line must not run in another room.
func (n NotSent) IsBoundToRoom() bool {
	line, _ := syntax.Parse(n.Line)
	return n.Room != "" || line.IsBoundToRoom()
}

// String describes the entry to the user.
func (n NotSent) String() string {
	if n.Unsure {
		return "not confirmed in " + n.For + ": " + n.Line
	}
	return "not sent to " + n.For + ": " + n.Line
}

// Draft returns the text of the input line.
func (s State) Draft() lineedit.Input {
	if s.Destination != nil {
		return s.Destination.Draft
	}
	return s.Current().Draft
}

// WithNotSent lists those of lines that have a text, which the user would otherwise have to write again.
func (s State) WithNotSent(label string, lines ...string) State {
	for _, line := range lines {
		if (Intent{Typed: line}).HasText() {
			s.NotSent = append(slices.Clone(s.NotSent), NotSent{For: label, Line: line})
		}
	}
	return s
}

// WithUnsentLine is like WithNotSent, for a line of d. A command keeps its room and its thread. A change of an unsent
// message is always listed, and keeps its target, and so is an urgent command that has waited in an open room.
func (s State) WithUnsentLine(d *Destination, line Intent) State {
	one := NotSent{For: cmp.Or(d.Label, s.Label(d.Room)), Line: line.Typed}
	parsed, _ := syntax.Parse(line.Typed)
	if parsed.IsBoundToRoom() && !d.IsElsewhere() {
		one.Room, one.Thread = d.Room, d.Thread
	}
	if line.Sight.Selected == Unstored && parsed.ChangesMessage() {
		one.Message = line.Sight.SelectedID
	}
	isInterrupted := parsed.IsUrgent() && line.Lookup.IsNeeded() && one.Room != ""
	if line.HasText() || one.Message != "" || isInterrupted {
		s.NotSent = append(slices.Clone(s.NotSent), one)
	}
	return s
}

// WithDisplaced lists the text that Input.Command would discard as not sent: a draft can set only one text aside.
func (s State) WithDisplaced(room string, draft lineedit.Input) State {
	if draft.Aside() == "" {
		return s
	}
	return s.WithNotSent(s.Label(room), draft.Own())
}

// WithUnsentOf lists the unacknowledged messages of a lost room as not sent.
func (s State) WithUnsentOf(label string, lost *Room) State {
	for _, l := range lost.Waiting {
		s = s.WithNotSent(label, asTyped(l.Text()))
	}
	return s
}

// asTyped returns the input line that posts a text.
func asTyped(text string) string {
	if strings.HasPrefix(text, "/") && !strings.HasPrefix(text, "/me ") {
		return "/" + text
	}
	return text
}

// Abandon lists the waiting lines of a destination as not sent.
func (s State) Abandon(d *Destination) State {
	for _, intent := range d.Lines {
		s = s.WithUnsentLine(d, intent)
	}
	return s
}

// notSentAtExit returns NotSent as it would be if no destination opened and no request ended any more.
func (s State) notSentAtExit() []NotSent {
	for _, one := range s.Unconfirmed {
		s.NotSent = append(slices.Clone(s.NotSent), *one)
	}
	for _, d := range s.Destinations {
		closed := *d
		closed.Lines = append(slices.Clone(d.Lines), Intent{Typed: d.Draft.Own()})
		s = s.Abandon(&closed)
	}
	return s.NotSent
}
