package balance

import (
	"math/rand/v2"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// poissonSamples simulates ten seconds of random arrivals with the given expected load. The partitions' messages have 0 to
// 30 readers.
func poissonSamples(rng *rand.Rand, expected *Load, messagesPerSecond float64) (samples Samples) {
	var rates Load
	for i := range rates {
		rates[i] = expected[i] / float64(Cost(i%31))
	}
	scale := messagesPerSecond / rates.Total()
	for range samplesPerRun {
		sample := &Load{}
		for i, rate := range rates {
			for at := rng.ExpFloat64(); at < scale*rate; at += rng.ExpFloat64() {
				sample[i] += float64(Cost(i % 31))
			}
		}
		samples = append(samples, sample)
	}
	return samples
}

func TestManualRunsLeaveABalancedClusterAlone(t *testing.T) {
	testlevel.Sequential(t)
	for _, rate := range []float64{5, 20, 500} {
		moved, naive := 0, 0
		for seed := range 100 {
			rng := rand.New(rand.NewPCG(uint64(seed), 2))
			load, p := zipfLoad(rng), ringOf(2+seed%7)
			p = p.After(Plan(p, load)...)
			samples := poissonSamples(rng, load, rate)
			moves, _ := samples.Plan(p)
			moved += min(1, len(moves))
			naive += min(1, len(Plan(p, samples.Mean())))
		}
		t.Logf("%g messages a second: %d of 100 runs moved partitions, and %d would without the test for noise", rate, moved, naive)
		if moved > 5 {
			t.Errorf("%g messages a second: %d of 100 runs moved partitions, want at most 5", rate, moved)
		}
	}
}

func TestManualRunsCorrectClearSkew(t *testing.T) {
	testlevel.Sequential(t)
	const runs = 200
	good := 0
	for seed, tried := 0, 0; tried < runs; seed++ {
		rng := rand.New(rand.NewPCG(uint64(seed), 3))
		load, p := zipfLoad(rng), ringOf(2+seed%7)
		bound := load.LowerBound(len(p.Shards))
		if p.peak(load) < imbalance*bound {
			continue
		}
		tried++
		if moves, _ := poissonSamples(rng, load, 500).Plan(p); p.After(moves...).peak(load) <= 1.15*bound {
			good++
		}
	}
	t.Logf("%d of %d runs ended within 1.15 times the bound", good, runs)
	if good < runs*95/100 {
		t.Errorf("only %d of %d runs ended within 1.15 times the bound", good, runs)
	}
}
