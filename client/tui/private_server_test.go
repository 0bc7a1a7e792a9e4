package tui

import (
	"strings"
	"testing"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

func TestConnectPageExplainsInvitationsOnAPrivateServer(t *testing.T) {
	for _, taken := range []string{"", "tia"} {
		a, s := newTestApp(t, 80, 24, state.State{Connect: state.Connect{Error: "private", Taken: taken, Reason: comms.ReasonPrivate}})
		a.draw()
		s.Show()
		if got := dump(s); !strings.Contains(got, "invitation link") || strings.Contains(got, "another username") {
			t.Errorf("after the name %q:\n%s", taken, got)
		}
		s.Fini()
	}
}
