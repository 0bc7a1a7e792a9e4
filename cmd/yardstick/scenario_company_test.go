package main

import (
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// TestSoakCompanyScenarioRuns runs the company command briefly. The command fails if a search misses a planted word.
func TestSoakCompanyScenarioRuns(t *testing.T) {
	testlevel.Soak(t)
	args := []string{"yardstick", "company", "--size", "tiny", "--runs", "1", "--duration", "200ms", "--wait", "1s"}
	if err := newApp().RunContext(t.Context(), args); err != nil {
		t.Fatal(err)
	}
}
