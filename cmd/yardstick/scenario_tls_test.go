package main

import (
	"testing"

	"positivity-exchange/resources/testlevel"
)

// TestLongTLSScenarioRuns runs the tls command briefly.
func TestLongTLSScenarioRuns(t *testing.T) {
	testlevel.Long(t)
	if err := newApp().RunContext(t.Context(), []string{"yardstick", "tls", "--runs", "2", "--profile", "small", "--duration", "200ms"}); err != nil {
		t.Fatal(err)
	}
}
