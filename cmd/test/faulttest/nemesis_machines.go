package faulttest

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/test/faulttest/netns"
)

// The longest that any room may wait in a cluster of several machines.
var (
	machineLossLimits    = Limits{Max: 12 * time.Second}
	machineSplitLimits   = Limits{Max: 15 * time.Second}
	machinePlannedLimits = Limits{Max: 1500 * time.Millisecond}
)

// MachineNemeses returns the nemeses for Options.Machines. Each affects all rooms, because every machine leads some
// streams.
func MachineNemeses() []Nemesis {
	nemesis := func(name string, length time.Duration, limits Limits, run func(context.Context, *Episode, *Process) error) Nemesis {
		return Nemesis{Name: name, MinLength: length, MaxLength: 3 * length / 2, Limits: limits, OtherRoomLimits: limits, Run: func(ctx context.Context, e *Episode) error {
			p, err := e.claimNextMachine()
			if err != nil {
				return err
			}
			e.RecordStart(p.Name)
			if err := run(ctx, e, p); err != nil {
				return err
			}
			if err := endLongProbation(ctx, e, p); err != nil {
				return err
			}
			return e.Cluster.AwaitHealthyStreams(ctx) // The machine's return may cause elections, and is part of the fault.
		}}
	}
	return []Nemesis{
		nemesis("machine-kill", 10*time.Second, machineLossLimits, killMachine),
		nemesis("machine-cut", 10*time.Second, machineLossLimits, cutMachine),
		nemesis("machine-freeze", 10*time.Second, machineLossLimits, freezeMachine),
		nemesis("machine-split", 25*time.Second, machineSplitLimits, splitMachines),
		nemesis("machine-restart", time.Second, machinePlannedLimits, restartMachine),
		nemesis("machine-secret", time.Second, machinePlannedLimits, rotateMachineSecret),
		nemesis("machine-damage", 10*time.Second, machineLossLimits, damageMachine),
		nemesis("machine-throttle", 20*time.Second, slowMachineLimits, throttleMachine),
		nemesis("machine-stall", 20*time.Second, slowMachineLimits, stallMachine),
		nemesis("machines-throttle", 20*time.Second, Limits{}, throttleAllMachines),
		requiringClock(nemesis("machine-clock-ahead", 20*time.Second, slowMachineLimits, stepClock(2*time.Hour))),
		requiringClock(nemesis("machine-clock-behind", 20*time.Second, slowMachineLimits, stepClock(-2*time.Hour))),
	}
}

// claimNextMachine claims the next machine in turn.
func (e *Episode) claimNextMachine() (*Process, error) {
	c := e.Cluster
	live := c.Live("up")
	slices.SortFunc(live, func(a, b *Process) int { return strings.Compare(a.Name, b.Name) })
	c.mu.Lock()
	first := c.machineTurn % max(len(live), 1)
	c.machineTurn++
	c.mu.Unlock()
	return e.claimFirst(slices.Concat(live[first:], live[:first]))
}

func killMachine(ctx context.Context, e *Episode, p *Process) error {
	p.Kill()
	sleep(ctx, e.Length)
	_, err := e.Cluster.StartMachine(p.Name)
	return err
}

func restartMachine(_ context.Context, e *Episode, p *Process) error {
	stopErr := p.Terminate(machineTimeout)
	_, err := e.Cluster.StartMachine(p.Name)
	return errors.Join(e.ErrUnlessOverlapping(stopErr), err)
}

func cutMachine(ctx context.Context, e *Episode, p *Process) error {
	site := e.Cluster.opts.Site
	m, err := site.Machine(p.Name)
	if err == nil {
		err = site.Net.Isolate(m)
	}
	if err != nil {
		return err
	}
	sleep(ctx, e.Length)
	return site.Net.Rejoin(m)
}

func freezeMachine(ctx context.Context, e *Episode, p *Process) error {
	defer p.Thaw()
	err := p.Freeze(ctx)
	sleep(ctx, e.Length)
	return err
}

// splitMachines cuts the link between two machines. Both still reach the other machines and the clients.
func splitMachines(ctx context.Context, e *Episode, p *Process) error {
	others := slices.DeleteFunc(e.Cluster.Live("up"), func(other *Process) bool { return other == p })
	if len(others) == 0 {
		return errNoFreeTarget
	}
	site, other := e.Cluster.opts.Site, others[e.Rand.IntN(len(others))]
	heal, err := site.Net.Cut(netns.Cut{From: site.addrs(p), To: site.addrs(other), Both: true})
	if err != nil {
		return err
	}
	sleep(ctx, e.Length)
	return heal()
}

// rotateMachineSecret runs px secret rotate on one machine. Afterwards no store may accept the old secret.
func rotateMachineSecret(ctx context.Context, e *Episode, p *Process) error {
	c := e.Cluster
	if !c.claimNATS() { // px rejects concurrent rotations.
		return nil
	}
	defer c.unclaimNATS()
	before, err := c.machineKeys(p.Name)
	if err != nil {
		return err
	}
	var refused error
	late := waitFor(ctx, machineTimeout, "rotation of the secret", func() bool {
		if _, refused = c.OnMachine(ctx, p.Name, "secret", "rotate"); refused != nil && !e.alone {
			sleep(ctx, time.Second)
		}
		return refused == nil || e.alone
	})
	// A rotation that fails may already have replaced the secret, which all later checks need.
	if err := errors.Join(late, refused, c.readSecret()); err != nil {
		return err
	}
	sleep(ctx, 4*time.Second+e.Length) // The stores check their routes a few seconds later.
	for _, host := range c.opts.Site.addrs(c.Live("up")...) {
		addr, err := machine.ParseAddr(host)
		if err != nil {
			return err
		}
		if err := e.ErrUnlessOverlapping(checkRefusal(ctx, addr, before)); err != nil {
			return err
		}
	}
	return nil
}
