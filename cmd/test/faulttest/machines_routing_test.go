package faulttest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestSoakMachinesKeepAPinnedPartition pins the hot room to the shard of the third machine.
func TestSoakMachinesKeepAPinnedPartition(t *testing.T) {
	testlevel.Soak(t)
	plan := machinePlan(t, "PX_SOAK")
	plan.CustomSteps = func(ctx context.Context, r *run) {
		c := r.cluster
		name, err := c.MachineName("host3")
		if err != nil {
			t.Fatal(err)
		}
		pinned := name + "-s1"
		step := func(what string, limit Limits, onPinned bool, do func() error) {
			r.stepWithin(ctx, what, limit.Max, func() error {
				if err := do(); err != nil {
					return err
				}
				return waitFor(ctx, machineTimeout, fmt.Sprintf("owner %s being %t", pinned, onPinned), func() bool {
					out, err := c.OnAnyMachine(ctx, "where", "hot")
					return err == nil && strings.Contains(out, "served by "+pinned) == onPinned && strings.Contains(out, "pinned to "+pinned)
				})
			})
		}
		start := func(host string) error {
			_, err := c.StartMachine(host)
			return errors.Join(err, c.AwaitHealthyStreams(ctx))
		}
		step("pin", machinePlannedLimits, true, func() error {
			_, err := c.OnAnyMachine(ctx, "room", "hot", "move", pinned)
			return err
		})
		step("join", machinePlannedLimits, true, func() error { return c.JoinMachines(ctx, []string{"host4"}, "--no-store") })
		for _, host := range []string{"host1", "host2", "host3"} {
			step("restart "+host, machinePlannedLimits, true, func() error {
				return errors.Join(c.Named(host).Terminate(machineTimeout), start(host))
			})
		}
		step("kill", machineLossLimits, false, func() error {
			c.Named("host3").Kill()
			return nil
		})
		step("return", machineLossLimits, true, func() error { return start("host3") })
	}
	Execute(t, plan)
}

// TestSoakMachinesOutliveTheOnlyGivenRouter gives a session and the px command the address of the first machine only, and
// kills that machine permanently.
func TestSoakMachinesOutliveTheOnlyGivenRouter(t *testing.T) {
	testlevel.Soak(t)
	plan := machinePlan(t, "PX_SOAK")
	plan.CustomSteps = func(ctx context.Context, r *run) {
		c := r.cluster
		first := c.Named("host1")
		s, err := client.Connect(ctx, client.Options{Routers: []string{first.Client}, User: "loyal"})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		discardEvents(s)
		useNewRoom := func(room string) error { // Creating and locating a room require a router.
			ctx, cancel := context.WithTimeout(ctx, machineTimeout)
			defer cancel()
			if err := errors.Join(s.Create(ctx, room, ""), s.Join(ctx, room, nil)); err != nil {
				return err
			}
			_, err := s.Send(ctx, room, "from the session")
			_, commandErr := c.OnMachine(ctx, "host2", "send", "--router", first.Client, "--room", room, "from the command")
			return errors.Join(err, commandErr)
		}
		r.stepWithin(ctx, "before", machinePlannedLimits.Max, func() error { return useNewRoom("before") })
		r.stepWithin(ctx, "kill", machineLossLimits.Max, func() error {
			first.Kill()
			c.forgetMachine("host1")
			return nil
		})
		r.stepWithin(ctx, "after", machineLossLimits.Max, func() error { return useNewRoom("after") })
	}
	Execute(t, plan)
}
