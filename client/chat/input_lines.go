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
	"positivity-exchange/client/state"
)

// This file runs the lines of a front end without an outbox of its own. A line that leads elsewhere, or needs a lookup
// or an answer, waits in a state.Destination, and later lines wait behind it.

// resolver returns the resolver for lines that are typed in the active room of st.
func (c *Controller) resolver(st state.State) command.Resolver {
	return command.Resolver{
		State: st, Zone: c.Location(), Clock: c.ClockLayout(), IsOffline: !c.CanQuery(""), IsLoadingRooms: c.isLoadingRooms(),
	}
}

// resolve returns what a line does if the user enters it now. sight has what only the draft can tell.
func (c *Controller) resolve(line string, sight state.Sight) state.Intent {
	st := *c.st
	if st.Destination.IsElsewhere() {
		st.Active = "" // The messages on the screen are not those of the destination.
		return c.resolver(st).Resolve(line, state.Sight{IsBlank: true, IsPasted: sight.IsPasted})
	}
	sight.Selected, sight.IsSending = st.Chosen, st.Destination != nil
	if c.view.Room == st.Active {
		sight.OnScreen = c.view.Messages
	}
	return c.resolver(st).Resolve(line, sight)
}

// Intent returns what Submit would do, for the front end to describe.
func (c *Controller) Intent() state.Intent {
	line := c.st.Draft().String()
	if line == "" {
		return state.Intent{}
	}
	sight := state.Sight{IsPasted: c.st.Draft().IsPasted()}
	if c.st.Destination == nil {
		sight.Newest = c.st.Current().CommandAt
	}
	return c.resolve(line, sight)
}

// Run posts a line or runs its slash command, and reports whether it was accepted. If not, State.Notice has the reason.
func (c *Controller) Run(line string, views Views) bool {
	return c.enter(c.resolve(line, state.Sight{}), views)
}

// Submit runs the draft. If that is accepted, it clears the draft and the selection, and adds the line to the input
// history. Rejected input stays in the draft.
func (c *Controller) Submit(views Views) bool {
	intent, draft := c.Intent(), c.st.Draft()
	*c.st = c.st.Edit(func(in lineedit.Input) lineedit.Input { return in.Set("") }) // The line may change the input.
	if !c.enter(intent, views) {
		*c.st = c.st.Edit(func(lineedit.Input) lineedit.Input { return draft })
		return false
	}
	if c.selection.expanded {
		c.selection.collapse()
	}
	if parsed, _ := syntax.Parse(intent.Line); parsed.Command != "goto" { // /goto has just selected its message.
		c.st.Chosen = 0
	}
	if !hasPushCredentials(intent.Typed) && !isForOpeningPlace(intent) {
		*c.st = c.st.Remember(intent.Typed)
	}
	c.persist.savedAt = time.Time{} // save immediately, so that a crash cannot restore a line that has already run
	return true
}

// isForOpeningPlace reports whether a line was written for a place that was not open yet. It enters the input history
// only when it runs, because each room has its own.
func isForOpeningPlace(line state.Intent) bool {
	return line.Sight.IsBlank && line.Opens == "" && command.NeedsDestination(line.Typed)
}

func (c *Controller) enter(intent state.Intent, views Views) bool {
	c.views = views
	d := c.st.Destination
	waits := intent.Waits() || c.mayOvertake(intent, nil)
	switch {
	case intent.Opens != "":
		d = c.depart(intent.Opens)
	case intent.IsRefused:
		c.refuseIntent(intent)
		return c.setAside(intent)
	case d != nil && (command.NeedsDestination(intent.Typed) || waits):
	case waits:
		d = c.depart("")
	default:
		runner := &commands{Controller: c, Views: views}
		if command.Run(runner, intent.Line) {
			return true
		}
		line, _ := syntax.Parse(intent.Line)
		lacksConnection := line.Command != "" && !runner.mayMeanElsewhere(intent.Line)
		return lacksConnection && c.setAside(intent)
	}
	d.Lines = append(d.Lines, intent)
	if d.Phase() == state.PhaseFailed {
		c.fail(d, d.Failure)
		c.Fail("choose a room first")
	} else {
		c.advance(d)
	}
	return true
}

