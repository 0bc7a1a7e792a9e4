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
		if got := a.isDispensable("a"); got != test.want {
			t.Errorf("%s: dispensable is %t, want %t", test.name, got, test.want)
		}
	}
}
