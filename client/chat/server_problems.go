package chat

import (
	"context"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
)

const (
	problemMinAge     = 5 * time.Minute // hides the faults that a restart or a failover causes briefly
	firstProblemCheck = 5 * time.Second // after a login, which has more urgent requests
	problemCheckEvery = 15 * time.Minute
	problemReminder   = 24 * time.Hour
)

// problemChecks shows an operator the server's problems when they change, and once a day while they last. Each login
// starts with the zero value.
type problemChecks struct {
	next    time.Time
	shown   string // the last notice
	shownAt time.Time
}

// checkServerProblems asks for the server's problems if that is due.
func (c *Controller) checkServerProblems() {
	s, p, now := c.session, &c.problems, c.opts.Now()
	if s == nil || !c.st.Current().Joined || now.Before(p.next) || !s.Own() || s.Server().External {
		return
	}
	if p.next.IsZero() {
		p.next = now.Add(firstProblemCheck)
		c.effects.After(firstProblemCheck, func() {}) // wakes the event loop
		return
	}
	p.next = now.Add(problemCheckEvery)
	c.effects.Request(func(ctx context.Context) func() {
		var report comms.StatusReport
		if is, _ := IsOperator(ctx, s); is { // After an error, the next check asks again.
			report, _ = s.Status(ctx)
		}
		notice := strings.Join(serverProblems(report, now), "; ")
		return func() {
			isNew := notice != p.shown || now.Sub(p.shownAt) >= problemReminder
			if notice != "" && isNew && c.session == s {
				p.shown, p.shownAt = notice, now
				c.Tell("The server needs attention: " + notice + ". Only operators see this notice.")
			}
		}
	})
}

// serverProblems describes the lasting problems in a status report, for operators.
func serverProblems(report comms.StatusReport, now time.Time) (problems []string) {
	if slices.ContainsFunc(report.Members, comms.MemberStatus.IsDiskLow) {
		problems = append(problems, "less than 10% of the disk is free")
	}
	if report.IsFileSpaceLow() {
		problems = append(problems, "uploaded files use over 90% of their quota")
	}
	for _, f := range report.Faults {
		text := textio.OneLine(f.What)
		if now.Sub(time.UnixMilli(f.Since)) >= problemMinAge && !slices.Contains(problems, text) {
			problems = append(problems, text)
		}
	}
	return problems
}
