package pending

import (
	"math"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/comms"
)

// The screen must tell what Enter will do, and Enter must do just that, however long the line then waits. This file has
// the resolved line that both use.

// Intent is what an input line will do; see command.Resolve.
type Intent struct {
	Typed string // the line as the user entered it
	Line  string // the line to run, which names its message by number and its users by @username
	Sight Sight
	Opens string // the place to which the line leads, as the user wrote it; "" if it leads nowhere

	Does string // the description, the question or the reason for a refusal; "" if there is nothing to tell
	Seq  uint64 // the message that Does names
	Fix  string // the corrected line that Does offers for Tab

	Message string   // the ID of the user's message that the line edits or deletes, if that is known
	Written *Written // set when the line is entered, and filled when it runs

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

// NoteEdit fills Written for an edit. Call it when the line runs, or begins to wait for its message.
func (i Intent) NoteEdit() {
	if parsed, _ := syntax.Parse(i.Line); parsed.Command == "edit" {
		i.Written.Set(Written{ID: i.Message})
	}
}

// Written is what an input line has posted, edited or begun. It stays empty for any other line, such as a misspelled
// command. /edit and /delete without a target ask, unless the previous line has written their message: after any other
// line, the user may mean a text that was never posted. The next line shares the value, because it may be entered before
// this one runs.
type Written struct {
	ID     string  `json:"id"` // of the message
	Action *Action `json:"-"`  // an upload, or a /schedule
}

// Set replaces the value. w is nil for a line that the user has not entered in this client.
func (w *Written) Set(to Written) {
	if w != nil {
		*w = to
	}
}

// Get returns the value, which is empty if w is nil.
func (w *Written) Get() Written {
	if w == nil {
		return Written{}
	}
	return *w
}

// Option is an answer to a question.
type Option struct {
	Label   string `json:"label"`
	Line    string `json:"line"`  // "" cancels the line
	IsExact bool   `json:"exact"` // Line runs without being resolved again
}

// Unstored is the number in State.Chosen or Sight.Selected of a message that only has an ID so far.
const Unstored = math.MaxUint64

// Sight is what the user had on the screen while typing a line.
type Sight struct {
	OnScreen   []uint64 // the messages of the active room and of its open thread
	Selected   uint64
	SelectedID string // see Unstored
	Newest     uint64 // the room's newest record when the user began the line; 0 if unknown
	Changed    uint64 // without Newest, the first edit or deletion that may have arrived since then; 0 if none
	IsBlank    bool   // the room had not been displayed yet
	IsPasted   bool   // the line's first word was pasted
	IsSending  bool   // an earlier line was still waiting in the front end

	Editing Editing // what the message said when the user began to type an /edit with its number

	Previous *Written // of the line that the user had entered before this one; may be nil
}

// Editing is the start of an edit. The zero value means that it is unknown.
type Editing struct {
	Seq  uint64
	Seen []string // see State.SeenTexts
}

// Revision replaces the text of an untransmitted message, or discards the message or the action if Text is empty.
type Revision struct {
	ID     string
	Text   string
	Action *Action // an upload, or a /schedule
}
