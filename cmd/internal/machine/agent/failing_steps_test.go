package agent

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyAStepThatKeepsFailingIsAFault(t *testing.T) {
	// Each character is 10 s: 'x' is a failure, '.' a success, and ' ' no attempt.
	for attempts, want := range map[string]struct{ faults, warnings int }{
		"xxx": {0, 0}, "xxxx": {1, 1}, "xxxxxxxx": {1, 1}, "xx.xx": {0, 0}, "xx xx": {0, 0}, "xxxx.": {0, 1}, "xxxx ": {0, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			var log strings.Builder
			steps := failingSteps{logger: slog.New(slog.NewTextHandler(&log, nil))}
			for _, attempt := range attempts {
				if err, ok := map[rune]error{'x': errors.New("rejected"), '.': nil}[attempt]; ok {
					steps.observe(stepResize, err)
				}
				time.Sleep(10 * time.Second)
			}
			faults, warnings := stepFaults("m1", steps.lasting()), strings.Count(log.String(), "WARN")
			if len(faults) != want.faults || warnings != want.warnings {
				t.Errorf("%q: got the faults %v and %d warnings, want %+v", attempts, faults, warnings, want)
			}
		})
	}
}
