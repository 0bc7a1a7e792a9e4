package checker

import (
	"slices"
	"time"
)

// RoomState is the state of a room as clients have observed it so far.
type RoomState struct {
	Acknowledged int    // number of acknowledged messages
	LastDue      int64  // latest due time of an acknowledged message
	Owner        string // owner in the newest epoch
}

// RoomState returns the state of a room as clients have observed it so far.
func (c *Checker) RoomState(name string) RoomState {
	r := c.rooms[name]
	if r == nil {
		return RoomState{}
	}
	return RoomState{r.acked, r.lastDue, r.owner}
}

// LastReceived returns the sequence of the last record that a reader received in a room, or 0.
func (c *Checker) LastReceived(name, who string) uint64 {
	if r := c.rooms[name]; r != nil && r.readers[who] != nil {
		return r.readers[who].Last()
	}
	return 0
}

// Moves returns how often rooms have changed their owner so far.
func (c *Checker) Moves() int { return c.report.Moves }

// Tally returns the counts of messages sent and received so far.
func (c *Checker) Tally() Tally { return c.report.Tally }

// Missing returns how many acknowledged messages were absent from the read-backs so far.
func (c *Checker) Missing() int64 { return c.report.Missing }

// Breaches returns the first violations per invariant and room, and the total number of violations so far.
func (c *Checker) Breaches() (first []Breach, all int) {
	return slices.Clone(c.report.Breaches), c.report.Breached
}

// Longest is like Report.Longest for the most recent fault, which must have been healed.
func (c *Checker) Longest(name string) time.Duration {
	for _, o := range slices.Backward(c.report.Events) {
		if r := c.rooms[name]; r != nil && o.Name != "" {
			return longestLatencyDuring(r.samples, o)
		}
	}
	return 0
}

// Unanswered returns how many messages are neither acknowledged nor rejected yet.
func (c *Checker) Unanswered() int64 {
	return c.report.Sent - c.report.Acknowledged - int64(c.report.Refused)
}
