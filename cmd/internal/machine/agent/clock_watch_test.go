package agent

import (
	"testing"

	"positivity-exchange/comms/server/clocks"
)

func TestOnlyALastingOutlierWithdraws(t *testing.T) {
	var state clockState
	for _, step := range []struct {
		name                    string
		checks                  int
		noticeable, harmful     clocks.Standing
		othersServe             bool
		isReported, isWithdrawn bool
	}{
		{"NTP steps this machine first", clockPatience - 1, clocks.Outlier, clocks.Outlier, true, false, false},
		{"and then the others", 1, clocks.Agreed, clocks.Agreed, true, false, false},
		{"a small drift", 100, clocks.Outlier, clocks.Agreed, true, true, false},
		{"no majority", 100, clocks.Disputed, clocks.Disputed, true, true, false},
		{"far off", clockPatience, clocks.Outlier, clocks.Outlier, true, true, true},
		{"another machine restarts", 100, clocks.Disputed, clocks.Disputed, true, true, true},
		{"no other machine serves", 100, clocks.Outlier, clocks.Outlier, false, true, false},
		{"one does again", 1, clocks.Outlier, clocks.Outlier, true, true, true},
		{"corrected", 1, clocks.Agreed, clocks.Agreed, true, false, false},
	} {
		for range step.checks {
			state = state.next(clocks.Finding{Standing: step.noticeable}, clocks.Finding{Standing: step.harmful}, step.othersServe)
		}
		if isReported := state.finding.Standing != clocks.Agreed; isReported != step.isReported || state.isWithdrawn != step.isWithdrawn {
			t.Errorf("got %+v after %+v", state, step)
		}
	}
}
