package quorum

import "testing"

func TestMajorityAndFailures(t *testing.T) {
	for reported, want := range map[int]struct{ majority, failures int }{0: {2, 1}, 2: {2, 1}, 3: {2, 1}, 4: {3, 1}, 5: {3, 2}, 6: {4, 2}} {
		v := Reported(reported)
		if got := v.Majority(); got != want.majority {
			t.Errorf("%d voters: the majority is %d, want %d", reported, got, want.majority)
		}
		if !v.Survives(want.failures) || v.Survives(want.failures+1) {
			t.Errorf("%d voters do not survive exactly %d failures", reported, want.failures)
		}
	}
}
