package chat

import (
	"cmp"
	"context"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

// This file runs the lines of a front end without an outbox of its own. A line that leads elsewhere, or needs a lookup
// or an answer, waits in a pending.Destination, and later lines wait behind it.

// Input decides where the user's lines go, and keeps those that have to wait. The states of that wait are those of
// pending.Phase and pending.LookupKind.
type Input struct {
	*core
	owner *Controller // runs the lines

	views          Views                // for the lines that wait in a destination
	skipped        *pending.Destination // the place chosen before the last one, if the user left it while it was opening
	recalled       pending.NotSent      // the entry that /retry has last moved into the input
	previous       *pending.Written     // of the last line that the user has entered
	waits          []wait               // oldest first
	rooms          roomListLoading
	profiles       *people.Cache // the names that lines may use, even if State.Profiles is nil
	isLookingAhead bool          // see lookAhead
}

// resolver returns the resolver for lines that are typed in the active room of st.
func (q *Input) resolver(st state.State) command.Resolver {
	st.Profiles = cmp.Or(st.Profiles, q.profiles)
	return command.Resolver{
		State: st, Zone: q.Location(), Clock: q.ClockLayout(), IsOffline: !q.CanQuery(""), IsLoadingRooms: q.isLoadingRooms(),
		LacksHistory: q.lacksHistory(st.Current()), LacksThread: q.lacksThread(st.Current()),
	}
}

// Resolve returns what a line does if the user enters it now. sight describes what the user saw while typing it.
func (q *Input) Resolve(line string, sight pending.Sight) pending.Intent {
	resolver, d := q.resolver(*q.st), q.st.Pending.Destination()
	sight.Previous = q.previous
	sight.IsSending = d != nil || q.st.Current().HasPending()
	resolver.LacksHistory = resolver.LacksHistory || q.lastWaiting() != nil
	if d.IsElsewhere() {
		resolver.State.Active, sight.IsBlank = "", true // The messages on the screen are not those of the destination.
		return resolver.Resolve(line, sight)
	}
	sight.Selected, sight.SelectedID = q.st.Chosen, q.st.ChosenID
	if q.view.Room == q.st.Active {
		sight.OnScreen = q.view.Messages
	}
	return resolver.Resolve(line, sight)
}

// Intent returns what Submit would do, for the front end to describe.
func (q *Input) Intent() pending.Intent {
	line := q.st.Draft().String()
	if line == "" {
		return pending.Intent{}
	}
	sight := pending.Sight{IsPasted: q.st.Draft().IsPasted()}
	if q.st.Pending.Destination() == nil {
		sight.Newest, sight.Editing = q.st.Current().CommandAt, q.st.Current().Editing
	}
	return q.Resolve(line, sight)
}

// Run posts a line or runs its slash command, and reports whether it was accepted. If not, State.Notice has the reason.
func (c *Controller) Run(line string, views Views) bool {
	return c.input.enter(c.input.Resolve(line, pending.Sight{}), views)
}

// Submit runs the draft. If that is accepted, it clears the draft and the selection, and adds the line to the input
// history. Rejected input stays in the draft.
func (q *Input) Submit(views Views) bool {
	intent, draft := q.Intent(), q.st.Draft()
	*q.st = q.st.Edit(func(in lineedit.Input) lineedit.Input { return in.Set("") }) // The line may change the input.
	if !q.enter(intent, views) {
		*q.st = q.st.Edit(func(lineedit.Input) lineedit.Input { return draft })
		return false
	}
	if q.selection.expanded {
		q.selection.collapse()
	}
	if parsed, _ := syntax.Parse(intent.Line); parsed.Command != "goto" { // /goto has just selected its message.
		q.st.Chosen = 0
	}
	if !hasPushCredentials(intent.Typed) && !isForOpeningPlace(intent) {
		*q.st = q.st.Remember(intent.Typed)
	}
	q.owner.persist.savedAt = time.Time{} // save immediately, so that a crash cannot restore a line that has already run
	return true
}

// isForOpeningPlace reports whether a line was written for a place that was not open yet. It enters the input history
// only when it runs, because each room has its own.
func isForOpeningPlace(line pending.Intent) bool {
	return line.Sight.IsBlank && line.Opens == "" && command.NeedsDestination(line.Typed)
}

// Enter runs a line that is not in the draft, and reports whether it was accepted. A rejected line is listed as not
// sent. If the following lines may be meant for another place, the input fails until the user chooses a room.
func (q *Input) Enter(intent pending.Intent, views Views) bool {
	if q.enter(intent, views) {
		return true
	}
	q.setAside(intent)
	if runner := (&commands{Controller: q.owner}); runner.mayMeanElsewhere(intent.Line) {
		q.Withhold(q.st.Notice)
	}
	return false
}

// enter runs a line at once, or adds it to a destination. It returns false if the line is rejected, and should stay
// in the draft for a correction. A line that is listed as not sent counts as accepted.
func (q *Input) enter(intent pending.Intent, views Views) bool {
	q.views, q.previous = views, &pending.Written{}
	intent.Written = q.previous
	d := q.st.Pending.Destination()
	waits := intent.Waits() || q.mayOvertake(intent, nil)
	switch {
	case intent.Opens != "":
		d = q.depart(intent.Opens)
	case intent.IsRefused:
		q.refuseIntent(intent)
		return q.setAside(intent)
	case q.revisesWaitingText(intent), q.passes(d, intent):
		return true
	case d != nil && (command.NeedsDestination(intent.Typed) || waits):
		// The line is added to the existing destination below.
	case waits:
		d = q.depart("") // The line stays in the active room, and waits there.
	default:
		runner := &commands{Controller: q.owner, Views: views}
		if runner.runIntent(intent) {
			return true
		}
		line, _ := syntax.Parse(intent.Line)
		mayLackConnection := !runner.Has(line.Row().Needs, cmp.Or(line.Room, q.st.Active)) ||
			(line.ChecksConnection() && !q.CanQuery(""))
		maySucceedLater := mayLackConnection && line.Opens() == syntax.NoPlace
		return maySucceedLater && q.setAside(intent)
	}
	d.Lines = append(d.Lines, intent)
	if d.Phase() == pending.PhaseFailed {
		q.fail(d, d.Failure)
		q.Fail("choose a room first")
	} else {
		q.advance(d)
	}
	return true
}

// setAside takes a command out of the input that may succeed at a later Enter. Whatever the user types next would
// otherwise become a part of it. It returns true.
func (q *Input) setAside(intent pending.Intent) bool {
	here := &pending.Destination{Room: q.st.Active, Thread: q.st.Current().Thread.Root}
	q.st.Pending.KeepLine(here, q.st.Label(here.Room), intent)
	return true
}

// refuseIntent shows why a line cannot run. The next attempt looks its names up again, and so finds new accounts.
func (q *Input) refuseIntent(intent pending.Intent) bool {
	q.st.Lookups = nil
	return q.refuse("%s", intent.Does)
}

// advance runs the lines of a destination until one has to wait.
func (q *Input) advance(d *pending.Destination) {
	for !d.IsBusy && !q.st.Pending.HasEnded(d) {
		if len(d.Lines) == 0 {
			q.finish(d)
			return
		}
		runner, next := &commands{Controller: q.owner, Views: q.views, destination: d}, d.Lines[0]
		if next.Lookup.IsNeeded() || next.Revises != (pending.Revision{}) { // The message may have been posted since.
			next = q.resolver(runner.State()).Continue(next, pending.Option{Line: next.Line})
			d.Lines[0] = next
		}
		line, _ := syntax.Parse(next.Line)
		runner.selected = next.Sight.Selected
		switch {
		case next.CanPark && d.Phase() != pending.PhaseParked:
			d.Lines = d.Lines[1:]
			q.park(d.Room, d.Thread, next)
		case next.Lookup.IsNeeded():
			q.awaitLookup(d, runner.State(), next.Lookup)
		case next.Options != nil && d == q.st.Pending.Destination():
			return
		case next.Options != nil:
			q.dropLine(d, "you did not answer the question")
		case next.IsRefused:
			q.refuseIntent(next)
			q.dropLine(d, next.Does)
		case line.Row().Runs == syntax.InRoom && q.lacksThread(runner.State().Current()): // An earlier line has opened it.
			q.awaitLookup(d, runner.State(), pending.AwaitHistory.Of(""))
		case q.mayOvertake(next, d):
			return
		case d != q.st.Pending.Destination() && line.Row().Runs == syntax.OnScreen && line.Row().Opens != syntax.Thread:
			q.Fail("not run, because you have left %s: %s", q.st.Label(d.Room), next.Typed)
			q.dropLine(d, q.st.Notice)
		case !runner.runIntent(next):
			q.rejectLine(d, runner.mayMeanElsewhere(next.Line))
		case !d.IsBusy && !q.st.Pending.HasEnded(d):
			d.Arrive(d.Room, d.Thread)
			d.Lines = d.Lines[1:]
			if !hasPushCredentials(next.Typed) && isForOpeningPlace(next) {
				*q.st = q.st.RememberIn(d.Room, next.Typed)
			}
		}
	}
}

// mayOvertake reports whether a line of d could pass text that waits in an earlier destination, whose place may turn out
// to be the same room. If d is nil, all destinations are earlier.
func (q *Input) mayOvertake(line pending.Intent, d *pending.Destination) bool {
	earlier, room := q.st.Pending.Destinations(), q.st.Active
	if i := slices.Index(earlier, d); i >= 0 {
		earlier, room = earlier[:i], d.Room
	}
	parsed, _ := syntax.Parse(line.Line)
	editsOlder := parsed.Command == "edit" && (line.Sight.Selected != 0 || !parsed.MayMeanLastMessage())
	return line.HasText() && !editsOlder && d.Phase() != pending.PhaseParked && slices.ContainsFunc(earlier, func(other *pending.Destination) bool {
		mayBeSameRoom := other.IsElsewhere() || other.Room == room || namesRoom(line) || slices.ContainsFunc(other.Lines, namesRoom)
		isAhead := other != q.st.Pending.Destination() && other.Phase() != pending.PhaseParked
		return isAhead && mayBeSameRoom && slices.ContainsFunc(other.Lines, pending.Intent.HasText)
	})
}

// namesRoom reports whether a line can post in another room than its own.
func namesRoom(line pending.Intent) bool {
	parsed, _ := syntax.Parse(line.Line)
	return parsed.Row().Target == syntax.Recipients || parsed.Row().Target == syntax.MessageAndPlace
}

// advanceAll runs the lines that have waited for an earlier destination.
func (q *Input) advanceAll() {
	for _, d := range q.st.Pending.Destinations() {
		if len(d.Lines) > 0 {
			q.advance(d)
		}
	}
}

// mayMeanElsewhere reports whether the lines after one that command.Run has rejected may be meant for another place. That
// holds for any command, unless it opens nothing, and acts on a message or only lacks a connection.
func (c *commands) mayMeanElsewhere(typed string) bool {
	line, err := syntax.Parse(typed)
	isMalformed := line.Command != "" && c.Has(line.Row().Needs, cmp.Or(line.Room, c.State().Active))
	return err != nil || (isMalformed && !line.TakesMessage()) || line.Opens() != syntax.NoPlace
}

// rejectLine handles the first line of a destination after command.Run has rejected it.
func (q *Input) rejectLine(d *pending.Destination, mayMeanElsewhere bool) {
	switch reason := cmp.Or(q.st.Notice, "the command failed"); {
	case !mayMeanElsewhere:
		q.dropLine(d, reason)
	case d.IsElsewhere() || !q.offerCorrection(d):
		q.fail(d, reason)
	}
}

// offerCorrection moves a destination's first line back into the input. It returns false if the user has gone on.
func (q *Input) offerCorrection(d *pending.Destination) bool {
	hasGoneOn := d != q.st.Pending.Destination() || len(d.Lines) != 1 || !d.Draft.Empty()
	if hasGoneOn || q.opts.NoDraft {
		return false
	}
	d.Lines, d.Draft = nil, lineedit.NewInput(d.Lines[0].Typed)
	return true
}

// dropLine gives up the first line of a destination. If that was to open its place, or to remove a reader, the later
// lines fail too.
func (q *Input) dropLine(d *pending.Destination, reason string) {
	line, _ := syntax.Parse(d.Lines[0].Line)
	guardsText := line.RemovesReader() && comms.IsPrivate(d.Room) && slices.ContainsFunc(d.Lines, pending.Intent.HasText)
	if d.IsElsewhere() || opensThread(d.Lines[0]) || guardsText {
		q.fail(d, reason)
		return
	}
	q.st.Pending.KeepLine(d, q.st.Label(d.Room), d.Lines[0])
	d.Lines = d.Lines[1:]
}

func (q *Input) awaitLookup(d *pending.Destination, st state.State, query pending.Lookup) {
	d.IsBusy = true
	q.lookUp(st, query, func(err error) {
		if q.st.Pending.HasEnded(d) {
			return
		}
		d.IsBusy = false
		if err != nil {
			q.showError(err)
			q.dropLine(d, q.errorText(err))
		}
		q.advance(d)
	})
}

// lookUp fetches an Intent.Lookup into the state, and calls then.
func (q *Input) lookUp(st state.State, query pending.Lookup, then func(error)) {
	if query.IsWait() {
		q.await(wait{query, st.Active, then})
		return
	}
	s := q.session
	if s == nil {
		then(client.ErrClosed)
		return
	}
	st.Profiles = cmp.Or(st.Profiles, q.profiles)
	q.effects.RequestWithTimeout(PageTimeout, func(ctx context.Context) func() {
		apply, err := command.LookUp(ctx, s, st, query)
		return func() {
			if q.session != s {
				err = client.ErrClosed
			} else if err == nil {
				*q.st, q.owner.peopleSearches.usedAt = apply(*q.st), q.opts.Now()
			}
			then(err)
		}
	})
}

// lookAhead fetches what the description of an unfinished line lacks. It runs one lookup at a time, so that fast typing
// skips most of them.
func (q *Input) lookAhead(intent pending.Intent) {
	if !intent.Lookup.IsNeeded() || intent.Lookup.IsWait() || q.isLookingAhead {
		return
	}
	q.isLookingAhead = true
	done := func() { q.isLookingAhead = false }
	q.lookUp(*q.st, intent.Lookup, func(err error) {
		if err != nil {
			q.effects.After(RequestTimeout, done)
		} else {
			done()
		}
	})
}

// postpone is for a command that learns from the cluster where it leads. It returns the function that reports the room,
// with the record to show there unless that is 0.
func (c *commands) postpone() (report func(room string, seq uint64, err error)) {
	d := c.destination
	if d == nil { // The device has the destination.
		return c.deviceOutbox.postpone()
	}
	d.IsBusy = true
	return func(room string, seq uint64, err error) {
		switch {
		case c.st.Pending.HasEnded(d):
		case err != nil:
			c.showError(err)
			c.input.fail(d, c.errorText(err))
		default:
			d.Lines = d.Lines[1:]
			c.travel(d, room, seq, func(room string, seq uint64) { c.Show(room, seq) })
		}
	}
}
