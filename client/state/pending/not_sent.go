package pending

import (
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/comms"
)

// A line that cannot run must not be lost. This file has the entry that keeps it until the user recalls or discards it.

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
	ID     string `json:"id,omitempty"`     // of the record that it may have posted, which a retry must reuse
	// Entered is the server's time, in Unix milliseconds, from which a retry must count a time such as "2h".
	Entered int64 `json:"entered,omitempty"`
	// Resumes is set for a /schedule line that the next start runs unasked.
	Resumes bool `json:"resumes,omitempty"`

	// Change is set if the next start sends the command unasked. Time is that of the message which it changes.
	Change comms.Fact `json:"change,omitzero"`
	Time   int64      `json:"time,omitempty"`
	// Replaces has the hashes of the texts that an edit may replace, separated by spaces; see State.SeenTexts.
	Replaces string `json:"replaces,omitempty"`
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
