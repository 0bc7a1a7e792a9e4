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

// problemChecks is the state of checkServerProblems for one login.
type problemChecks struct {
	next    time.Time
	shown   string // the last notice
	shownAt time.Time
}

// checkServerProblems shows an operator the server's problems when they change, and once a day while they last.
func (c *Controller) checkServerProblems() {
	s, now, checks := c.session, c.opts.Now(), &c.problems
	isReady := s != nil && s.Own() && c.st.Current().Joined
	if !isReady || now.Before(checks.next) {
		return
	}
	if checks.next.IsZero() {
		checks.next = now.Add(firstProblemCheck)
		c.effects.After(firstProblemCheck, func() {}) // causes a frame
		return
	}
	checks.next = now.Add(problemCheckEvery)
	c.effects.Request(func(ctx context.Context) func() {
		var report comms.StatusReport
		if is, _ := IsOperator(ctx, s); is { // After an error, the next check asks again.
			report, _ = s.Status(ctx)
		}
		notice := strings.Join(serverProblems(report, now), "; ")
		return func() {
			isNew := notice != checks.shown || now.Sub(checks.shownAt) >= problemReminder
			if notice != "" && isNew && c.session == s {
				checks.shown, checks.shownAt = notice, now
				c.Tell("The server needs attention: " + notice + ". Only operators see this notice.")
			}
		}
	})
}

// serverProblems describes the lasting problems in a status report, for operators.
func serverProblems(report comms.StatusReport, now time.Time) (problems []string) {
	for _, f := range report.Faults {
		if now.Sub(time.UnixMilli(f.Since)) >= problemMinAge {
			problems = append(problems, textio.OneLine(f.What))
		}
	}
	if slices.ContainsFunc(report.Members, func(m comms.MemberStatus) bool { return m.DiskFree < m.DiskSize/10 }) {
		problems = append(problems, "less than 10% of the disk is free")
	}
	slices.Sort(problems)
	return slices.Compact(problems)
}
