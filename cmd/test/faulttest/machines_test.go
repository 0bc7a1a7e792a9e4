package faulttest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/testkit/testlevel"
)

// machineLoad has 24 rooms with five messages a second each, and the hot room.
var machineLoad = LoadOptions{Rooms: 23, Writers: 1, HotWriters: 4, Every: 200 * time.Millisecond}

// machinePlan returns a plan for three machines. It skips the test unless the variable is set and namespaces are
// available.
func machinePlan(t *testing.T, variable string) Plan {
	t.Helper()
	if testing.Short() || os.Getenv(variable) == "" {
		t.Skipf("takes long: set %s=1", variable)
	}
	site, err := NewSite()
	if err != nil {
		t.Skip(err)
	}
	return Plan{
		Seed: 1, Build: px, Load: machineLoad, Cluster: Options{Machines: machine.FoundingStores, Site: site}, Between: time.Second,
		Replay: fmt.Sprintf("%s=1 go test ./cmd/test/faulttest -run '^%s$' -v", variable, t.Name()),
	}
}

// startEmptyMachines starts three machines without any load.
func startEmptyMachines(t *testing.T) (c *Cluster, took time.Duration) {
	t.Helper()
	opts := machinePlan(t, "PX_SOAK").Cluster
	var err error
	if opts.Binary, err = px(); err != nil {
		t.Fatal(err)
	}
	opts.Dir = t.TempDir()
	start := time.Now()
	if c, err = StartCluster(t.Context(), opts); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(append(c.UnexpectedExits(), c.Close())...); err != nil {
			t.Error(err)
		}
	})
	for i := range opts.Machines {
		if _, err := c.OnMachine(t.Context(), hostName(i), "send", "--room", "general", "hello"); err != nil {
			t.Fatal(err)
		}
	}
	return c, time.Since(start)
}

func TestSoakMachinesStartFromNothing(t *testing.T) {
	testlevel.Soak(t)
	const limit = 20 * time.Second
	for range 20 {
		t.Run("", func(t *testing.T) {
			_, took := startEmptyMachines(t)
			t.Logf("all three machines served after %s [%s]", took.Round(time.Millisecond), limit)
			if took > failThreshold(limit) {
				t.Error("that is too long")
			}
		})
	}
}

func TestSoakMachinesIdleCheaply(t *testing.T) {
	testlevel.Soak(t)
	const period, maxPercent, maxMB = 30 * time.Second, 6, 80
	c, _ := startEmptyMachines(t)
	sleep(t.Context(), 10*time.Second) // The leaders are being balanced.
	machines := c.Live("up")
	var before []time.Duration
	for _, p := range machines {
		before = append(before, cpuTime(t, p))
	}
	sleep(t.Context(), period)
	for i, p := range machines {
		allowed, used := period*maxPercent/100, cpuTime(t, p)-before[i]
		u, err := p.usage()
		megabytes := u.rss * 1024 / 1e6
		t.Logf("%s: %.1f %% of a core [%d], %d MB [%d]", p.Name, 100*used.Seconds()/period.Seconds(), maxPercent, megabytes, maxMB)
		if err != nil || used > failThreshold(allowed) || megabytes > maxMB {
			t.Errorf("%s uses too much (error: %v)", p.Name, err)
		}
	}
}

// cpuTime returns the user and system time of a process.
func cpuTime(t *testing.T, p *Process) (total time.Duration) {
	t.Helper()
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.PID()))
	if err != nil {
		t.Fatal(err)
	}
	for _, field := range strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))[11:13] {
		ticks, err := strconv.Atoi(field)
		if err != nil {
			t.Fatal(err)
		}
		total += time.Duration(ticks) * 10 * time.Millisecond
	}
	return total
}

// TestMachinesBriefly is the short schedule that CI runs.
func TestMachinesBriefly(t *testing.T) {
	plan := machinePlan(t, "PX_FAULTS")
	t.Parallel()
	plan.Load, plan.Cluster.DiskSize = minimalLoad, longDiskSize
	plan.Phases = SequentialSchedule(plan.Seed, "machine-restart", "machine-secret", "machine-kill", "machine-damage", "machine-disk-hang")
	Execute(t, plan)
}

