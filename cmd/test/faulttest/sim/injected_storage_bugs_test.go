package sim

import (
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongPlantedDefectsAreCaught shows that the simulation can fail: each defect planted in the log is found within a
// few seeds, usually by the invariant that it breaks.
func TestLongPlantedDefectsAreCaught(t *testing.T) {
	skipIfShortOrRace(t)
	testlevel.Long(t)
	for _, d := range allDefects {
		caught := false
		runSeeds(childSpec{Defect: d}, 1, 40, func(o childSpec, res *Result, err error) bool {
			if err != nil {
				t.Error(err)
				return false
			}
			if len(res.Breaches) > 0 {
				caught = true
				first, _, _ := strings.Cut(res.Breaches[0], "\n")
				t.Logf("%-20s seed %d, %d breaches listed: %.150s", d, res.Seed, len(res.Breaches), first)
			}
			return !caught
		})
		if !caught {
			t.Errorf("%s: not caught in 40 seeds", d)
		}
	}
}
