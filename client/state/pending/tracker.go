package pending

import (
	"cmp"
	"slices"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/comms"
)

// A few lists decide whether typed text is lost or reaches the wrong room. This file has their only owner, and all of its
// transitions.

// Tracker holds a client's unsent input. The zero value is empty. Transitions never write to a list that a copy shares,
// and callers must not change the lists that they get. Destinations and actions are shared, and changed in place.
type Tracker struct {
	destination  *Destination   // nil while input goes to the active room
	destinations []*Destination // destination, and those that the user has left or that are parked
	notSent      []NotSent
	unconfirmed  []*NotSent // the commands whose requests have not ended
	actions      []*Action  // of all rooms, oldest first
}

// Destination returns the destination that has the input, or nil if the active room has it.
func (t Tracker) Destination() *Destination { return t.destination }

// Destinations returns all destinations that have not ended, oldest first.
func (t Tracker) Destinations() []*Destination { return t.destinations }

// HasEnded reports whether a response comes too late for its destination.
func (t Tracker) HasEnded(d *Destination) bool {
	return d.Phase() == PhaseFailed || !slices.Contains(t.destinations, d)
}

// ParkedLines returns the lines of a room that are in PhaseParked, oldest first.
func (t Tracker) ParkedLines(room string) (lines []Intent) {
	for _, d := range t.destinations {
		if d.phase == PhaseParked && d.Room == room {
			lines = append(lines, d.Lines...)
		}
	}
	return lines
}

// Depart gives the input to a new destination. label names the place that is opening, or is "" for the active room and
// its open thread.
func (t *Tracker) Depart(room string, thread uint64, label string) *Destination {
	d := &Destination{Room: room, Thread: thread}
	if label != "" {
		d.Open(label)
	}
	t.destination, t.destinations = d, append(slices.Clip(t.destinations), d)
	return d
}

// Return gives the input back to the active room. The destination keeps its lines and its draft.
func (t *Tracker) Return() { t.destination = nil }

// Resume undoes Return.
func (t *Tracker) Resume(d *Destination) { t.destination = d }

// Park lets a line of a room or its thread wait by itself, in a new destination.
func (t *Tracker) Park(room string, thread uint64, line Intent) *Destination {
	d := &Destination{phase: PhaseParked, Room: room, Thread: thread, Lines: []Intent{line}}
	t.destinations = append(slices.Clip(t.destinations), d)
	return d
}

// Fail lists the lines of a destination as not sent. If it has the input, it keeps it. Otherwise its draft is listed too,
// and it ends. roomLabel names d.Room to the user.
func (t *Tracker) Fail(d *Destination, roomLabel, reason string) {
	for _, line := range d.Lines {
		t.KeepLine(d, roomLabel, line)
	}
	d.phase, d.Label, d.Failure = PhaseFailed, cmp.Or(d.Label, roomLabel), reason
	d.Lines, d.IsBusy = nil, false
	if d != t.destination {
		t.KeepText(d.Label, d.Draft.Aside(), d.Draft.Own())
		t.End(d)
	}
}

// End removes a destination. The caller takes over its remaining lines and its draft.
func (t *Tracker) End(d *Destination) {
	t.destinations = without(t.destinations, d)
	if d == t.destination {
		t.destination = nil
	}
}

// NotSent returns the lines that wait for the user's decision, oldest first.
func (t Tracker) NotSent() []NotSent { return t.notSent }

// HasUnsentRemoval reports whether NotSent has a removal from a private room.
func (t Tracker) HasUnsentRemoval(room string) bool {
	return comms.IsPrivate(room) && slices.ContainsFunc(t.notSent, func(one NotSent) bool {
		line, _ := syntax.Parse(one.Line)
		return one.Room == room && line.RemovesReader()
	})
}

// Withholds reports whether an entry's text must not be sent unasked, because a removal from its room is not sent either.
func (t Tracker) Withholds(one NotSent) bool {
	return Intent{Typed: one.Line}.HasText() && t.HasUnsentRemoval(one.Room)
}

// Keep adds entries to NotSent.
func (t *Tracker) Keep(entries ...NotSent) { t.notSent = append(slices.Clip(t.notSent), entries...) }

// KeepText lists those of lines that have a text, which the user would otherwise have to write again.
func (t *Tracker) KeepText(label string, lines ...string) {
	for _, line := range lines {
		if (Intent{Typed: line}).HasText() {
			t.Keep(NotSent{For: label, Line: line})
		}
	}
}