// TestSoakMachinesSurviveTheLossOfEach harms the machines in turn, so that each suffers each fault at least once.
func TestSoakMachinesSurviveTheLossOfEach(t *testing.T) {
	testlevel.Soak(t)
	plan := machinePlan(t, "PX_SOAK")
	for _, fault := range []string{"machine-kill", "machine-cut", "machine-freeze"} {
		plan.Phases = append(plan.Phases, SequentialSchedule(plan.Seed, slices.Repeat([]string{fault}, 5)...)...)
	}
	Execute(t, plan)
}

func TestSoakMachinesWithStalledDisks(t *testing.T) {
	testlevel.Soak(t)
	plan := machinePlan(t, "PX_SOAK")
	plan.Cluster.DiskSize, plan.Load.Every = longDiskSize, time.Second
	plan.Phases = SequentialSchedule(plan.Seed,
		"machine-disks-slow", "machine-disk-hang", "machine-disk-slow", "machine-disk-hang", "machine-disk-slow")
	Execute(t, plan)
}

// TestSoakMachinesWithHealthyDisksAreNotIsolated injects other faults for ten minutes beside busy loops. The assertion is
// in checkNoFalseAlarm.
func TestSoakMachinesWithHealthyDisksAreNotIsolated(t *testing.T) {
	testlevel.Soak(t)
	const length = 10 * time.Minute
	plan := machinePlan(t, "PX_SOAK")
	plan.Load.Every, plan.SkipLimits = time.Second, true
	plan.CustomSteps = func(ctx context.Context, r *run) {
		busy, stop := context.WithTimeout(ctx, length)
		var loops sync.WaitGroup
		defer loops.Wait()
		defer stop()
		for range runtime.NumCPU() {
			loops.Go(func() {
				for busy.Err() == nil {
				}
			})
		}
		for _, phase := range RandomSchedule(plan.Seed, MachineNemeses(), length) {
			if busy.Err() == nil {
				r.phase(ctx, phase)
			}
		}
	}
	Execute(t, plan)
}

// TestSoakOnlyWrongClocksAreBlamed first slows machines down, and then steps their clocks.
func TestSoakOnlyWrongClocksAreBlamed(t *testing.T) {
	testlevel.Soak(t)
	plan := machinePlan(t, "PX_SOAK")
	plan.Build = pxWithClock
	plan.CustomSteps = func(ctx context.Context, r *run) {
		for _, phase := range SequentialSchedule(plan.Seed, "machine-throttle", "machine-stall", "machines-throttle") {
			r.phase(ctx, phase)
		}
		if err := r.cluster.checkNoFalseAlarm(); err != nil {
			t.Error(err)
		}
		for _, phase := range SequentialSchedule(plan.Seed, "machine-clock-ahead", "machine-clock-behind") {
			r.phase(ctx, phase)
		}
	}
	Execute(t, plan)
}

func TestSoakMachinesThatLoseOnlyEachOther(t *testing.T) {
	testlevel.Soak(t)
	plan := machinePlan(t, "PX_SOAK")
	plan.Phases, plan.MinMoves = SequentialSchedule(plan.Seed, "machine-split", "machine-split", "machine-split"), -1
	Execute(t, plan)
}

func TestSoakMachinesRestartAndRotateUnnoticed(t *testing.T) {
	testlevel.Soak(t)
	plan := machinePlan(t, "PX_SOAK")
	plan.Phases = SequentialSchedule(plan.Seed, "machine-restart", "machine-restart", "machine-restart", "machine-secret", "machine-secret")
	Execute(t, plan)
}

