package chat

import (
	"strings"
	"testing"
	"testing/synctest"

	"positivity-exchange/comms"
)

func TestStarOnARoomInASection(t *testing.T) {
	for line, want := range map[string]struct{ prints, value string }{
		"/star":     {"moved from “Work” to Starred", "yes"},
		"/star off": {"has no star", "Work"},
	} {
		synctest.Test(t, func(t *testing.T) {
			a, _ := startWithAccount(t)
			key := comms.FactStar + a.st.Active
			a.st = a.st.WithFact(comms.Fact{Key: key, Value: "Work"})
			if got := a.outputOf(line); !strings.Contains(got, want.prints) {
				t.Errorf("%s printed %q, want %q", line, got, want.prints)
			}
			if got := a.st.Personal.Value(key); got != want.value {
				t.Errorf("after %s, the value is %q, want %q", line, got, want.value)
			}
		})
	}
}
