package chat

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/refusal"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// An action can outlast the user's visit to its room, and the client itself. This file ensures that each one is finished,
// resumed at the next start, or listed.

// step continues whatever an event may have released. Lines come first, because they may take messages back.
func (c *Controller) step() {
	c.input.wake()
	c.queue.Step()
	for _, room := range c.leaving {
		if c.session != nil && c.st.MayLeave(room) {
			c.leaveRoom(room)
		}
	}
}

// hasUnknownOutcome reports whether a request may have taken effect despite its error.
func hasUnknownOutcome(err error) bool {
	isUnanswered := errors.Is(err, context.DeadlineExceeded) || errors.Is(err, errUnanswered)
	isInterrupted := errors.Is(err, client.ErrClosed) || errors.Is(err, context.Canceled)
	return isUnanswered || isInterrupted || refusal.Code(err) == comms.CodeUnknownFate
}

// keepFailure records the failure of an action in its room, because the next key clears the notice. If the line has the
// user's text, or may succeed later, /retry gets it.
func (c *core) keepFailure(a *pending.Action, err error) {
	isUnanswered := hasUnknownOutcome(err)
	switch {
	case c.opts.Browser: // The page keeps its own lines.
	case isUnanswered, errors.Is(err, errStale), a.HasText(), a.Kind == pending.ActionDeletion:
		line := a.Input
		line.Unsure = isUnanswered && (a.Stage == pending.Transmitted || line.Unsure)
		c.st.Pending.Keep(line)
	case c.st.Room(a.Input.Room) != nil:
		*c.st = c.st.AddNotice(a.Input.Room, "not done: "+a.Input.Line+": "+ErrorText(err))
	}
}

// resumeChanges queues the changes of a room's messages that were unfinished when the client last ended.
func (c *Controller) resumeChanges(room string) {
	isResumable := func(one pending.NotSent) bool { return one.Room == room && one.Change != (comms.Fact{}) }
	s := c.session
	for _, one := range c.st.Pending.Take(isResumable) {
		a := c.st.NewAction(room, one.Change, one.Line)
		a.Input, a.Input.Change = one, comms.Fact{}
		apply := changeFor(*c.st, a)
		run := func(ctx context.Context) error {
			page, err := s.History(ctx, comms.History{Room: room, From: a.Seq, Limit: 1})
			if err != nil || len(page.Records) == 0 || page.Records[0].Time != one.Time { // A restore reuses numbers.
				return cmp.Or(err, errors.New(state.TargetIsGone))
			}
			if page.Records[0].Fields.Change() == comms.ChangeDeleted && a.Kind != pending.ActionDeletion {
				return nil
			}
			return apply(ctx, s, room, "", []comms.Fact{a.Fact})
		}
		c.queue.Add(a, Job{Run: run, Then: func(err error) {
			if err != nil && !errors.Is(err, ErrTakenBack) {
				c.keepFailure(a, err)
				c.showError(err)
			}
		}})
	}
}

// IsFinished reports whether Finish would return at once.
func (c *Controller) IsFinished() bool {
	isLookingUp := func(d *pending.Destination) bool { return d.IsBusy && !d.AwaitsMessage() && c.CanQuery("") }
	isBusy := func(r *state.Room) bool {
		awaitsAck := r.HasPending() && r.Joined && r.Slow.Every == 0 && c.st.IsReachable(r.Name)
		return !c.st.IsSettled(r.Name) || (awaitsAck && !c.opts.Browser) // A page resends its messages.
	}
	hasWork := slices.ContainsFunc(c.st.Rooms, isBusy) || slices.ContainsFunc(c.st.Pending.Destinations(), isLookingUp)
	return c.session == nil || !hasWork
}

// Finish takes over from the front end's event loop, and gives the user's last actions up to FinishTimeout.
func (c *Controller) Finish() {
	defer contain.Recover(func() {}) // Stop must still run.
	for timeout := time.After(FinishTimeout); !c.IsFinished(); c.step() {
		select {
		case e, ok := <-c.sessionEvents:
			if !ok {
				return
			}
			c.Apply(e)
		case result := <-c.effects.Results:
			result()
		case <-c.effects.Ctx.Done():
			return
		case <-timeout:
			return
		}
	}
}
