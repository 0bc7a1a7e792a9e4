package machine

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestJudgeMove(t *testing.T) {
	roster := NewRoster("a", "a").With(Member{Name: "b", Addr: "b", Order: 2}, Member{Name: "c", Addr: "c", Order: 3})
	roster.Replicated = true
	at := func(name string, to Addr) Peer {
		return Peer{Name: name, Addr: Addr(name), MovesTo: to, Roster: roster}
	}
	newer := at("b", "")
	newer.Generations = Generations{"a": {Number: 1}}
	copies := Answers{"y": at("b", "y"), "z": at("c", "z")}
	for name, test := range map[string]struct {
		mover   Mover
		answers Answers
		want    string
	}{
		"silence":                    {want: "waits"},
		"only copies":                {answers: copies, want: "waits"},
		"both others":                {answers: Answers{"b": at("b", ""), "c": at("c", "")}, want: "moves"},
		"one other":                  {answers: Answers{"b": at("b", "")}, want: "waits"},
		"one other, and confirmed":   {Mover{IsConfirmed: true}, Answers{"b": at("b", "")}, "moves"},
		"a confirmation":             {Mover{IsConfirmed: true}, copies, "moves"},
		"a confirmed minority":       {Mover{IsConfirmed: true}, nil, "waits"},
		"a confirmed older copy":     {Mover{IsConfirmed: true}, Answers{"b": newer}, "stops"},
		"a confirmed second process": {Mover{IsConfirmed: true}, Answers{"a": at("a", "")}, "stops"},
		"a new token":                {Mover{TokenAddr: "y"}, copies, "moves"},
		"a leftover token":           {Mover{TokenAddr: "b"}, Answers{"b": at("b", "")}, "waits"},
	} {
		test.mover.Peer = at("a", "x")
		ruling, got := test.mover.Judge(test.answers), "stops"
		if ruling.Waiting != "" {
			got = "waits"
		} else if ruling.Accepted.First().Addr == "x" {
			got = "moves"
		}
		if got != test.want {
			t.Errorf("%s: the machine %s, want that it %s: %+v", name, got, test.want, ruling)
		}
	}
	newer.Generations = Generations{"c": {Number: 1}}
	ruling := Mover{Peer: at("a", "x"), IsConfirmed: true}.Judge(Answers{"b": newer, "z": at("c", "z")})
	if c, _ := ruling.Accepted.Find("c"); c.Addr != "c" {
		t.Errorf("a confirmation has moved an older copy of another machine: %+v", ruling)
	}
	separate := Mover{Peer: at("a", "x")}
	separate.Peers = []Addr{"x", "y", "z"}
	if addrs := separate.RecordedAddrs(copies); addrs != nil {
		t.Errorf("a copy with its own list contacts %v", addrs)
	}
}

func TestReasonOfAKilledProcessExpires(t *testing.T) {
	dir := t.TempDir()
	if err := SetWaiting(dir, "why"); err != nil || Waiting(dir) != "why" {
		t.Fatalf("got %q, %v; want the reason", Waiting(dir), err)
	}
	if err := os.Chtimes(filepath.Join(dir, waitingFile), time.Time{}, time.Now().Add(-time.Minute)); err != nil || Waiting(dir) != "" {
		t.Errorf("got %q, %v; want no reason", Waiting(dir), err)
	}
}

func TestRollbackIsHarmlessOnlyBesideAServingMajority(t *testing.T) {
	roster := NewRoster("a", "a").With(Member{Name: "b", Addr: "b", Order: 2}, Member{Name: "c", Addr: "c", Order: 3})
	roster.Replicated = true
	for name, test := range map[string]struct {
		own           Generations
		routes, nodes []string
		isHarmful     bool
	}{
		"a restart":               {own: Generations{"a": {Number: 2}}},
		"an upgrade from 0.8.0":   {},
		"a serving majority":      {Generations{"a": {Number: 1}}, []string{"c"}, []string{"b"}, false},
		"a starting majority":     {Generations{"a": {Number: 1}}, []string{"c"}, nil, true},
		"a majority that needs a": {Generations{"a": {Number: 1}}, []string{"a"}, []string{"b"}, true},
	} {
		r := Report{Name: "b", Roster: roster, Routes: test.routes, Nodes: test.nodes, Generations: Generations{"a": {Number: 2}}}
		if got := r.ProvesRollbackOf(Peer{Name: "a", Roster: roster, Generations: test.own}) && !r.ServesWithout("a"); got != test.isHarmful {
			t.Errorf("%s: harmful is %t", name, got)
		}
	}
}
