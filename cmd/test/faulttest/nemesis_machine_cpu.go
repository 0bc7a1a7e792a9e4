package faulttest

import (
	"context"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/load/child"
)

// These faults leave a machine running, but with too little CPU time.

// slowMachineLimits is how long rooms may pause after one machine has become slow.
var slowMachineLimits = Limits{Max: 30 * time.Second}

// throttleMachine imitates a CPU limit of 5%.
func throttleMachine(ctx context.Context, e *Episode, p *Process) error {
	return slowDown(ctx, e, 5*time.Millisecond, 95*time.Millisecond, p)
}

// stallMachine imitates a machine that swaps, or whose hypervisor pauses it for seconds at a time.
func stallMachine(ctx context.Context, e *Episode, p *Process) error {
	return slowDown(ctx, e, time.Second, time.Duration(2+e.Rand.IntN(4))*time.Second, p)
}

// throttleAllMachines imitates a CPU limit of 20% on all machines, or only on p if other faults overlap.
func throttleAllMachines(ctx context.Context, e *Episode, p *Process) error {
	all := []*Process{p}
	if e.alone {
		all = e.Cluster.Live("up")
	}
	return slowDown(ctx, e, 20*time.Millisecond, 80*time.Millisecond, all...)
}

func slowDown(ctx context.Context, e *Episode, run, pause time.Duration, machines ...*Process) error {
	var pids []int
	for _, p := range machines {
		pids = append(pids, p.PID())
	}
	slow, cancel := context.WithTimeout(ctx, e.Length)
	defer cancel()
	child.Throttle(slow, run, pause, pids...)
	return nil
}

// endLongProbation restarts a machine that has been isolated repeatedly, because it would stay out for minutes.
func endLongProbation(ctx context.Context, e *Episode, p *Process) error {
	if !p.Alive() || strings.Count(p.Logged(), isolationWarning) < 2 {
		return nil
	}
	return restartMachine(ctx, e, p)
}