func TestSoakMachinesAreReplacedAddedAndRemoved(t *testing.T) {
	testlevel.Soak(t)
	plan := machinePlan(t, "PX_SOAK")
	plan.CustomSteps = func(ctx context.Context, r *run) {
		c := r.cluster
		r.stepWithin(ctx, "remove one of three", machinePlannedLimits.Max, func() error {
			return wantFailure(removeMachine(ctx, c, "host2"), "needs at least 3 machines")
		})
		r.stepWithin(ctx, "replace", machineLossLimits.Max, func() error {
			name, err := c.MachineName("host1")
			if err != nil {
				return err
			}
			if err := wantFailure(c.JoinMachines(ctx, []string{"host4"}, "--replaces", name), "is still running"); err != nil {
				return err
			}
			c.Named("host1").Kill()
			c.forgetMachine("host1")
			return errors.Join(c.JoinMachines(ctx, []string{"host4"}, "--replaces", name), c.AwaitHealthyStreams(ctx))
		})
		r.stepWithin(ctx, "start the replaced one", machinePlannedLimits.Max, func() error {
			_, err := c.StartMachine("host1")
			return wantFailure(err, "was removed from the cluster or replaced")
		})
		r.stepWithin(ctx, "grow to five", 0, func() error {
			start := time.Now()
			err := errors.Join(c.JoinMachines(ctx, []string{"host5", "host6"}), c.AwaitMachines(ctx, "balance", isBalanced(5)))
			took := time.Since(start)
			if t.Logf("five machines were balanced after %s [%s]", took.Round(time.Second), machineTimeout); took > failThreshold(machineTimeout) {
				t.Error("that is too long")
			}
			return err
		})
		r.stepWithin(ctx, "add one without a store", machinePlannedLimits.Max, func() error {
			return c.JoinMachines(ctx, []string{"host7"}, "--no-store")
		})
		for _, host := range []string{"host7", "host2"} {
			r.stepWithin(ctx, "remove running "+host, 0, func() error {
				p := c.Named(host)
				p.MayEnd()
				c.forgetMachine(host)
				err := removeMachine(ctx, c, host)
				err = errors.Join(err, waitFor(ctx, machineTimeout, "exit of "+host, func() bool { return !p.Alive() }))
				if _, statErr := os.Stat(filepath.Join(c.dataOf(host), readCacheDir)); statErr == nil {
					return errors.Join(err, errors.New("the removed machine has kept its read cache"))
				}
				return err
			})
		}
		// host3 stays, because the simulated users were given only the first three routers.
		r.stepWithin(ctx, "remove stopped host5", 0, func() error {
			if err := errors.Join(c.AwaitMachines(ctx, "balance", isBalanced(4)), c.Named("host5").Terminate(machineTimeout)); err != nil {
				return err
			}
			c.forgetMachine("host5")
			return errors.Join(removeMachine(ctx, c, "host5"), c.AwaitMachines(ctx, "balance", isBalanced(3)))
		})
		var status string
		err := waitFor(ctx, convergeTimeout, "status without faults", func() bool {
			report, err := c.Live("up")[0].status(ctx)
			status = fmt.Sprint(report.Faults, err)
			return err == nil && len(report.Faults) == 0
		})
		if err != nil {
			t.Errorf("%v: %s", err, status)
		}
	}
	Execute(t, plan)
}

func removeMachine(ctx context.Context, c *Cluster, host string) error {
	name, err := c.MachineName(host)
	if err == nil {
		_, err = c.OnAnyMachine(ctx, "machine", "remove", "--yes", name)
	}
	return err
}

func wantFailure(err error, text string) error {
	if err == nil || !strings.Contains(err.Error(), text) {
		return fmt.Errorf("got error %v, want one with %q", err, text)
	}
	return nil
}

// isBalanced returns a condition that holds if the given number of stores have equal shares of the replicas.
func isBalanced(stores int) func(machine.Overview) bool {
	return func(o machine.Overview) bool {
		var counts []int
		for _, m := range o.Machines {
			if m.Store {
				counts = append(counts, m.Replicas)
			}
		}
		return isHealthy(o) && len(counts) == stores && slices.Max(counts)-slices.Min(counts) <= 1
	}
}