// setAside takes a command out of the input that may succeed at a later Enter. Whatever the user types next would
// otherwise become a part of it. It returns true.
func (c *Controller) setAside(intent state.Intent) bool {
	*c.st = c.st.WithNotSent(c.st.Label(c.st.Active), intent.Typed)
	return true
}

// refuseIntent shows why a line cannot run. The next attempt looks its names up again, and so finds new accounts.
func (c *Controller) refuseIntent(intent state.Intent) bool {
	c.st.Lookups = nil
	return c.refuse("%s", intent.Does)
}

// advance runs the lines of a destination until one has to wait.
func (c *Controller) advance(d *state.Destination) {
	for !d.IsBusy && !c.hasEnded(d) {
		if len(d.Lines) == 0 {
			c.finish(d)
			return
		}
		runner, next := &commands{Controller: c, Views: c.views, destination: d}, d.Lines[0]
		if next.Lookup.IsNeeded() {
			next = c.resolver(runner.State()).Continue(next, state.Option{Line: next.Line})
			d.Lines[0] = next
		}
		line, _ := syntax.Parse(next.Line)
		switch {
		case next.Lookup.IsNeeded():
			c.awaitLookup(d, runner.State(), next.Lookup)
		case next.Options != nil && d == c.st.Destination:
			return
		case next.Options != nil:
			c.dropLine(d, "you did not answer the question")
		case next.IsRefused:
			c.refuseIntent(next)
			c.dropLine(d, next.Does)
		case c.mayOvertake(next, d):
			return
		case d != c.st.Destination && line.Row().Runs == syntax.OnScreen:
			c.Fail("not run, because you have left %s: %s", c.st.Label(d.Room), next.Typed)
			c.dropLine(d, c.st.Notice)
		case !command.Run(runner, next.Line):
			c.rejectLine(d, runner.mayMeanElsewhere(next.Line))
		case line.Opens() == syntax.Thread:
			d.Arrive(d.Room, c.st.Current().Thread.Root)
			d.Lines = d.Lines[1:]
		case !d.IsBusy && !c.hasEnded(d):
			d.Arrive(d.Room, d.Thread)
			d.Lines = d.Lines[1:]
			if !hasPushCredentials(next.Typed) && isForOpeningPlace(next) {
				*c.st = c.st.RememberIn(d.Room, next.Typed)
			}
		}
	}
}

// mayOvertake reports whether a line of d could pass text that waits in an earlier destination, whose place may turn out
// to be the same room. If d is nil, all destinations are earlier.
func (c *Controller) mayOvertake(line state.Intent, d *state.Destination) bool {
	earlier := c.st.Destinations
	if i := slices.Index(earlier, d); i >= 0 {
		earlier = earlier[:i]
	}
	return line.HasText() && slices.ContainsFunc(earlier, func(other *state.Destination) bool {
		return other != c.st.Destination && slices.ContainsFunc(other.Lines, state.Intent.HasText)
	})
}

// advanceAll runs the lines that have waited for an earlier destination.
func (c *Controller) advanceAll() {
	for _, d := range c.st.Destinations {
		if len(d.Lines) > 0 {
			c.advance(d)
		}
	}
}

// mayMeanElsewhere reports whether the lines after one that command.Run has rejected may be meant for another place. That
// holds for any command, unless it opens nothing and only lacks a connection.
func (c *commands) mayMeanElsewhere(typed string) bool {
	line, err := syntax.Parse(typed)
	isMalformed := line.Command != "" && c.Has(line.Row().Needs, cmp.Or(line.Room, c.State().Active))
	return err != nil || isMalformed || line.Opens() != syntax.NoPlace
}

// rejectLine handles the first line of a destination after command.Run has rejected it.
func (c *Controller) rejectLine(d *state.Destination, mayMeanElsewhere bool) {
	switch reason := cmp.Or(c.st.Notice, "the command failed"); {
	case !mayMeanElsewhere:
		c.dropLine(d, reason)
	case d.IsElsewhere() || !c.offerCorrection(d):
		c.fail(d, reason)
	}
}

// offerCorrection moves a destination's first line back into the input. It returns false if the user has gone on.
func (c *Controller) offerCorrection(d *state.Destination) bool {
	if d != c.st.Destination || len(d.Lines) != 1 || !d.Draft.Empty() {
		return false
	}
	d.Lines, d.Draft = nil, lineedit.NewInput(d.Lines[0].Typed)
	return true
}

