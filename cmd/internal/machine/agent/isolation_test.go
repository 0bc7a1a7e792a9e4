package agent

import (
	"testing"
	"time"

	"positivity-exchange/cmd/internal/machine"
)

func TestOnlyAMachineThatTheOthersCanSpareIsDispensable(t *testing.T) {
	for _, test := range []struct {
		name   string
		change func(*machine.Roster, *peerReport)
		want   bool
	}{
		{"healthy peers", func(*machine.Roster, *peerReport) {}, true},
		{"a peer is slow, damaged or of release 0.6.0", func(_ *machine.Roster, b *peerReport) { b.dependable = false }, false},
		{"a peer is down", func(_ *machine.Roster, b *peerReport) { b.at = time.Now().Add(-time.Minute) }, false},
		{"the peers do not reach each other", func(_ *machine.Roster, b *peerReport) { b.routes = []string{"a"} }, false},
		{"the rooms are not replicated", func(r *machine.Roster, _ *peerReport) { r.Replicated = false }, false},
		{"only two machines", func(r *machine.Roster, _ *peerReport) { r.Members = r.Members[:2] }, false},
	} {
		roster := machine.Roster{Replicated: true, Members: []machine.Member{{Name: "a"}, {Name: "b"}, {Name: "c"}}}
		fresh := time.Now().Add(time.Hour)
		b := peerReport{at: fresh, dependable: true, routes: []string{"c"}}
		c := peerReport{at: fresh, dependable: true, routes: []string{"a", "b"}}
		test.change(&roster, &b)
		a := &Agent{file: machine.NewFile("", machine.State{Name: "a", Roster: roster})}
		a.peers.byName = map[string]peerReport{"b": b, "c": c}
		if got := newSteering(a).isDispensable("a"); got != test.want {
			t.Errorf("%s: dispensable is %t, want %t", test.name, got, test.want)
		}
	}
}

func TestIsolationAmongFiveMachinesFollowsTheReplicas(t *testing.T) {
	for _, test := range []struct {
		voters []int // of each dependable peer
		want   bool
	}{
		{[]int{3, 3, 3, 3}, true}, {[]int{3, 3, 3}, false}, {[]int{5, 5, 5}, true}, {[]int{5, 4, 5}, false}, {[]int{5, 5}, false},
	} {
		names, roster := []string{"a", "b", "c", "d", "e"}, machine.Roster{Replicated: true}
		for _, name := range names {
			roster = roster.With(machine.Member{Name: name})
		}
		a := &Agent{file: machine.NewFile("", machine.State{Name: "e", Roster: roster})}
		a.peers.byName = map[string]peerReport{}
		for i, voters := range test.voters {
			a.peers.byName[names[i]] = peerReport{at: time.Now().Add(time.Hour), dependable: true, routes: names, voters: voters}
		}
		if got := newSteering(a).isDispensable("e"); got != test.want {
			t.Errorf("%v: dispensable is %t, want %t", test.voters, got, test.want)
		}
	}
}

func TestReturnRequiresAsMuchCPUAsTheOthersUse(t *testing.T) {
	for used, want := range map[float64]float64{0.03: leastCPU, 0.3: 0.3, 4: enoughCPU} {
		if got := requiredCPU([]peerReport{{cpuUse: 0.01}, {cpuUse: used}}); got != want {
			t.Errorf("beside a machine that uses %g cores, got %g, want %g", used, got, want)
		}
	}
}
