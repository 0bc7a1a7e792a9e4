package chat

import (
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state/pending"
)

// A line with two readings waits for the user's choice. This file handles the keys of that question.

// Pick moves the selection among the options of the open question, and reports whether there is one.
func (q *Input) Pick(by int) bool {
	d := q.st.Pending.Destination()
	question, isOpen := d.Question()
	if isOpen {
		n := len(question.Options) + 1 // One position selects nothing.
		d.Picked = (d.Picked + by + n) % n
	}
	return isOpen
}

// Answer confirms the selected option of the open question, and reports whether there is one.
func (q *Input) Answer() bool {
	d := q.st.Pending.Destination()
	question, isOpen := d.Question()
	if !isOpen || d.Picked == 0 {
		return false
	}
	chosen := question.Options[d.Picked-1]
	d.Picked = 0
	if chosen.Line == "" {
		return q.Cancel()
	}
	st := (&commands{Controller: q.owner, destination: d}).State()
	next := q.resolver(st).Continue(question, chosen)
	if next.Opens != "" && !d.IsElsewhere() { // The waiting lines were written for this room.
		d.Lines = d.Lines[1:]
		return q.enter(next, q.views)
	}
	if next.Opens == "" {
		d.Arrive(d.Room, d.Thread)
	} else {
		d.Open(next.Opens)
	}
	d.Lines[0] = next
	q.advance(d)
	return true
}

// Cancel closes the open question, or returns the input from a failed destination to the active room. It reports whether
// it did either. A place that is opening is not cancelled, or the result of a stray Esc would depend on the network.
func (q *Input) Cancel() bool {
	d := q.st.Pending.Destination()
	_, isOpen := d.Question()
	switch {
	case d == nil, !isOpen && d.Phase() != pending.PhaseFailed:
		return false
	case isOpen && q.offerCorrection(d):
		q.advance(d)
	case isOpen:
		d.Picked = 0
		q.dropLine(d, "you cancelled the question")
		q.advance(d)
	default:
		q.Return()
	}
	return true
}

// AwaitsAnswer reports whether the open question keeps a line from being entered. The line may be a reply such as "y",
// which must never be posted. A front end still enters the lines that the user completed before the question appeared.
func (q *Input) AwaitsAnswer(line string) bool {
	_, isOpen := q.st.Pending.Destination().Question()
	parsed, _ := syntax.Parse(line)
	return isOpen && (parsed.Row().Runs != syntax.Anywhere || parsed.HasText())
}
