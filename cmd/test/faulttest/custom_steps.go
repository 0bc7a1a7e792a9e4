package faulttest

import (
	"context"
	"fmt"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/load/checker"
)

// step runs one step of Plan.CustomSteps and waits until the cluster has converged. The report lists each room's
// longest pause during the step.
func (r *run) step(ctx context.Context, name string, do func() error) {
	r.t.Helper()
	r.history.Add(checker.Event{Kind: checker.Fault, Who: name})
	err := do()
	if err == nil {
		_, err = converge(ctx, r.cluster, r.load, time.Now())
	}
	r.history.Add(checker.Event{Kind: checker.Heal, Who: name})
	if err != nil {
		r.t.Errorf("%s: %v", name, err)
	}
}

// reportSteps prints and checks the highest message latency in each room during each step.
func (r *run) reportSteps(b *strings.Builder, c *checker.Report, noise time.Duration) {
	if r.plan.CustomSteps == nil {
		return
	}
	fmt.Fprintf(b, "  the longest pause of each room in ms:\n    %-20s", "")
	for _, room := range r.load.Rooms() {
		fmt.Fprintf(b, " %7s", room)
	}
	for _, e := range c.Events {
		if e.Name == "" {
			continue
		}
		fmt.Fprintf(b, "\n    %-20s", e.Name)
		for _, room := range r.load.Rooms() {
			took := c.Longest(room, e)
			fmt.Fprintf(b, " %7d", took.Milliseconds())
			if took > failThreshold(plannedLimits.Max+noise) {
				r.t.Errorf("%s: #%s paused for %s, at most %s is allowed and the machine adds up to %s by itself", e.Name, room, took.Round(time.Millisecond), plannedLimits.Max, noise.Round(time.Millisecond))
			}
		}
	}
	b.WriteString("\n")
}
