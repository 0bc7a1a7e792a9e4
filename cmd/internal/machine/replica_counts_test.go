package machine

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

// at returns the count of a current replica that has applied its whole log.
func at(index, last, absent uint64) Count {
	return Count{Last: last, Absent: absent, Bytes: 100 * (last - absent), Applied: index, Logged: index, Current: true}
}

func sampleOf(own, second, third Count) Sample {
	return Sample{Own: Counts{"s": own}, Others: map[string]Counts{"m2": {"s": second}, "m3": {"s": third}}}
}

func TestJudge(t *testing.T) {
	replaying := at(8, 7, 1) // After a crash, it has not yet repeated the last two deletions.
	replaying.Logged = 10
	longer := at(10, 7, 3)
	longer.Bytes++
	for _, c := range []struct {
		name               string
		own, second, third Count
		want               Verdict
	}{
		{"all equal", at(10, 7, 3), at(10, 7, 3), at(10, 7, 3), Agrees},
		{"another replica is the odd one", at(10, 7, 3), at(10, 7, 3), at(10, 7, 1), Agrees},
		{"lost messages", at(10, 7, 5), at(10, 7, 3), at(10, 7, 3), Lacking},
		{"lost messages in a busy stream", at(10, 7, 5), at(12, 8, 4), at(13, 9, 4), Lacking},
		{"lost end", at(10, 5, 3), at(10, 7, 3), at(10, 7, 3), Differs},
		{"kept a deleted message", at(10, 7, 2), at(10, 7, 3), at(10, 7, 3), Differs},
		{"other content", longer, at(10, 7, 3), at(10, 7, 3), Differs},
		{"only one witness", at(10, 7, 5), at(10, 7, 3), Count{}, Undecided},
		{"the others are replaying deletions", at(10, 7, 3), replaying, replaying, Undecided},
		{"behind the others", at(8, 7, 1), at(10, 7, 3), at(10, 7, 3), Undecided},
		{"catching up", Count{Last: 7, Absent: 7}, at(10, 7, 3), at(10, 7, 3), Undecided},
	} {
		sample := sampleOf(c.own, c.second, c.third)
		if got := Judge("s", sample, sample); got != c.want {
			t.Errorf("%s: got verdict %d, want %d", c.name, got, c.want)
		}
	}
}

func TestReplicasOfOneLogNeverDiffer(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	log := []Count{at(0, 0, 0)}
	for index := uint64(1); index < 12; index++ {
		last, absent := log[index-1].Last, log[index-1].Absent
		if absent < last && r.IntN(2) == 0 {
			absent++
		} else {
			last++
		}
		log = append(log, at(index, last, absent))
	}
	anywhere := func() Count {
		c := log[r.IntN(len(log))]
		c.Applied -= min(c.Applied, r.Uint64N(3))
		c.Logged += r.Uint64N(3)
		return c
	}
	for range 20_000 {
		before, after := sampleOf(anywhere(), anywhere(), anywhere()), sampleOf(anywhere(), anywhere(), anywhere())
		if got := Judge("s", before, after); got == Differs || got == Lacking {
			t.Fatalf("got verdict %d for %+v and %+v", got, before, after)
		}
	}
}

func TestStoppedReplicaIsJudgedOnceTheOthersHaveAppliedTheirLogs(t *testing.T) {
	replaying := at(8, 7, 1)
	replaying.Logged = 10
	for absent, want := range map[uint64]Verdict{3: Agrees, 5: Lacking} {
		own := Count{Last: 7, Absent: absent}
		for _, others := range []map[string]Counts{nil, {"m2": {"s": replaying}}, sampleOf(own, replaying, at(8, 7, 1)).Others} {
			if got := own.JudgeStopped("s", others); got != Undecided {
				t.Errorf("%d absent, with witnesses %+v: got verdict %d, want none", absent, others, got)
			}
		}
		if got := own.JudgeStopped("s", sampleOf(own, at(11, 7, 3), at(10, 7, 3)).Others); got != want {
			t.Errorf("%d absent: got verdict %d, want %d", absent, got, want)
		}
	}
}

func TestHaveMajority(t *testing.T) {
	current := Count{Current: true}
	for _, c := range []struct {
		name     string
		machines map[string]Counts
		unknown  int
		want     bool
	}{
		{"no machines", nil, 0, false},
		{"one machine", map[string]Counts{"m2": {"a": current}}, 0, false},
		{"two machines", map[string]Counts{"m2": {"a": current}, "m3": {"a": current}}, 0, true},
		{"one is outdated", map[string]Counts{"m2": {"a": current}, "m3": {"a": {}}}, 0, false},
		{"one stream has one replica", map[string]Counts{"m2": {"a": current, "b": current}, "m3": {"a": current}}, 0, false},
		{"one older release", map[string]Counts{"m2": {"a": current}}, 1, true},
		{"two older releases", nil, 2, true},
	} {
		if got := HaveMajority(c.machines, c.unknown); got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

func TestFiveReplicasRequireThreeWitnesses(t *testing.T) {
	const intact, damaged = 3, 5 // absent messages
	for _, c := range []struct {
		own    uint64
		others []uint64
		want   Verdict
	}{
		{intact, []uint64{intact}, Undecided},
		{intact, []uint64{intact, intact}, Agrees},
		{intact, []uint64{intact, intact, damaged, damaged}, Agrees},
		{damaged, []uint64{intact, intact}, Undecided},
		{damaged, []uint64{intact, intact, damaged}, Undecided},
		{damaged, []uint64{intact, intact, intact}, Lacking},
		{damaged, []uint64{intact, intact, intact, damaged}, Lacking},
	} {
		sample := Sample{Own: Counts{"s": at(10, 7, c.own)}, Others: map[string]Counts{}}
		for i, absent := range c.others {
			other := at(10, 7, absent)
			other.Voters = 5
			sample.Others[fmt.Sprint(i)] = Counts{"s": other}
		}
		if got := Judge("s", sample, sample); got != c.want {
			t.Errorf("%+v: got verdict %d while running", c, got)
		}
		stopped := Count{Last: 7, Absent: c.own}
		if got := stopped.JudgeStopped("s", sample.Others); got != c.want {
			t.Errorf("%+v: got verdict %d while stopped", c, got)
		}
		if got := HaveMajority(sample.Others, 0); got != (len(c.others) >= 3) {
			t.Errorf("%+v: the others have a majority: %t", c, got)
		}
	}
}
