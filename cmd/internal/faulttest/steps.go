package faulttest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/checker"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// step runs one step of Plan.Course and waits until the cluster has converged. The report lists each room's longest
// pause during the step.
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
	if r.plan.Course == nil {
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
			if took > failThreshold(plannedLimits.Max)+noise {
				r.t.Errorf("%s: #%s paused for %s, at most %s is allowed and the machine adds up to %s by itself", e.Name, room, took.Round(time.Millisecond), plannedLimits.Max, noise.Round(time.Millisecond))
			}
		}
	}
	b.WriteString("\n")
}

// command runs a px command as an operator whose home directory is inside the cluster's directory.
func (c *Cluster) command(ctx context.Context, name string, flags []string, args ...string) error {
	cmd := exec.CommandContext(ctx, c.opts.Binary, slices.Concat([]string{name}, flags, args)...)
	home := filepath.Join(c.opts.Dir, "operator")
	cmd.Env = append(os.Environ(), "HOME="+home, "XDG_STATE_HOME="+home)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("px %s %s: %w: %s", name, strings.Join(args, " "), err, out)
	}
	return nil
}

// operatorFlags returns the flags for a command that needs the cluster secret.
func (c *Cluster) operatorFlags() []string {
	return []string{"--router", strings.Join(c.Routers(), ","), "--data", c.data}
}

// storeFlags returns the flags for a command that opens the storage.
func (c *Cluster) storeFlags() []string {
	if c.NATS() == nil {
		return []string{"--data", c.data}
	}
	return []string{"--data", c.data, "--log", natstest.URLs(c.NATS())}
}