// dropLine gives up the first line of a destination. If that was to open its place, the later lines fail too.
func (c *Controller) dropLine(d *state.Destination, reason string) {
	if d.IsElsewhere() {
		c.fail(d, reason)
		return
	}
	*c.st = c.st.WithNotSent(c.st.Label(d.Room), d.Lines[0].Typed)
	d.Lines = d.Lines[1:]
}

func (c *Controller) awaitLookup(d *state.Destination, st state.State, query state.Lookup) {
	d.IsBusy = true
	c.lookUp(st, query, func(err error) {
		if c.hasEnded(d) {
			return
		}
		d.IsBusy = false
		if err != nil {
			c.showError(err)
			c.dropLine(d, c.errorText(err))
		}
		c.advance(d)
	})
}

// lookUp fetches an Intent.Lookup into the state, and calls then.
func (c *Controller) lookUp(st state.State, query state.Lookup, then func(error)) {
	s := c.session
	if s == nil {
		then(client.ErrClosed)
		return
	}
	c.effects.RequestWithTimeout(PageTimeout, func(ctx context.Context) func() {
		apply, err := command.LookUp(ctx, s, st, query)
		return func() {
			if c.session != s {
				err = client.ErrClosed
			} else if err == nil {
				*c.st, c.peopleSearches.usedAt = apply(*c.st), c.opts.Now()
			}
			then(err)
		}
	})
}

// lookAhead fetches what the description of an unfinished line lacks. It runs one lookup at a time, so that fast typing
// skips most of them.
func (c *Controller) lookAhead(intent state.Intent) {
	if !intent.Lookup.IsNeeded() || c.isLookingAhead {
		return
	}
	c.isLookingAhead = true
	done := func() { c.isLookingAhead = false }
	c.lookUp(*c.st, intent.Lookup, func(err error) {
		if err != nil {
			c.effects.After(RequestTimeout, done)
		} else {
			done()
		}
	})
}

// Pick moves the selection among the options of the open question, and reports whether there is one.
func (c *Controller) Pick(by int) bool {
	d := c.st.Destination
	question, isOpen := d.Question()
	if isOpen {
		n := len(question.Options) + 1 // One position selects nothing.
		d.Picked = (d.Picked + by + n) % n
	}
	return isOpen
}

// Answer confirms the selected option of the open question, and reports whether there is one.
func (c *Controller) Answer() bool {
	d := c.st.Destination
	question, isOpen := d.Question()
	if !isOpen || d.Picked == 0 {
		return false
	}
	chosen := question.Options[d.Picked-1]
	d.Picked = 0
	if chosen.Line == "" {
		return c.Cancel()
	}
	st := (&commands{Controller: c, destination: d}).State()
	next := c.resolver(st).Continue(question, chosen)
	if next.Opens != "" && !d.IsElsewhere() { // The waiting lines were written for this room.
		d.Lines = d.Lines[1:]
		return c.enter(next, c.views)
	}
	if next.Opens == "" {
		d.Arrive(d.Room, d.Thread)
	} else {
		d.Open(next.Opens)
	}
	d.Lines[0] = next
	c.advance(d)
	return true
}

// Cancel closes the open question, or returns the input from a failed destination to the active room. It reports whether
// it did either. A place that is opening is not cancelled, or the result of a stray Esc would depend on the network.
func (c *Controller) Cancel() bool {
	d := c.st.Destination
	_, isOpen := d.Question()
	switch {
	case d == nil, !isOpen && d.Phase() != state.PhaseFailed:
		return false
	case isOpen && c.offerCorrection(d):
		c.advance(d)
	case isOpen:
		d.Picked = 0
		c.dropLine(d, "you cancelled the question")
		c.advance(d)
	default:
		c.Return()
	}
	return true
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
		case c.hasEnded(d):
		case err != nil:
			c.showError(err)
			c.fail(d, c.errorText(err))
		default:
			d.Lines = d.Lines[1:]
			c.travel(d, room, seq, func(room string, seq uint64) { c.Show(room, seq) })
		}
	}
}
