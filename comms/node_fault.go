package comms

import (
	"strings"
	"time"
)

// Fault is a current or imminent problem that a node has detected. It disappears from status reports once it is
// fixed.
type Fault struct {
	What    string   `json:"what"`              // what is failing, and why
	Remedy  string   `json:"remedy,omitempty"`  // how to fix it
	Since   int64    `json:"since,omitempty"`   // when it was first detected, Unix milliseconds; 0 if unknown
	Members []string `json:"members,omitempty"` // stable names of the nodes that report it
}

// String formats the fault as one line for operators.
func (f Fault) String() string {
	line := f.What
	if len(f.Members) > 0 {
		line = strings.Join(f.Members, ", ") + ": " + line
	}
	if f.Since != 0 {
		line += " (since " + time.UnixMilli(f.Since).UTC().Format("2006-01-02 15:04:05") + " UTC)"
	}
	if f.Remedy != "" {
		line += ": " + f.Remedy
	}
	return strings.ReplaceAll(line, "\n", "; ")
}