// KeepLine is like KeepText, for a line of d. A command keeps its room and its thread. A change of an unsent message is
// always listed, and keeps its target, and so is an urgent command that has waited in an open room.
func (t *Tracker) KeepLine(d *Destination, roomLabel string, line Intent) {
	one := NotSent{For: cmp.Or(d.Label, roomLabel), Line: line.Typed}
	parsed, _ := syntax.Parse(line.Typed)
	if parsed.IsBoundToRoom() && !d.IsElsewhere() {
		one.Room, one.Thread = d.Room, d.Thread
	}
	if line.Sight.Selected == Unstored && parsed.ChangesMessage() {
		one.Message = line.Sight.SelectedID
	}
	isInterrupted := parsed.IsUrgent() && line.Lookup.IsNeeded() && one.Room != ""
	if line.HasText() || one.Message != "" || isInterrupted {
		t.Keep(one)
	}
}

// Recall removes NotSent()[from:to], whose text the caller moves into the input.
func (t *Tracker) Recall(from, to int) { t.notSent = slices.Concat(t.notSent[:from], t.notSent[to:]) }

// Take removes the entries of NotSent that match, and returns them for the caller to run.
func (t *Tracker) Take(matches func(NotSent) bool) (taken []NotSent) {
	var kept []NotSent
	for _, one := range t.notSent {
		if matches(one) {
			taken = append(taken, one)
		} else {
			kept = append(kept, one)
		}
	}
	t.notSent = kept
	return taken
}

// Discard empties NotSent.
func (t *Tracker) Discard() { t.notSent = nil }

// Restore replaces NotSent with the entries that a client has saved.
func (t *Tracker) Restore(saved []NotSent) { t.notSent = saved }

// Unconfirmed returns the commands between Request and Respond.
func (t Tracker) Unconfirmed() []*NotSent { return t.unconfirmed }

// Request records that the request of a command has begun.
func (t *Tracker) Request(command *NotSent) {
	t.unconfirmed = append(slices.Clip(t.unconfirmed), command)
}

// Respond records that the request of a command has ended, and lists the command if it is lost. It ignores a command that
// was saved with a profile which the user has left since.
func (t *Tracker) Respond(command *NotSent, isLost bool) {
	if isLost && slices.Contains(t.unconfirmed, command) {
		t.Keep(*command)
	}
	t.unconfirmed = without(t.unconfirmed, command)
}

// Actions returns the actions of all rooms, oldest first.
func (t Tracker) Actions() []*Action { return t.actions }

// ActionsIn returns a room's actions, oldest first.
func (t Tracker) ActionsIn(room string) []*Action {
	return slices.DeleteFunc(slices.Clone(t.actions), func(a *Action) bool { return a.Room != room })
}

// AddAction appends an action. targetID is that of the message which it changes, if any. A change that has waited for its
// message precedes an archiving that has done so too.
func (t *Tracker) AddAction(a *Action, targetID string) {
	at := slices.IndexFunc(t.actions, func(other *Action) bool {
		return other.Kind == ActionFinal && other.Stage == Untransmitted && slices.Contains(other.Follows, targetID)
	})
	if at < 0 {
		at = len(t.actions)
	}
	t.actions = slices.Insert(slices.Clone(t.actions), at, a)
}

// EndAction removes an action.
func (t *Tracker) EndAction(a *Action) { t.actions = without(t.actions, a) }

// InterruptedActions returns the entries to keep if no action ends any more.
func (t Tracker) InterruptedActions() (entries []NotSent) {
	var removingIn []string
	for _, a := range t.actions {
		one := a.Input
		one.Unsure = one.Unsure || (a.Stage == Transmitted && a.Kind != ActionUpload)
		isWithheld := a.HasText() && slices.Contains(removingIn, a.Room)
		if a.Seq != 0 && !isWithheld {
			one.Change = a.Fact
		}
		one.Resumes = a.IsRepeatable && !isWithheld
		if a.Kind == ActionRemoval {
			removingIn = append(removingIn, a.Room)
		}
		entries = append(entries, one)
	}
	return entries
}

// AtExit returns NotSent as it would be if no destination opened and no request ended any more. label names a room to the
// user.
func (t Tracker) AtExit(label func(room string) string) []NotSent {
	for _, one := range t.unconfirmed {
		t.Keep(*one)
	}
	for _, d := range t.destinations {
		for _, line := range append(slices.Clip(d.Lines), Intent{Typed: d.Draft.Own()}) {
			t.KeepLine(d, label(d.Room), line)
		}
	}
	return t.notSent
}

// without returns a copy of a list that lacks an element.
func without[T comparable](list []T, removed T) []T {
	return slices.DeleteFunc(slices.Clone(list), func(other T) bool { return other == removed })
}
