package main

import (
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// TestSoakTLSScenarioRuns runs the tls command briefly.
func TestSoakTLSScenarioRuns(t *testing.T) {
	testlevel.Soak(t)
	if err := newApp().RunContext(t.Context(), []string{"yardstick", "tls", "--runs", "2", "--profile", "small", "--duration", "200ms"}); err != nil {
		t.Fatal(err)
	}
}
