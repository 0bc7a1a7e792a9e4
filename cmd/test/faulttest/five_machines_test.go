package faulttest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/testkit/testlevel"
)

// fiveMachinePlan has one message a second in each room, because all machines share the cores of one host.
func fiveMachinePlan(t *testing.T, replicas int) Plan {
	t.Helper()
	plan := machinePlan(t, "PX_SOAK")
	plan.Cluster.Machines, plan.Cluster.Replicas, plan.Load.Every = 5, replicas, time.Second
	return plan
}

func awaitTolerance(ctx context.Context, c *Cluster, want int) error {
	return c.AwaitMachines(ctx, fmt.Sprint("tolerance of ", want), func(o machine.Overview) bool { return o.Streams > 0 && o.Tolerance == want })
}

func startHosts(ctx context.Context, c *Cluster, hosts ...string) error {
	err := onEach(hosts, func(host string) error {
		_, err := c.StartMachine(host)
		return err
	})
	return errors.Join(err, c.AwaitHealthyStreams(ctx))
}

// killHosts kills machines, and waits until all rooms work, and the faults name exactly these machines.
func (r *run) killHosts(ctx context.Context, hosts ...string) error {
	var want, got []string
	for _, host := range hosts {
		name, err := r.cluster.MachineName(host)
		if err != nil {
			return err
		}
		want = append(want, name)
		r.cluster.Named(host).Kill()
	}
	slices.Sort(want)
	killed := time.Now()
	err := waitFor(ctx, machineTimeout, "messages in all rooms", func() bool { return len(r.load.notWritable(killed)) == 0 })
	return errors.Join(err, waitFor(ctx, machineTimeout, fmt.Sprint("faults for ", want), func() bool {
		sleep(ctx, 500*time.Millisecond)
		report, err := r.cluster.Live("up")[0].status(ctx)
		got = nil
		for _, fault := range report.Faults {
			if rest, ok := strings.CutPrefix(fault.What, "NATS server "); ok {
				got = append(got, strings.Fields(rest)[0])
			}
		}
		slices.Sort(got)
		return err == nil && slices.Equal(got, want)
	}))
}

func TestSoakFiveReplicasSurviveEachPair(t *testing.T) {
	testlevel.Soak(t)
	plan := fiveMachinePlan(t, 5)
	plan.CustomSteps = func(ctx context.Context, r *run) {
		for second := range 5 {
			for first := range second {
				pair := []string{hostName(first), hostName(second)}
				r.stepWithin(ctx, fmt.Sprint("kill ", pair), machineLossLimits.Max, func() error {
					return errors.Join(r.killHosts(ctx, pair...), awaitTolerance(ctx, r.cluster, 0))
				})
				r.stepWithin(ctx, fmt.Sprint("start ", pair), machineLossLimits.Max, func() error {
					return errors.Join(startHosts(ctx, r.cluster, pair...), awaitTolerance(ctx, r.cluster, 2))
				})
			}
		}
	}
	Execute(t, plan)
}

// TestSoakFiveReplicasWithRandomFaults runs for 20 minutes. PX_FAULT_SEED selects another schedule.
func TestSoakFiveReplicasWithRandomFaults(t *testing.T) {
	testlevel.Soak(t)
	const length = 20 * time.Minute
	plan := fiveMachinePlan(t, 5)
	plan.Build, plan.Cluster.DiskSize = pxWithClock, longDiskSize
	if seed, err := strconv.ParseUint(os.Getenv("PX_FAULT_SEED"), 10, 64); err == nil {
		plan.Seed = seed
	}
	plan.CustomSteps = func(ctx context.Context, r *run) {
		// Recoveries make a schedule much longer than planned, so short ones are repeated. Each ends with overlapping faults.
		for seed, start := plan.Seed, time.Now(); time.Since(start) < length; seed++ {
			for _, phase := range append(RandomSchedule(seed, MachineNemeses(), 2*time.Minute), SequentialSchedule(seed, "machine-disk-hang")...) {
				if time.Since(start) < length {
					r.phase(ctx, phase)
				}
			}
		}
	}
	Execute(t, plan)
}

// TestSoakReplicasChangeWhileMachinesFail kills the machine that carries out each change, in the middle of it.
func TestSoakReplicasChangeWhileMachinesFail(t *testing.T) {
	testlevel.Soak(t)
	plan := fiveMachinePlan(t, 0)
	plan.CustomSteps = func(ctx context.Context, r *run) {
		c := r.cluster
		r.stepWithin(ctx, "balance", 0, func() error { return c.AwaitMachines(ctx, "balance", isBalanced(5)) })
		for _, replicas := range []int{5, 3} {
			r.stepWithin(ctx, fmt.Sprint("change to ", replicas), machineLossLimits.Max, func() error {
				changed := make(chan error, 1)
				go func() { changed <- c.SetReplicas(ctx, replicas) }()
				var host string
				err := waitFor(ctx, machineTimeout, "change of a stream", func() bool {
					for _, p := range c.Live("up") {
						if strings.Contains(p.Logged(), fmt.Sprint("stream=px-records-3 replicas=", replicas)) {
							host = p.Name
						}
					}
					return host != ""
				})
				if err != nil {
					return errors.Join(err, <-changed)
				}
				c.Named(host).Kill()
				sleep(ctx, machineLossLimits.Max)
				return errors.Join(startHosts(ctx, c, host), <-changed, awaitTolerance(ctx, c, replicas/2))
			})
		}
	}
	Execute(t, plan)
}

