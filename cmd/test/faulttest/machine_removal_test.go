package faulttest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/testkit/testlevel"
)

// removalLimit is the longest that any room may wait while a healthy machine is removed.
const removalLimit = 500 * time.Millisecond

// TestSoakMachineLeavesUnnoticed removes one of five machines under load, in a new cluster for each of the five.
func TestSoakMachineLeavesUnnoticed(t *testing.T) {
	testlevel.Soak(t)
	for i := range machine.MaxReplicas {
		t.Run(hostName(i), func(t *testing.T) {
			plan := machinePlan(t, "PX_SOAK")
			plan.Cluster.Machines = machine.MaxReplicas
			plan.CustomSteps = func(ctx context.Context, r *run) {
				if err := r.cluster.AwaitMachines(ctx, "balance", isBalanced(machine.MaxReplicas)); err != nil {
					t.Error(err)
					return
				}
				r.stepWithin(ctx, "remove "+hostName(i), removalLimit, func() error {
					return removeWithoutFaults(ctx, r.cluster, hostName(i))
				})
			}
			Execute(t, plan)
		})
	}
}

// removeWithoutFaults removes a running machine. It returns the faults that the others report until they have settled.
func removeWithoutFaults(ctx context.Context, c *Cluster, host string) error {
	// A shard reuses a healthy result of its storage check for 15 s.
	const aftermath = 20 * time.Second
	leaver := c.Named(host)
	leaver.MayEnd()
	c.forgetMachine(host)
	others := slices.DeleteFunc(c.Live("up"), func(p *Process) bool { return p == leaver })
	errs := make([]error, len(others))
	watching, stopWatching := context.WithCancel(ctx)
	defer stopWatching()
	var watchers sync.WaitGroup
	for i, p := range others {
		watchers.Go(func() { errs[i] = awaitFault(watching, p) })
	}
	name, err := c.MachineName(host)
	if err == nil {
		_, err = c.OnMachine(ctx, others[0].Name, "machine", "remove", "--yes", name)
	}
	if err == nil {
		err = waitFor(ctx, machineTimeout, "exit of "+host, func() bool { return !leaver.Alive() })
	}
	sleep(ctx, aftermath)
	stopWatching()
	watchers.Wait()
	return errors.Join(append(errs, err)...)
}

// awaitFault returns the first faults that a machine reports, or nil when ctx ends.
func awaitFault(ctx context.Context, p *Process) error {
	for ; ctx.Err() == nil; sleep(ctx, 250*time.Millisecond) {
		if report, err := p.status(ctx); err == nil && len(report.Faults) > 0 {
			return fmt.Errorf("at %s, %s reported %v", time.Now().Format(time.TimeOnly), p.Name, report.Faults)
		}
	}
	return nil
}
