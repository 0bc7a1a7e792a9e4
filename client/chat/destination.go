package chat

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
)

// This file drives the transitions of the input's destination. Input goes to the active room unless a destination has
// it. A destination ends only when its place opens or by the user's choice, so text never falls back to another room.
// The page of client/web has its own copy of these rules, in destination.js.

// depart gives the input a new destination. label names the place that is opening, or is "" for the active room.
func (q *Input) depart(label string) *pending.Destination {
	if label == "" {
		q.stay()
	} else {
		q.Return()
	}
	return q.st.Pending.Depart(q.st.Active, q.st.Current().Thread.Root, label)
}

// Return gives the input back to the active room. What the user has written stays with the previous destination.
func (q *Input) Return() {
	d := q.st.Pending.Destination()
	if q.skipped = nil; d == nil {
		return
	}
	q.st.Pending.Return()
	if d.Phase() == pending.PhaseOpening {
		q.skipped = d
	}
	if d.Phase() == pending.PhaseFailed {
		q.fail(d, d.Failure)
	} else {
		q.advance(d)
	}
	if d.Phase() == pending.PhaseArrived && !slices.ContainsFunc(d.Lines, opensThread) { // Its lines may wait for long.
		q.releaseDraft(d)
	}
}

// stay is like Return, but the user has not chosen a room, so PreviousRoom remains.
func (q *Input) stay() {
	skipped := q.skipped
	q.Return()
	q.skipped = skipped
}

// IsOpeningThread reports whether the input is for a thread that a waiting line will open.
func (q *Input) IsOpeningThread() bool {
	return q.st.Pending.Destination() != nil && slices.ContainsFunc(q.st.Pending.Destination().Lines, opensThread)
}

// CloseThread gives the input to the room. The lines that wait still go to their thread.
func (q *Input) CloseThread() {
	switch {
	case !q.st.Pending.Destination().IsElsewhere():
		q.stay()
	case q.IsOpeningThread():
		q.Withhold("the thread's room has not opened yet")
	}
	*q.st = q.st.CloseThread()
	q.owner.ViewChanged()
}

func opensThread(line pending.Intent) bool {
	parsed, _ := syntax.Parse(line.Line)
	return parsed.Opens() == syntax.Thread
}

// IsLeavingActiveRoom reports whether the only place that the user has chosen since the active room is that of a command
// which has yet to run.
func (q *Input) IsLeavingActiveRoom() bool {
	d := q.st.Pending.Destination()
	awaitsCommand := d.IsOpening() && len(d.Lines) > 0 && d.Lines[0].Opens != ""
	return awaitsCommand && q.skipped == nil && q.st.Current().In()
}

// OpenPrevious opens PreviousRoom. If the user's previous choice has not opened, the input fails instead.
func (q *Input) OpenPrevious() {
	switch d := q.skipped; {
	case d.IsElsewhere():
		q.fail(q.depart(d.Label), cmp.Or(d.Failure, d.Label+" has not opened yet"))
	case q.st.Pending.Destination().Phase() == pending.PhaseFailed && q.st.Current().In(): // It counts as the user's last choice.
		failed, room := q.st.Pending.Destination(), q.st.Active
		if d != nil {
			room = d.Room
		}
		q.owner.Open(room)
		q.skipped = failed
	case q.PreviousRoom() != "":
		q.owner.Open(q.PreviousRoom())
	}
}

// PreviousRoom returns the room that the user chose before the active one, even if it has opened only in the background.
func (q *Input) PreviousRoom() string {
	if q.IsLeavingActiveRoom() {
		return q.st.Active
	}
	if d := q.skipped; d != nil && d.Phase() == pending.PhaseArrived && d.Room != q.st.Active {
		return d.Room
	}
	return q.st.Previous
}

// arrive opens the room of a destination, in the background if the user has chosen another place since.
func (q *Input) arrive(d *pending.Destination, room string) bool {
	if !q.st.MayOpen(room) {
		return q.refuse(state.NoPublicRooms)
	}
	if d != q.st.Pending.Destination() {
		*q.st = q.st.Update(room, func(*state.Room) {})
		q.owner.join(room)
	} else if !q.owner.showRoom(room) {
		return false
	}
	d.Arrive(room, 0)
	return true
}

// fail lists the lines of a destination as not sent. If it still has the input, it keeps it.
func (q *Input) fail(d *pending.Destination, reason string) {
	q.st.Pending.Fail(d, q.st.Label(d.Room), reason)
	if d != q.st.Pending.Destination() {
		q.releaseLater()
	}
}

// Withhold makes the input fail, because the user has asked for a place that px could not determine.
func (q *Input) Withhold(reason string) { q.fail(q.depart("a room"), reason) }

// finish ends a destination whose lines have run.
func (q *Input) finish(d *pending.Destination) {
	q.end(d)
	q.releaseDraft(d)
}

