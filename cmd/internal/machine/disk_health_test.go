package machine

import (
	"strings"
	"testing"
)

// observe applies one check per character: '.' is a punctual write and 'x' an overdue one. ',' and 'X' are the same
// while the other machines need this one.
func observe(h DiskHealth, checks string) DiskHealth {
	for _, c := range checks {
		h = h.Observe(c == 'x' || c == 'X', c == 'x' || c == '.')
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
		h := observe(DiskHealth{}, test.checks)
		if state, _ := h.Describe(); state != test.state || h.IsFast() != test.isFast {
			t.Errorf("%s: state %q and fast %t, want %q and %t", test.name, state, h.IsFast(), test.state, test.isFast)
		}
	}
}

func TestProbationGrowsAndIsForgiven(t *testing.T) {
	var h DiskHealth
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
