package balance

import (
	"cmp"
	"slices"
)

const (
	// SamplesPerWindow is the number of consecutive measurements in which an imbalance must appear.
	SamplesPerWindow = 5
	// samplesToDrop is the number of consecutive measurements in which an exception must be useless. It is high,
	// because keeping an exception costs nothing, and noise would otherwise move its partition back and forth.
	samplesToDrop = 6 * SamplesPerWindow

	// Each move pauses its rooms, so automatic mode ignores light loads and small gains. busyLoad is about 100 messages a
	// second to five readers each.
	busyLoad   = 0.05 // the least load of the busiest shard, in cores, at which partitions move
	imbalance  = 1.2  // the multiple of Load.LowerBound that the busiest shard's mean load must exceed
	worthwhile = 0.9  // the fraction of the busiest shard's load that may remain after a plan, in each measurement
)

// History decides when automatic mode moves partitions. The zero value is ready for use.
type History struct {
	samples []*Load // consecutive measurements of a busy cluster, oldest first
	waiting string  // see Waiting
}

// Waiting returns why the last measurement has led to no move.
func (h *History) Waiting() string {
	return cmp.Or(h.waiting, "the load has not been measured for a whole window yet")
}

// Add records a measurement, and returns the moves that are due with the mean load of the last window. Use a new History
// whenever the placement or the cluster's nodes change.
func (h *History) Add(p *Placement, load *Load) ([]Move, *Load) {
	h.waiting = ""
	if p.peak(load) < busyLoad {
		h.samples, h.waiting = nil, "there is too little load (no shard uses 5% of a core)"
		return nil, nil
	}
	h.samples = append(h.samples[max(0, len(h.samples)+1-samplesToDrop):], load)
	if len(h.samples) < SamplesPerWindow {
		return nil, nil
	}
	window := h.samples[len(h.samples)-SamplesPerWindow:]
	mean := Samples(window).Mean()
	moves, obstacle := h.lastingPlan(p, window, mean)
	if len(moves) == 0 && len(h.samples) == samplesToDrop {
		moves = h.uselessExceptions(p)
	}
	if len(moves) > 0 {
		h.samples = nil
	} else {
		h.waiting = obstacle
	}
	return moves, mean
}

// lastingPlan returns the plan for the mean load, provided that it would have helped throughout the window.
func (h *History) lastingPlan(p *Placement, window []*Load, mean *Load) (moves []Move, obstacle string) {
	peak := p.peak(mean)
	// A lull in the largest room lowers the bound only briefly, and makes other shards look overloaded.
	isLull := slices.ContainsFunc(h.samples, func(load *Load) bool { return load[load.Largest()] >= peak })
	switch {
	case peak <= imbalance*mean.Total()/float64(len(p.Shards)):
		return nil, "the load is balanced"
	case isLull || peak <= imbalance*mean.LowerBound(len(p.Shards)):
		return nil, "a single partition is the limit, and cannot be split"
	}
	// Likewise, a burst in that room would raise the bound, and end the plan too early.
	expected, largest := *mean, mean.Largest()
	even := mean.Total() / float64(len(p.Shards))
	for _, load := range window {
		expected[largest] = min(expected[largest], max(even, load[largest]))
	}
	moves = Plan(p, &expected)
	after := p.After(moves...)
	if slices.ContainsFunc(window, func(load *Load) bool { return after.peak(load) > worthwhile*p.peak(load) }) {
		return nil, "no move of unpinned partitions would have helped for the whole window"
	}
	return moves, ""
}

// uselessExceptions returns the moves that drop the exceptions that have helped in none of the measurements.
func (h *History) uselessExceptions(p *Placement) (moves []Move) {
	for _, drop := range p.drops() {
		helps := func(load *Load) bool {
			ceiling := max(p.ShardLoads(load)[drop.From], load.Total()/float64(len(p.Shards)))
			return !p.canDrop(drop, load, ceiling)
		}
		if !slices.ContainsFunc(h.samples, helps) {
			moves = append(moves, drop)
			p = p.After(drop)
		}
	}
	return moves
}
