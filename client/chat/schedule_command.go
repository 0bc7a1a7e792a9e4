package chat

import (
	"cmp"
	"context"
	"errors"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
)

// Scheduling and cancelling must survive a bad connection, as sending and deleting do. This file runs /schedule as an
// action of the Controller's Queue, which shows it while it waits, and resumes or lists it if it does not end.

// Schedule runs /schedule. The retry of a line that may have run has the first attempt's ID and time.
func (c *commands) Schedule(args string) bool {
	sc := c.scheduler(c.State())
	sc.ID, sc.IsNew = c.ids.Next(), true
	if earlier := c.input.recalled; earlier.Unsure && earlier.Line == "/schedule "+args && earlier.ID != "" {
		sc.ID, sc.IsNew = earlier.ID, false
		sc.Entered = time.UnixMilli(cmp.Or(earlier.Entered, sc.now().UnixMilli())) // Release 0.11.0 saved no time.
		c.input.recalled = pending.NotSent{}
	}
	line, err := sc.Parse(args)
	if err != nil {
		return c.refuse("%v", err)
	}
	c.runSchedule(sc, args, line, func(error) {})
	return true
}

// Schedule runs a /schedule line from a device's outbox. The line stays in the outbox until the request has succeeded.
func (s *outgoingRunner) Schedule(args string) bool {
	sc, o := s.scheduler(s.State()), s.line
	sc.ID, sc.IsNew = o.ID, o.IsNew
	sc.Entered = sc.now().Add(-o.Age)
	sc.Address = func(p client.Pending) client.Pending {
		switch {
		case o.ReplyTo.Seq == 0:
			return p
		case !o.InThread:
			return sc.State.InReplyTo(p, o.ReplyTo)
		case o.AlsoInRoom:
			return state.AsReply(p, o.ReplyTo)
		}
		return sc.State.AsThreadReply(p, o.ReplyTo)
	}
	line, err := sc.Parse(args)
	if err != nil {
		return s.refuse("%v", err)
	}
	report := s.deviceOutbox.postpone()
	s.runSchedule(sc, args, line, func(err error) { report(o.Room, 0, err) })
	return true
}

// resumeScheduling runs a room's /schedule lines that were unfinished when the client last ended.
func (c *Controller) resumeScheduling(room string) {
	runner := &commands{Controller: c}
	for _, one := range c.st.Pending.Take(func(one pending.NotSent) bool { return one.Room == room && one.Resumes }) {
		sc := runner.scheduler(stateAt(*c.st, room, one.Thread))
		sc.ID, sc.Entered = one.ID, time.UnixMilli(one.Entered)
		typed, _ := syntax.Parse(one.Line)
		if line, err := sc.Parse(typed.Args); err == nil {
			runner.runSchedule(sc, typed.Args, line, func(error) {})
		} else { // The user has changed the time zone meanwhile.
			one.Resumes = false
			c.st.Pending.Keep(one)
		}
	}
}

func (c *commands) scheduler(st state.State) Scheduler {
	st.Now = c.opts.Now()
	s := c.session
	sc := Scheduler{State: st, Zone: c.Location(), ZoneName: c.ZoneName(), Clock: c.ClockLayout(), Effects: c.effects}
	sc.Join = func(notes string) {
		if c.session == s {
			*c.st = c.st.WithMembers(notes, []string{c.st.User})
			c.joinUnopened(notes)
		}
	}
	return sc
}

// runSchedule starts the request of a line, and calls done with its outcome.
func (c *commands) runSchedule(sc Scheduler, args string, line command.ScheduleLine, done func(error)) {
	s, request := c.session, sc.Request(line)
	if line.Action == command.ScheduleList && c.st.HasLists() {
		c.OpenList(state.ListScheduled, "")
		done(nil)
		return
	}
	if line.Action == command.ScheduleList {
		c.queryThen(command.QueryOptions{}, request, done)
		return
	}
	action := sc.Action(args, line)
	if line.Action == command.ScheduleNew {
		c.written.Set(pending.Written{Action: action})
	}
	var notice command.Lines
	run := func(ctx context.Context) (err error) {
		notice, err = request(ctx, s)
		return err
	}
	c.queue.Add(action, Job{Run: run, Then: func(err error) {
		switch {
		case errors.Is(err, ErrTakenBack):
			err = nil
		case err != nil:
			c.keepFailure(action, err)
			c.showError(err)
		default:
			c.Say("%s", notice(*c.st)[0])
		}
		done(err)
	}})
	c.persist.savedAt = time.Time{} // Save immediately, so that the line is listed after a crash.
}
