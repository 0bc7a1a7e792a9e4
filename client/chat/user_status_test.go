package chat

import (
	"context"
	"slices"
	"testing"
	"time"

	"positivity-exchange/client"
)

func TestAwayIsReportedOnChangeAndAfterRejoin(t *testing.T) {
	effects := &Effects{Ctx: t.Context(), Results: make(chan func())}
	var reporter AwayReporter
	var sent []bool
	update := func(idle time.Duration, want ...bool) {
		t.Helper()
		sent = nil
		reporter.Update(idle, effects, func(_ context.Context, away bool) error { sent = append(sent, away); return nil })
		if reporter.sending {
			(<-effects.Results)()
		}
		if !slices.Equal(sent, want) {
			t.Errorf("idle for %v: sent %v, want %v", idle, sent, want)
		}
	}
	reporter.Observe(client.Joined{})
	update(idleAfter - 1)
	update(idleAfter, true)
	update(time.Hour)
	reporter.Observe(client.FactTold{Clients: 1})
	update(time.Hour, true)
	update(0, false)
	update(time.Second)
}