func TestSoakFiveReplicasContinueAfterTwoLosses(t *testing.T) {
	testlevel.Soak(t)
	plan := fiveMachinePlan(t, 5)
	plan.Cluster.DiskSize, plan.Phases = longDiskSize, SequentialSchedule(plan.Seed, "machine-damage")
	plan.CustomSteps = func(ctx context.Context, r *run) {
		c := r.cluster
		c.hasStalledDisk.Store(true)
		r.stepWithin(ctx, "hang two disks", stalledDiskLimit, func() error {
			healOne, healOther := c.stallDisk(ctx, "host4", time.Hour), c.stallDisk(ctx, "host5", time.Hour)
			err := c.AwaitMachines(ctx, "isolation of both", func(o machine.Overview) bool {
				return len(slices.DeleteFunc(o.Machines, machine.Status.IsStoreHeld)) == 3
			})
			isolated := time.Now()
			late := waitFor(ctx, machineTimeout, "messages in all rooms", func() bool { return len(r.load.notWritable(isolated)) == 0 })
			return errors.Join(err, late, healOne(), healOther(), c.AwaitHealthyStreams(ctx))
		})
		r.stepWithin(ctx, "replace two", machineLossLimits.Max, func() error {
			err := errors.Join(r.killHosts(ctx, "host4", "host5"), wantFailure(removeMachine(ctx, c, "host4"), "at least 5 machines"))
			for lost, replacement := range map[string]string{"host4": "host6", "host5": "host7"} {
				c.forgetMachine(lost)
				name, nameErr := c.MachineName(lost)
				err = errors.Join(err, nameErr, c.JoinMachines(ctx, []string{replacement}, "--replaces", name))
			}
			return errors.Join(err, awaitTolerance(ctx, c, 2))
		})
		r.stepWithin(ctx, "shrink without two", machineLossLimits.Max, func() error {
			c.forgetMachine("host6")
			c.forgetMachine("host7")
			return errors.Join(r.killHosts(ctx, "host6", "host7"), c.SetReplicas(ctx, 3),
				c.AwaitMachines(ctx, "only live replicas", func(o machine.Overview) bool { return o.HealthyStreams == max(o.Streams, 1) }),
				removeMachine(ctx, c, "host6"), removeMachine(ctx, c, "host7"), awaitTolerance(ctx, c, 1))
		})
	}
	Execute(t, plan)
}

// TestSoakThreeReplicasAdviseRecoveryAfterTwoLosses tries the commands that cannot help. Once each of five machines has
// six of the ten streams, any two share some.
func TestSoakThreeReplicasAdviseRecoveryAfterTwoLosses(t *testing.T) {
	testlevel.Soak(t)
	const advice = "--survivor"
	plan := fiveMachinePlan(t, 0)
	plan.CustomSteps = func(ctx context.Context, r *run) {
		c := r.cluster
		r.stepWithin(ctx, "balance", 0, func() error { return c.AwaitMachines(ctx, "balance", isBalanced(5)) })
		r.stepWithin(ctx, "lose two", 0, func() error {
			lost, nameErr := c.MachineName("host4")
			token, tokenErr := c.OnAnyMachine(ctx, "machine", "token")
			c.Named("host4").Kill()
			c.Named("host5").Kill()
			_, removeErr := c.OnAnyMachine(ctx, "machine", "remove", "--dry-run", lost)
			_, exportErr := c.OnAnyMachine(ctx, "export", filepath.Join(t.TempDir(), "rooms.jsonl"))
			_, replaceErr := c.StartMachine("host6", "--join", strings.TrimSpace(token), "--replaces", lost)
			return errors.Join(nameErr, tokenErr,
				wantFailure(removeErr, advice), wantFailure(exportErr, advice), wantFailure(replaceErr, advice),
				startHosts(ctx, c, "host4", "host5"))
		})
	}
	Execute(t, plan)
}

// TestSoakFiveMachinesSettleAfterStarvation runs 30 busy loops for two minutes. Each has its own session, because
// Linux may share the CPUs equally between sessions, and the machines would otherwise hardly notice the loops.
func TestSoakFiveMachinesSettleAfterStarvation(t *testing.T) {
	testlevel.Soak(t)
	const loops, starvation, limit, calm = 30, 2 * time.Minute, time.Minute, 30 * time.Second
	plan := fiveMachinePlan(t, 5)
	plan.Load.Every, plan.MinMoves = 5*time.Second, -1
	plan.CustomSteps = func(ctx context.Context, r *run) {
		c := r.cluster
		takeovers := func() int { return c.countLogged("taking over partitions") }
		c.hasStalledDisk.Store(true) // A starved machine cannot tell that its disk is healthy.
		r.stepWithin(ctx, "starve", 0, func() error {
			before := takeovers()
			busy, stop := context.WithTimeout(ctx, starvation)
			defer stop()
			err := onEach(make([]string, loops), func(string) error {
				// The loop also ends if the test is killed.
				loop := exec.CommandContext(busy, "sh", "-c", "while kill -0 $PPID; do :; done")
				loop.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
				if err := loop.Run(); busy.Err() == nil {
					return errors.Join(errors.New("a busy loop has ended early"), err)
				}
				return nil
			})
			ended, settled := time.Now(), time.Now()
			for seen := takeovers(); time.Since(settled) < calm && settled.Sub(ended) <= limit; sleep(ctx, time.Second) {
				_, disagreement := c.AgreedTable(ctx)
				if now := takeovers(); now != seen || disagreement != nil || len(r.load.notWritable(ended)) > 0 {
					seen, settled = now, time.Now()
				}
			}
			t.Logf("%d takeovers; settled %s after the loops [%s]", takeovers()-before, settled.Sub(ended).Round(time.Second), limit)
			if settled.Sub(ended) > limit {
				t.Error("that is too long")
			}
			return errors.Join(err, awaitTolerance(ctx, c, 2))
		})
	}
	Execute(t, plan)
}
