package tui

import (
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func TestPushFailureIsReportedOnce(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState())
	defer s.Fini()
	for _, failure := range []string{"push fails", "push fails", "", "push fails"} {
		a.applySessionEvent(client.FactTold{Room: comms.PersonalRoom("ada"), Fact: comms.Fact{Key: comms.FactPushFailure, Value: failure}})
	}
	a.draw()
	if got := strings.Count(dump(s), "Your push fails."); got != 2 {
		t.Errorf("told %d times, want 2:\n%s", got, dump(s))
	}
}
