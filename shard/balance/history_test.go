package balance

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

const minutesPerDay = 24 * 60

// rounds passes one measurement for each minute of a day to a History, and returns the minutes in which partitions move.
func rounds(p *Placement, loadAt func(minute int) *Load) (minutes []int) {
	var h History
	for minute := 1; minute <= minutesPerDay; minute++ {
		if moves, _ := h.Add(p, loadAt(minute)); len(moves) > 0 {
			p = p.After(moves...)
			minutes = append(minutes, minute)
		}
	}
	return minutes
}

// Each partition's load varies by 20% from minute to minute, and the whole load threefold during the day.
func TestSteadyNoisyDayHasOneRound(t *testing.T) {
	testlevel.Sequential(t)
	days := map[int]int{}
	for seed := range testlevel.Size(t, 5, 31) {
		rng := rand.New(rand.NewPCG(uint64(seed), 1))
		steady := zipfLoad(rng)
		got := rounds(ringOf(2+seed%31), func(minute int) *Load {
			load := *steady
			daytime := 1 + math.Sin(2*math.Pi*float64(minute)/minutesPerDay)/2
			for i := range load {
				load[i] *= daytime * max(0, 1+0.2*rng.NormFloat64())
			}
			return &load
		})
		days[len(got)]++
		if len(got) > 1 {
			t.Errorf("seed %d: got moves in the minutes %v, want one round at most", seed, got)
		}
	}
	t.Logf("days by number of rounds: %v", days)
	if days[1] == 0 {
		t.Error("no workload was rebalanced")
	}
}

func TestHistoryActsOnLastingImbalanceOfABusyCluster(t *testing.T) {
	for name, c := range map[string]struct {
		first   Load
		minutes int
		then    Load
		want    []int
	}{
		"idle":                   {Load{}, 0, Load{}, nil},
		"uneven, but quiet":      {Load{}, 0, Load{0.005, 0.005}, nil},
		"a burst":                {Load{1, 1}, 4, Load{1}, nil},
		"a night keeps the plan": {Load{1, 1}, 60, Load{}, []int{5}},
		"other rooms get busy":   {Load{1, 1}, 5, Load{0, 0, 1, 1}, []int{5, 10, 40}},
		"the moved room cools":   {Load{1, 1}, 60, Load{0, 1}, []int{5, 90}},
	} {
		got := rounds(twoShards(), func(minute int) *Load {
			if minute <= c.minutes {
				return &c.first
			}
			return &c.then
		})
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got moves in the minutes %v, want %v", name, got, c.want)
		}
	}
}

func TestHistorySaysWhyItWaits(t *testing.T) {
	away, pinned := Place{Home: 1, Owner: 1}, Place{Fixed: true}
	for want, c := range map[string]struct {
		placement *Placement
		load      Load
		samples   int
	}{
		"too little load":   {twoShards(), Load{0.01, 0.01}, 1},
		"not been measured": {twoShards(), Load{1, 1}, SamplesPerWindow - 1},
		"is balanced":       {twoShards(away), Load{1, 1}, SamplesPerWindow},
		"single partition":  {twoShards(away), Load{1, 9}, SamplesPerWindow},
		"unpinned":          {twoShards(pinned, pinned), Load{1, 1}, SamplesPerWindow},
	} {
		var h History
		for range c.samples {
			h.Add(c.placement, &c.load)
		}
		if got := h.Waiting(); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
