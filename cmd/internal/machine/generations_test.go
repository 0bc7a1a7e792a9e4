package machine

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// Each generation continues a random earlier one, as after a restore. The test compares all pairs with their real ancestry.
func TestGenerationsTellAForkFromAContinuation(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		all, ancestors := []Generation{{}}, [][]int{{0}}
		started := time.Unix(1, 0)
		for i := 1; i < maxRuns; i++ {
			parent := i - 1
			if random.IntN(2) == 0 {
				line := ancestors[parent]
				parent, started = line[max(0, len(line)-1-random.IntN(4))], started.Add(time.Second)
			}
			all, ancestors = append(all, all[parent].Next(started)), append(ancestors, append(slices.Clone(ancestors[parent]), i))
		}
		for i := range all {
			for j := range all {
				known, reported := Generations{"b": all[i]}, Generations{"b": all[j]}
				if _, got := known.AbandonedBy(reported); got != (i < j && !slices.Contains(ancestors[j], i)) {
					t.Fatalf("seed %d: %v is abandoned by %v: got %t", seed, known, reported, got)
				}
				if got := all[i].lacks(all[j]); got == slices.Contains(ancestors[i], j) {
					t.Fatalf("seed %d: %v lacks %v: got %t", seed, known, reported, got)
				}
				if got := known.Merge(reported); !got.Equal(Generations{"b": all[max(i, j)]}) {
					t.Fatalf("seed %d: %v merged with %v is %v", seed, known, reported, got)
				}
			}
		}
	}
}

func TestForgottenRunIsNoFork(t *testing.T) {
	first := Generation{}.Next(time.Unix(1, 0))
	last := first
	for i := range int64(2 * maxRuns) {
		last = last.Next(time.Unix(2+i, 0))
	}
	if !first.precedes(last) || len(last.Runs) != maxRuns {
		t.Errorf("got %v, want %d runs that continue %v", last, maxRuns, first)
	}
}

func TestLineageOutranksTheClock(t *testing.T) {
	snapshot := Generation{}.Next(time.Unix(100, 0))
	lost, restored := snapshot.Next(time.Unix(100, 0)), snapshot.Next(time.Unix(1, 0))
	if !restored.abandons(lost) || lost.abandons(restored) {
		t.Errorf("%v does not count as later than %v", restored, lost)
	}
}
