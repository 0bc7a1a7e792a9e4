package checker

import (
	"slices"
	"time"
)

// Standing is what people have seen of a room so far.
type Standing struct {
	Acknowledged int    // messages
	LastDue      int64  // when the newest of them was due
	Owner        string // of the newest epoch
}

// Standing returns what people have seen of a room so far.
func (c *Checker) Standing(name string) Standing {
	r := c.rooms[name]
	if r == nil {
		return Standing{}
	}
	return Standing{r.acked, r.lastDue, r.owner}
}

// Has is the number of the last record that somebody was given in a room.
func (c *Checker) Has(name, who string) uint64 {
	if r := c.rooms[name]; r != nil && r.readers[who] != nil {
		return r.readers[who].Last()
	}
	return 0
}

// Moves is how often rooms have changed their owner so far.
func (c *Checker) Moves() int { return c.report.Moves }

// Tally is what people have said and were given so far.
func (c *Checker) Tally() Tally { return c.report.Tally }

// Missing is how many acknowledged messages the read-backs so far have lacked.
func (c *Checker) Missing() int64 { return c.report.Missing }

// Breaches lists the first breaches of each invariant and room so far, and counts all.
func (c *Checker) Breaches() (first []Breach, all int) {
	return slices.Clone(c.report.Breaches), c.report.Breached
}

// Longest is Report.Longest for the newest fault, which is over.
func (c *Checker) Longest(name string) time.Duration {
	for _, o := range slices.Backward(c.report.Events) {
		if r := c.rooms[name]; r != nil && o.Name != "" {
			return longest(r.samples, o)
		}
	}
	return 0
}

// Unanswered is how many messages have neither an acknowledgement nor a refusal yet.
func (c *Checker) Unanswered() int64 {
	return c.report.Sent - c.report.Acknowledged - int64(c.report.Refused)
}
