package chat

import "testing"

func TestPushTokenIsNotKeptInInputHistory(t *testing.T) {
	for line, kept := range map[string]bool{"/phone :tk_a@ntfy.sh/t": false, "/phone ntfy.sh/t": true, "mail ada@example.org": true} {
		if got := !hasPushCredentials(line); got != kept {
			t.Errorf("%q is kept: %t, want %t", line, got, kept)
		}
	}
}
