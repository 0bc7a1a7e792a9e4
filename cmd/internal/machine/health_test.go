package machine

import (
	"strings"
	"testing"
	"time"
)

// observe applies one check per character: '.' is a punctual write and 'x' an overdue one. ',' and 'X' are the same
// while the other machines need this one.
func observe(h Health, checks string) Health {
	for _, c := range checks {
		h = h.Observe(Check{IsWriteOverdue: c == 'x' || c == 'X', IsDispensable: c == 'x' || c == '.'})
	}
	return h
}

func TestDiskHealth(t *testing.T) {
	n := strings.Repeat
	hang := n("x", 6)
	for _, test := range []struct {
		name, checks, state string
		isFast              bool
	}{
		{"healthy", n(".", 100), StateUp, true},
		{"one overdue write, as after a freeze", "..x", StateUp, true},
		{"a short stall", "xxxxx", StateUp, false},
		{"rare stalls", n("xxx"+n(".", 12), 10), StateUp, false},
		{"hung", hang, StateIsolated, false},
		{"flushes of over a second", n(".x", 6), StateIsolated, false},
		{"hung, but needed", n("X", 100), StateSlow, false},
		{"hung, and no longer needed", n("X", 100) + "x", StateIsolated, false},
		{"needed again", hang + "X", StateSlow, false},
		{"needed during its probation", hang + n(".", 10) + ",", StateUp, false},
		{"recovered after the others", n("X", 100) + "..", StateSlow, false},
		{"on probation", hang + n(".", 14), StateIsolated, false},
		{"a relapse restarts the probation", hang + n(".", 14) + "x" + n(".", 14), StateIsolated, false},
		{"returned", hang + n(".", 15), StateUp, true},
	} {
		h := observe(Health{}, test.checks)
		if state := h.Describe().State; state != test.state || h.IsDependable() != test.isFast {
			t.Errorf("%s: state %q and fast %t, want %q and %t", test.name, state, h.IsDependable(), test.state, test.isFast)
		}
	}
}

func TestProbationGrowsAndIsForgiven(t *testing.T) {
	var h Health
	for i, want := range []int{15, 30, 60, 120, 240, 480, 600, 600, 15} {
		if want == minProbation {
			h = observe(h, strings.Repeat(".", forgiveChecks))
		}
		h = observe(h, "xxxxxx")
		got := 0
		for ; h.IsIsolated(); got++ {
			h = observe(h, ".")
		}
		if got != want {
			t.Errorf("isolation %d ended after %d healthy checks, want %d", i+1, got, want)
		}
	}
}

// observeCPU applies one check per character: '.' is a punctual second, 's' a starved one, and a digit a stall of that
// many seconds. 'S' is 's' while the other machines are slow too, 'n' while they need this one, and 'o' while they run
// an older release. 'q' is an idle second under a CPU quota, and 'D' is 'S' with a hung disk. 'p' is a stall of 3 s that
// ends before the other machines have reported again.
func observeCPU(h Health, checks string) Health {
	for _, c := range checks {
		check := Check{
			IsStarved: strings.ContainsRune("sSnoD", c) || (c == 'q' && h.NeedsCPUProbe()), IsWriteOverdue: c == 'D',
			IsDispensable: c != 'n', OthersHaveCPU: !strings.ContainsRune("SoDp", c), OthersLackCPU: c == 'S' || c == 'D',
		}
		if '1' <= c && c <= '9' {
			check.Stall = time.Duration(c-'0') * time.Second
		}
		if c == 'p' {
			check.Stall = 3 * time.Second
		}
		h = h.Observe(check)
	}
	return h
}

func TestCPUHealth(t *testing.T) {
	n := strings.Repeat
	starve := n("s", 6)
	for _, test := range []struct {
		name, checks, state string
		shortage            Shortage
	}{
		{"a short shortage", "sssss", StateUp, ""},
		{"one long freeze", "9", StateUp, ""},
		{"rare freezes", n("9"+n(".", 60), 5), StateUp, ""},
		{"starved", starve, StateIsolated, ShortOfCPU},
		{"two stalls", "3" + n(".", 30) + "4", StateIsolated, ShortOfCPU},
		{"paused again and again", "p..p.", StateIsolated, ShortOfCPU},
		{"paused, and then silent peers", "p..p", StateSlow, ShortOfCPU},
		{"all were paused", "pSSpS" + n(".", 10), StateSlow, ShortOfCPU},
		{"short stalls", n("..1", 6), StateIsolated, ShortOfCPU},
		{"all are starved", n("S", 100), StateSlow, ShortOfCPU},
		{"recovered after the others", n("S", 100) + "..", StateSlow, ShortOfCPU},
		{"beside an older release", n("o", 100), StateSlow, ShortOfCPU},
		{"a hung disk while all are starved", n("D", 100), StateIsolated, ShortOfDisk},
		{"needed again", starve + "n", StateSlow, ShortOfCPU},
		{"its load is too much for the others", starve + "S" + n("s", 25), StateSlow, ShortOfCPU},
		{"and later it is not", starve + "S" + n("s", 30), StateIsolated, ShortOfCPU},
		{"idle under a quota", starve + n("q", 1000), StateIsolated, ShortOfCPU},
		{"the quota is lifted", starve + n("q", 100) + n(".", 15), StateUp, ""},
		{"returned after stalls", "33" + n(".", 15), StateUp, ""},
		{"a second probation", starve + n(".", 15) + starve + n(".", 29), StateIsolated, ShortOfCPU},
	} {
		if got := observeCPU(Health{}, test.checks).Describe(); got.State != test.state || got.Shortage != test.shortage {
			t.Errorf("%s: got %q and %q, want %q and %q", test.name, got.State, got.Shortage, test.state, test.shortage)
		}
	}
}
