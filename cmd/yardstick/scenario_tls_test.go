package main

import (
	"os"
	"testing"
)

// TestTLSScenarioRuns runs the tls command briefly.
func TestTLSScenarioRuns(t *testing.T) {
	if testing.Short() || os.Getenv("PX_LONG") == "" {
		t.Skip("builds px and starts it four times: set PX_LONG=1")
	}
	if err := newApp().RunContext(t.Context(), []string{"yardstick", "tls", "--runs", "2", "--profile", "small", "--duration", "200ms"}); err != nil {
		t.Fatal(err)
	}
}
