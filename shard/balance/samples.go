package balance

import (
	"context"
	"math"
	"slices"
	"time"

	"positivity-exchange/resources/ctxtime"
)

// In a short measurement, chance alone makes one shard the busiest, and another one the next time. A manual run therefore
// splits its window into samples, whose differences show how large an imbalance chance can explain.

const (
	samplesPerRun = 10
	// significance is the number of standard errors by which a plan must relieve the busiest shard.
	significance = 3
)

// Samples are consecutive measurements of about equal length.
type Samples []*Load

// Measure returns the load during a window that begins with a snapshot, and the cluster's state at its end.
func Measure(ctx context.Context, c Cluster, last *Snapshot, window time.Duration) (*Snapshot, Samples, error) {
	var samples Samples
	for range samplesPerRun {
		if err := ctxtime.Sleep(ctx, window/samplesPerRun); err != nil {
			return nil, nil, err
		}
		next, err := Await(ctx, c)
		if err != nil {
			return nil, nil, err
		}
		load, err := next.LoadSince(last)
		if err != nil {
			return nil, nil, err
		}
		last, samples = next, append(samples, load)
	}
	return last, samples, nil
}

// Mean returns the mean load of each partition.
func (s Samples) Mean() *Load {
	mean := &Load{}
	for _, sample := range s {
		for i := range mean {
			mean[i] += sample[i] / float64(len(s))
		}
	}
	return mean
}

// Plan returns the plan for the mean load, unless its gain may be noise.
func (s Samples) Plan(p *Placement) (moves []Move, isNoise bool) {
	mean := s.Mean()
	moves = Plan(p, mean)
	gain := p.peak(mean) - p.After(moves...).peak(mean)
	if len(moves) > 0 && gain < significance*s.standardError(p, mean) {
		return nil, true
	}
	return moves, false
}

// standardError estimates that of the busiest shard's load, assuming that partitions vary independently. Changes of the
// whole cluster's load do not count, because they shift no balance.
func (s Samples) standardError(p *Placement, mean *Load) float64 {
	busiest, squares := slices.Index(p.ShardLoads(mean), p.peak(mean)), 0.0
	for _, sample := range s {
		scale := sample.Total() / mean.Total()
		for i, place := range p.Partitions {
			if deviation := sample[i] - scale*mean[i]; place.Owner == busiest {
				squares += deviation * deviation
			}
		}
	}
	return math.Sqrt(squares / float64(len(s)*(len(s)-1)))
}
