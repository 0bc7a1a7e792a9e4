package agent

import (
	"context"
	"math/rand/v2"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/ctxtime"
)

// A CPU quota, a busy hypervisor and swapping all look the same to a process: its timers fire late, although it uses
// little CPU time. Timers are also late in a process that is merely busy, but moving its work would overload the next
// machine.
const (
	// Timers are sampled with long sleeps, which cost an idle machine nothing. After one that is late by alertDelay,
	// they are sampled with short sleeps, which miss no delay, until a check finds less than calmShare.
	longSleep, shortSleep, alertDelay = 500 * time.Millisecond, 10 * time.Millisecond, 20 * time.Millisecond
	// After a delay of longStall, the short sleeps go on for at least stallAlertTime. A long sleep would hide half of the next.
	longStall, stallAlertTime = longSleep / 2, 10 * time.Second
	// These are shares of a check's duration. A process is starved if it waits for starvedShare, and uses less than
	// enoughCPU of one core.
	calmShare, starvedShare, enoughCPU = 0.2, 0.6, 0.4
	// leastCPU is what a machine must get to return to a quiet cluster.
	leastCPU = 0.2
)

// cpuWatch measures whether this process gets the CPU time that it needs.
type cpuWatch struct {
	isAlert   bool
	stalledAt time.Time // the end of the last longStall
	use       float64   // a moving average, in cores
}

// check watches the process for one machine.CheckInterval, or until ctx ends.
func (w *cpuWatch) check(ctx context.Context) (c machine.Check) {
	start, usedBefore := time.Now(), cpuTime()
	wasAlert := w.isAlert
	var waited time.Duration
	for now := start; now.Sub(start) < machine.CheckInterval; {
		sleep := shortSleep
		if !w.isAlert { // A fixed length could coincide with the period of a quota.
			sleep = longSleep + rand.N(longSleep/10)
		}
		due := now.Add(sleep)
		if ctxtime.Sleep(ctx, sleep) != nil {
			return c
		}
		now = time.Now()
		late := now.Sub(due)
		waited += late
		c.Stall = max(c.Stall, late)
		w.isAlert = w.isAlert || late > alertDelay
	}
	share := waited.Seconds() / time.Since(start).Seconds()
	if c.Stall >= longStall {
		w.stalledAt = time.Now()
	}
	if wasAlert && share < calmShare && time.Since(w.stalledAt) > stallAlertTime {
		w.isAlert = false
	}
	used := coresUsed(start, usedBefore)
	w.use = (3*w.use + used) / 4
	c.IsStarved = share >= starvedShare && used < enoughCPU
	return c
}

// requiredCPU returns how many cores an isolated machine must get to return: as many as its substitutes use. A fixed
// number would exclude it permanently from a cluster in which all machines get less.
func requiredCPU(substitutes []peerReport) float64 {
	required := leastCPU
	for _, r := range substitutes {
		required = max(required, r.cpuUse)
	}
	return min(required, enoughCPU)
}

// probeCPU tries to keep one core busy for one machine.CheckInterval, and returns how much it got.
func probeCPU(ctx context.Context) (cores float64) {
	start, usedBefore := time.Now(), cpuTime()
	for time.Since(start) < machine.CheckInterval && ctx.Err() == nil {
	}
	return coresUsed(start, usedBefore)
}

func coresUsed(start time.Time, usedBefore time.Duration) float64 {
	return (cpuTime() - usedBefore).Seconds() / time.Since(start).Seconds()
}
