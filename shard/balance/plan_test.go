package balance

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
)

// ringOf returns the placement of the hash ring on a number of shards.
func ringOf(shards int) *Placement {
	var members []membership.Member
	for i := range shards {
		members = append(members, membership.Member{Name: fmt.Sprint("s", i+1)})
	}
	return new(placementOf(membership.NewTable(members), nil))
}

// zipfLoad returns the load of 50 to 2,000 rooms, with an exponent from 0.7 to 1.3.
func zipfLoad(rng *rand.Rand) *Load {
	load := &Load{}
	exponent := 0.7 + 0.6*rng.Float64()
	for rank := range int(50 * math.Pow(40, rng.Float64())) {
		load[rng.IntN(len(load))] += math.Pow(float64(rank+1), -exponent)
	}
	return load
}

// twoShards returns a placement whose first partitions have the given places. All others are at home on the first shard.
func twoShards(places ...Place) *Placement {
	p := &Placement{Shards: []string{"s1", "s2"}}
	copy(p.Partitions[:], places)
	return p
}

func TestPlan(t *testing.T) {
	away := Place{Owner: 1, Exception: true}
	for name, c := range map[string]struct {
		placement *Placement
		load      Load
		want      []Move
	}{
		"no load":                     {twoShards(away), Load{}, nil},
		"one room":                    {twoShards(), Load{9}, nil},
		"almost even":                 {twoShards(away), Load{48, 50, 2}, nil},
		"the best single move":        {twoShards(), Load{1, 5, 4}, []Move{{1, 0, 1}}},
		"a pin wins":                  {twoShards(Place{Fixed: true}), Load{5, 1, 4}, []Move{{2, 0, 1}, {1, 0, 1}}},
		"a quiet exception stays":     {twoShards(away), Load{0, 5, 5}, []Move{{1, 0, 1}}},
		"so does one without a shard": {twoShards(Place{Exception: true}), Load{1, 5, 4}, []Move{{1, 0, 1}}},
		"a harmful one is dropped":    {twoShards(away, away), Load{5, 5}, []Move{{0, 1, 0}}},
	} {
		if got := Plan(c.placement, &c.load); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestQuietExceptionsMakeRoomInAFullList(t *testing.T) {
	p := twoShards(slices.Repeat([]Place{{Owner: 1, Exception: true}}, MaxExceptions)...)
	load := &Load{MaxExceptions: 5, 5}
	if got := p.After(Plan(p, load)...).peak(load); got != 5 {
		t.Errorf("the busiest shard has %g, want 5", got)
	}
}

func TestPlanApproachesTheLowerBound(t *testing.T) {
	testlevel.Sequential(t)
	const workloads = 1000
	var rings []*Placement
	for shards := 2; shards <= 32; shards++ {
		rings = append(rings, ringOf(shards))
	}
	var before, after, moves []float64
	for seed := range workloads {
		p, load := rings[seed%len(rings)], zipfLoad(rand.New(rand.NewPCG(uint64(seed), 0)))
		plan, bound := Plan(p, load), load.LowerBound(len(p.Shards))
		before = append(before, p.peak(load)/bound)
		after = append(after, p.After(plan...).peak(load)/bound)
		moves = append(moves, float64(len(plan)))
	}
	for name, values := range map[string][]float64{"peak before": before, "peak after": after, "moves": moves} {
		slices.Sort(values)
		t.Logf("%s: median %.3g, p95 %.3g, maximum %.3g", name, values[workloads/2], values[workloads*95/100], values[workloads-1])
	}
	good, _ := slices.BinarySearch(after, 1.15)
	t.Logf("%d workloads end within 1.15 times the lower bound", good)
	if good < workloads*95/100 {
		t.Errorf("got %d of %d workloads, want 95%%", good, workloads)
	}
}

func TestExceptionsStayBounded(t *testing.T) {
	p, load := twoShards(), &Load{}
	for i := range load {
		load[i] = 1
	}
	rng, most := rand.New(rand.NewPCG(1, 0)), 0
	for range 50 {
		for _, move := range Plan(p, load) {
			p = p.After(move)
			most = max(most, len(p.drops()))
		}
		load = zipfLoad(rng)
	}
	if most != MaxExceptions {
		t.Errorf("got up to %d exceptions, want %d", most, MaxExceptions)
	}
}
