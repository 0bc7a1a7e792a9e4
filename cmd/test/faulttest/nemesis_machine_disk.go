package faulttest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/machine"
)

const (
	// isolationWarning is part of what a machine logs when it isolates itself.
	isolationWarning = "state=" + machine.StateIsolated
	// diskIsolationWarning excludes a shortage of CPU time, which a busy host can cause in any test.
	diskIsolationWarning = `hangs" ` + isolationWarning
	// slowWrite is how long a slow disk blocks its writers each time.
	slowWrite = 4 * time.Second
	// stalledDiskLimit is how long rooms may pause after the disk of one machine has stalled.
	stalledDiskLimit = 30 * time.Second
)

// machineDiskNemeses returns the nemeses for Options.Machines with Options.DiskSize. Random schedules omit them, and
// thereby show that no other fault is blamed on a disk.
func machineDiskNemeses() []Nemesis {
	nemesis := func(name string, length time.Duration, limits Limits, run func(context.Context, *Episode) error) Nemesis {
		return Nemesis{
			Name: name, SkipReason: needsMachineDisks, MinLength: length, MaxLength: length, Limits: limits, OtherRoomLimits: limits,
			Run: func(ctx context.Context, e *Episode) error {
				return errors.Join(run(ctx, e), e.Cluster.AwaitHealthyStreams(ctx))
			},
		}
	}
	one := func(each time.Duration) func(context.Context, *Episode) error {
		return func(ctx context.Context, e *Episode) error { return stallOneDisk(ctx, e, each) }
	}
	return []Nemesis{
		nemesis("machine-disk-hang", 0, Limits{Max: stalledDiskLimit}, one(time.Hour)),
		nemesis("machine-disk-slow", 0, Limits{Max: stalledDiskLimit}, one(slowWrite)),
		nemesis("machine-disks-slow", 30*time.Second, Limits{}, slowAllDisks),
	}
}

func needsMachineDisks(c *Cluster) string {
	if c.opts.Machines == 0 || len(c.opts.Site.disks) < c.opts.Machines {
		return "the machines have no disks of their own"
	}
	return ""
}

// stallDisk blocks a host's writes for periods of the given length, with a moment between them, until heal is called.
func (c *Cluster) stallDisk(ctx context.Context, host string, each time.Duration) (heal func() error) {
	d := c.opts.Site.disks[c.dataOf(host)]
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan error)
	go func() {
		var err error
		for ; err == nil && ctx.Err() == nil; sleep(ctx, 20*time.Millisecond) {
			err = d.Freeze()
			sleep(ctx, each)
			err = errors.Join(err, d.Thaw())
		}
		done <- err
	}()
	return func() error {
		cancel()
		return <-done
	}
}

// stallOneDisk stalls a machine's disk until the other machines have named that machine, and serve all rooms.
func stallOneDisk(ctx context.Context, e *Episode, each time.Duration) error {
	c := e.Cluster
	p, err := e.claimNextMachine()
	if err != nil {
		return err
	}
	name, err := c.MachineName(p.Name)
	if err != nil {
		return err
	}
	witness := c.Named(hostName(0))
	if witness == p {
		witness = c.Named(hostName(1))
	}
	c.hasStalledDisk.Store(true)
	e.RecordStart(p.Name)
	start, heal := time.Now(), c.stallDisk(ctx, p.Name, each)
	err = c.AwaitMachines(ctx, "isolation of "+name, func(o machine.Overview) bool {
		return slices.ContainsFunc(o.Machines, func(m machine.Status) bool { return m.Name == name && m.State == machine.StateIsolated })
	})
	if err != nil {
		return errors.Join(err, heal())
	}
	isolated := time.Now()
	err = waitFor(ctx, machineTimeout, "messages in all rooms", func() bool { return len(e.Load.notWritable(isolated)) == 0 })
	took := time.Since(start)
	e.Note("isolated after %s, and all rooms writable after %s", isolated.Sub(start).Round(time.Second/10), took.Round(time.Second/10))
	if took > failThreshold(stalledDiskLimit) {
		err = errors.Join(err, fmt.Errorf("all rooms were writable after %s, at most %s is allowed", took, stalledDiskLimit))
	}
	status, statusErr := c.OnMachine(ctx, witness.Name, "status", "--router", witness.Client)
	if want := "the disk of machine " + name + " is slow or hangs"; !strings.Contains(status, want) {
		err = errors.Join(err, statusErr, fmt.Errorf("px status lacks %q:\n%s", want, status))
	}
	return errors.Join(err, heal())
}

// slowAllDisks slows the disks of all machines, as shared storage would. Each must report that, and none be isolated.
func slowAllDisks(ctx context.Context, e *Episode) error {
	c := e.Cluster
	before := c.countLogged(isolationWarning)
	e.RecordStart("all")
	var heals []func() error
	for i := range c.opts.Machines {
		heals = append(heals, c.stallDisk(ctx, hostName(i), slowWrite))
	}
	sleep(ctx, e.Length)
	isQuiet := func(p *Process) bool { return !strings.Contains(p.Logged(), "state="+machine.StateSlow) }
	err := waitFor(ctx, machineTimeout, "warning from each machine", func() bool { return !slices.ContainsFunc(c.Live("up"), isQuiet) })
	for _, heal := range heals {
		err = errors.Join(err, heal())
	}
	err = errors.Join(err, c.AwaitHealthyStreams(ctx))
	if c.countLogged(isolationWarning) > before {
		err = errors.Join(err, errors.New("a machine has isolated itself, although all disks were slow"))
	}
	return err
}