// releaseDraft moves the draft of a destination to its room or thread.
func (q *Input) releaseDraft(d *pending.Destination) {
	if d.Draft.Empty() {
		return
	}
	if r := q.st.Room(d.Room); r != nil {
		*q.st = q.st.WithDisplaced(d.Room, r.DraftOf(d.Thread))
	}
	*q.st = q.st.Update(d.Room, func(r *state.Room) {
		draft := d.Draft
		if old := r.DraftOf(d.Thread); !old.Empty() {
			draft = old.Command(draft.Own()) // The old draft returns afterwards. Joined, they could post a command as text.
		}
		r.SetDraft(d.Thread, draft)
		r.CommandAt = 0 // The room's value is that of an earlier command.
	})
	d.Draft = lineedit.Input{}
}

func (q *Input) end(d *pending.Destination) {
	q.st.Pending.End(d)
	q.releaseLater()
}

// releaseLater continues the lines that have waited for a destination which has ended.
func (q *Input) releaseLater() {
	if len(q.st.Pending.Destinations()) > 0 {
		q.effects.After(0, q.advanceAll) // Not at once, because the caller may be about to end those too.
	}
}

// failAll ends all destinations, because their login has ended.
func (q *Input) failAll() {
	q.st.Pending.Return()
	for _, d := range q.st.Pending.Destinations() {
		q.fail(d, "you were logged out")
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
	takesNoText := room == c.givingUp || c.st.IsWithoutRoom()
	if room == c.givingUp && isGone { // The user may be added again, and then removed.
		c.givingUp = ""
	}
	isExpected := takesNoText && draft.Empty() && c.st.Pending.Destination() == nil
	if c.st.Active == before.Active || isExpected || c.st.Pending.Destination().IsElsewhere() {
		*c.st = c.st.WithNotSent(label, draft.Aside(), draft.Own())
		return
	}
	if c.st.Overlay == state.OverlaySearch { // Its results were those of the lost room.
		c.st.Overlay = state.OverlayNone
	}
	reason := cmp.Or(c.st.Notice, c.st.NotIn(room))
	d := c.st.Pending.Destination()
	if d == nil {
		d = c.input.depart(label)
		d.Draft = draft
	} else {
		*c.st = c.st.WithNotSent(label, draft.Aside(), draft.Own())
	}
	d.Open(label)
	c.input.fail(d, reason)
}

// keepUntilConfirmed lists a command for /retry if the client exits before end is called, or if end gets an error.
func (c *core) keepUntilConfirmed(room, line string) (end func(error)) {
	return c.keepUnconfirmed(&pending.NotSent{For: c.st.Label(room), Line: line})
}

// keepUnconfirmed is like keepUntilConfirmed, for a line that may be bound to its room and thread.
func (c *core) keepUnconfirmed(kept *pending.NotSent) (end func(error)) {
	if kept.Line == "" || c.opts.Browser { // The page keeps its own text.
		return func(error) {}
	}
	kept.Unsure = true
	c.st.Pending.Request(kept)
	return func(err error) {
		kept.Unsure = hasUnknownOutcome(err)
		c.st.Pending.Respond(kept, err != nil)
	}
}

// resumeParked runs the lines that were parked for a message when the client last ended.
func (q *Input) resumeParked(m client.Message) {
	isForMessage := func(one pending.NotSent) bool {
		return m.Mine && one.Message != "" && one.Message == m.ID && !q.st.Pending.Withholds(one)
	}
	for _, one := range q.st.Pending.Take(isForMessage) {
		q.park(m.Room, 0, pending.Intent{
			Typed: one.Line, Line: one.Line, CanPark: true,
			Lookup: pending.AwaitStored.Of(m.ID), Sight: pending.Sight{Selected: pending.Unstored, SelectedID: m.ID},
		})
	}
}

// park lets a line of a room or its thread wait by itself.
func (q *Input) park(room string, thread uint64, line pending.Intent) {
	line.NoteEdit()
	parked := q.st.Pending.Park(room, thread, line)
	q.awaitLookup(parked, stateAt(*q.st, room, thread), line.Lookup)
}

// AwaitsMessage reports whether the input is for the open room or thread, and its lines wait for one of the user's
// messages or behind other text. In slow mode, that can take an hour.
func (q *Input) AwaitsMessage() bool {
	d := q.st.Pending.Destination()
	if d == nil || len(d.Lines) == 0 || d.IsElsewhere() || q.IsOpeningThread() {
		return false
	}
	return d.AwaitsMessage() || (!d.Lines[0].Waits() && q.mayOvertake(d.Lines[0], d))
}

// lastWaiting returns the destination with the last line that waits for the input's place, or nil.
func (q *Input) lastWaiting() *pending.Destination {
	if d := q.st.Pending.Destination(); d != nil {
		return d
	}
	for _, d := range slices.Backward(q.st.Pending.Destinations()) {
		if d.Phase() == pending.PhaseArrived && d.Room == q.st.Active && d.Thread == q.st.Current().Thread.Root {
			return d
		}
	}
	return nil
}

// revisesWaitingText applies an /edit or /delete without a target to the message or reply that waits last in a
// destination, and reports whether that was possible.
func (q *Input) revisesWaitingText(intent pending.Intent) bool {
	line, _ := syntax.Parse(intent.Line)
	d := q.lastWaiting()
	if d == nil || len(d.Lines) == 0 || !line.MayMeanLastMessage() || intent.Sight.Selected != 0 {
		return false
	}
	last := &d.Lines[len(d.Lines)-1]
	waiting, err := syntax.Parse(last.Line)
	isRunning := len(d.Lines) == 1 && d.IsBusy && !d.AwaitsMessage()
	isText := err == nil && (waiting.Command == "" || waiting.Command == "reply")
	editsPrevious := line.Command == "edit" && last.Written == intent.Sight.Previous
	switch {
	case isRunning, !isText, last.Options != nil:
		return false
	case intent.Typed == "/delete":
		d.Lines = d.Lines[:len(d.Lines)-1]
		d.IsBusy = d.IsBusy && len(d.Lines) > 0
		q.advance(d)
	case editsPrevious && intent.Options == nil && unicode.IsLetter([]rune(line.Args + " ")[0]):
		last.Line = line.Args // Any other start may be a message's number or a command.
		if waiting.Command == "reply" {
			_, old := syntax.CutNumber(waiting.Args)
			last.Line = "/reply " + strings.TrimSuffix(waiting.Args, old) + line.Args
		}
		last.Typed, last.Written = last.Line, intent.Written
	default:
		return false
	}
	return true
}

// passes runs an edit or an urgent command ahead of the lines of d that wait for a message, and reports whether the line
// is one.
func (q *Input) passes(d *pending.Destination, intent pending.Intent) bool {
	line, _ := syntax.Parse(intent.Line)
	meansLast := line.MayMeanLastMessage() && intent.Sight.Selected == 0
	switch {
	case meansLast, !line.IsUrgent() && line.Command != "edit":
		return false
	case q.AwaitsMessage() && intent.Waits() && !intent.CanPark: // It may have to ask, which requires the input.
		next := q.depart("")
		next.Lines = []pending.Intent{intent}
		q.advance(next)
	case (q.AwaitsMessage() || d.AwaitsMessage()) && intent.Options == nil:
		q.advance(q.st.Pending.Park(d.Room, d.Thread, intent))
	default:
		return false
	}
	return true
}

// recallNotSent moves text that was not sent into the input line, where the user decides what becomes of it. It takes the
// text for one place: the active room, or else the last one listed. A command is never joined with another line.
func (q *Input) recallNotSent() bool {
	if q.st.Draft().Aside() != "" {
		return q.refuse("send or clear the input first")
	}
	all, room, label := q.st.Pending.NotSent(), q.st.Active, q.st.Label(q.st.Active)
	isForPlace := func(one pending.NotSent) bool {
		return one.Room == room || (one.Room == "" && one.For == label)
	}
	if !slices.ContainsFunc(all, isForPlace) {
		label, room = all[len(all)-1].For, cmp.Or(all[len(all)-1].Room, room)
		q.Say("this text was meant for %s", label)
	}
	isText := func(line string) bool { return !strings.HasPrefix(strings.TrimSpace(line), "/") }
	first := slices.IndexFunc(all, isForPlace)
	text, end := all[first].Line, first+1
	for ; end < len(all) && isForPlace(all[end]) && isText(text) && isText(all[end].Line); end++ {
		text += "\n" + all[end].Line
	}
	switch one, room := all[first], q.roomOf(all[first]); {
	case !one.IsBoundToRoom():
	case room == "": // The room is gone, and only the text is of use.
		line, _ := syntax.Parse(text)
		_, text = syntax.CutNumber(line.Args)
	case room != q.st.Active || q.st.Pending.Destination() != nil:
		q.Say("that command is for %s; open it, and use /retry there", label)
		return true
	case one.Thread == 0:
		*q.st = q.st.CloseThread()
	case one.Thread != q.st.Current().Thread.Root:
		*q.st = q.st.OpenThread(one.Thread)
	}
	if id := all[first].Message; id != "" {
		q.st.Chosen, q.st.ChosenID = pending.Unstored, id
	}
	q.recalled = all[first]
	q.st.Pending.Recall(first, end)
	*q.st = q.st.Edit(func(in lineedit.Input) lineedit.Input { return in.Command(text) })
	return true
}

// roomOf returns the room of a line that was not sent, or "" if the user is not in it.
func (q *Input) roomOf(one pending.NotSent) string {
	for _, r := range q.st.Rooms {
		isMeant := r.Name == one.Room || (one.Room == "" && q.st.Label(r.Name) == one.For)
		if isMeant && (r.Place > 0 || r.Name == q.st.Active) {
			return r.Name
		}
	}
	return ""
}
