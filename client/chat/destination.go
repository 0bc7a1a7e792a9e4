package chat

import (
	"cmp"
	"slices"
	"strings"

	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
)

// This file drives the transitions of the input's destination. Input goes to the active room unless State.Destination is
// set. A destination ends only when its place opens or by the user's choice, so text never falls back to another room.
// The page of client/web has its own copy of these rules, in destination.js.

// depart gives the input a new destination. label names the place that is opening, or is "" for the active room.
func (c *Controller) depart(label string) *state.Destination {
	c.Return()
	d := &state.Destination{Room: c.st.Active, Thread: c.st.Current().Thread.Root}
	if label != "" {
		d.Open(label)
	}
	c.st.Destination, c.st.Destinations = d, append(slices.Clone(c.st.Destinations), d)
	return d
}

// Return gives the input back to the active room. What the user has written stays with the previous destination.
func (c *Controller) Return() {
	d := c.st.Destination
	if c.skipped = nil; d == nil {
		return
	}
	if c.st.Destination = nil; d.Phase() == state.PhaseOpening {
		c.skipped = d
	}
	if d.Phase() == state.PhaseFailed {
		c.fail(d, d.Failure)
	} else {
		c.advance(d)
	}
}

// PreviousRoom returns the room that the user chose before the active one, even if it has opened only in the background.
func (c *Controller) PreviousRoom() string {
	if d := c.skipped; d != nil && d.Phase() == state.PhaseArrived && d.Room != c.st.Active {
		return d.Room
	}
	return c.st.Previous
}

// arrive opens the room of a destination, in the background if the user has chosen another place since.
func (c *Controller) arrive(d *state.Destination, room string) bool {
	if !c.st.MayOpen(room) {
		return c.refuse(state.NoPublicRooms)
	}
	if d != c.st.Destination {
		*c.st = c.st.Update(room, func(*state.Room) {})
		c.join(room)
	} else if !c.showRoom(room) {
		return false
	}
	d.Arrive(room, 0)
	return true
}

// fail lists the lines of a destination as not sent. If it still has the input, it keeps it.
func (c *Controller) fail(d *state.Destination, reason string) {
	*c.st = c.st.Abandon(d)
	d.Fail(cmp.Or(d.Label, c.st.Label(d.Room)), reason)
	if d != c.st.Destination {
		*c.st = c.st.WithNotSent(d.Label, d.Draft.Aside(), d.Draft.Own())
		c.end(d)
	}
}

// finish ends a destination whose lines have run, and moves its draft to its room or thread.
func (c *Controller) finish(d *state.Destination) {
	c.end(d)
	if d.Draft.Empty() {
		return
	}
	if r := c.st.Room(d.Room); r != nil {
		*c.st = c.st.WithDisplaced(d.Room, r.DraftOf(d.Thread))
	}
	*c.st = c.st.Update(d.Room, func(r *state.Room) {
		draft := d.Draft
		if old := r.DraftOf(d.Thread); !old.Empty() {
			draft = old.Command(draft.Own()) // The old draft returns afterwards. Joined, they could post a command as text.
		}
		r.SetDraft(d.Thread, draft)
		r.CommandAt = 0 // The room's value is that of an earlier command.
	})
}

func (c *Controller) end(d *state.Destination) {
	c.st.Destinations = slices.DeleteFunc(slices.Clone(c.st.Destinations), func(other *state.Destination) bool { return other == d })
	if d == c.st.Destination {
		c.st.Destination = nil
	}
	if len(c.st.Destinations) > 0 {
		c.effects.After(0, c.advanceAll) // Not at once, because the caller may be about to end those too.
	}
}

// hasEnded reports whether a response comes too late for its destination.
func (c *core) hasEnded(d *state.Destination) bool {
	return d.Phase() == state.PhaseFailed || !slices.Contains(c.st.Destinations, d)
}

// failAll ends all destinations, because their login has ended.
func (c *Controller) failAll() {
	c.st.Destination = nil
	for _, d := range c.st.Destinations {
		c.fail(d, "you were logged out")
	}
}

// failIfRoomChanged makes the destination fail if the active room has changed without the user's request since the
// state before, and keeps the user's text of a room that is gone. State.Notice has the reason.
func (c *Controller) failIfRoomChanged(before state.State, room string) {
	c.showLinked() // A link into that room fails now, and not one frame later.
	label, lost := before.Label(room), before.Room(room)
	isGone := lost != nil && c.st.Room(room) == nil
	var draft lineedit.Input
	if isGone && !c.opts.Browser { // The page keeps its own text.
		draft = lost.Draft
		*c.st = c.st.WithUnsentOf(label, lost).WithNotSent(label, lost.OtherDrafts()...)
	}
	takesNoText := room == c.deleting || c.st.IsWithoutRoom()
	isExpected := takesNoText && draft.Empty() && c.st.Destination == nil
	if c.st.Active == before.Active || isExpected || c.st.Destination.IsElsewhere() {
		*c.st = c.st.WithNotSent(label, draft.Aside(), draft.Own())
		return
	}
	if c.st.Overlay == state.OverlaySearch { // Its results were those of the lost room.
		c.st.Overlay = state.OverlayNone
	}
	reason := cmp.Or(c.st.Notice, c.st.NotIn(room))
	d := c.st.Destination
	if d == nil {
		d = c.depart(label)
		d.Draft = draft
	} else {
		*c.st = c.st.WithNotSent(label, draft.Aside(), draft.Own())
	}
	d.Open(label)
	c.fail(d, reason)
}

// keepUntilConfirmed lists a command as not sent if the client exits before end is called, or if end reports it as lost.
func (c *core) keepUntilConfirmed(room, line string) (end func(isLost bool)) {
	if line == "" || c.opts.Browser { // The page keeps its own text.
		return func(bool) {}
	}
	kept := &state.NotSent{For: c.st.Label(room), Line: line}
	c.st.Unconfirmed = append(slices.Clone(c.st.Unconfirmed), kept)
	return func(isLost bool) {
		i := slices.Index(c.st.Unconfirmed, kept)
		if i < 0 { // It was saved with the profile that the user has left.
			return
		}
		c.st.Unconfirmed = slices.Delete(slices.Clone(c.st.Unconfirmed), i, i+1)
		if isLost {
			*c.st = c.st.WithNotSent(kept.For, kept.Line)
		}
	}
}

// recallNotSent moves text of State.NotSent into the input line, where the user decides what becomes of it. It takes the
// text for one place: the active room, or else the last one listed. A command is never joined with another line.
func (c *Controller) recallNotSent() bool {
	if c.st.Draft().Aside() != "" {
		return c.refuse("send or clear the input first")
	}
	all, label := c.st.NotSent, c.st.Label(c.st.Active)
	isForPlace := func(one state.NotSent) bool { return one.For == label }
	if !slices.ContainsFunc(all, isForPlace) {
		label = all[len(all)-1].For
		c.Say("this text was meant for %s", label)
	}
	isText := func(line string) bool { return !strings.HasPrefix(strings.TrimSpace(line), "/") }
	first := slices.IndexFunc(all, isForPlace)
	text, end := all[first].Line, first+1
	for ; end < len(all) && isForPlace(all[end]) && isText(text) && isText(all[end].Line); end++ {
		text += "\n" + all[end].Line
	}
	c.st.NotSent = slices.Concat(all[:first], all[end:])
	*c.st = c.st.Edit(func(in lineedit.Input) lineedit.Input { return in.Command(text) })
	return true
}
