package tui

import (
	"strings"
	"testing"

	"positivity-exchange/client/access"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/tui/internal/canvas"
)

func TestCommandsInNoticesNameTheCurrentCluster(t *testing.T) {
	const notice = "an operator could make you one: px room general owner ada; px status may say why; px client --connect"
	for _, c := range []struct{ routers, trust, want string }{
		{"localhost:8080", "", "px room "},
		{"127.0.0.1", "", "px room "},
		{"127.0.0.1:36667", "", "px room --router 127.0.0.1:36667 general owner ada; px status --router 127.0.0.1:36667 may say why; px client --connect"},
		{"chat.example.org", profile.TrustSystem, "px room --router chat.example.org --tls general"},
		{"h", "/my ca.pem", "px room --router h --tls-ca '/my ca.pem' general"},
		{"[::1]:8080,two:1", "/etc/ca.pem", "px room --router [::1]:8080,two:1 --tls-ca /etc/ca.pem general"},
	} {
		if got := access.RewriteCommands("", c.routers, c.trust, notice); !strings.Contains(got, c.want) || strings.Contains(c.want, "--router") != strings.Contains(got, "--router") {
			t.Errorf("%s: %s", c.routers, got)
		}
	}
	if got, want := access.RewriteCommands("./px", "h:1", "", "use px people on"), "use ./px people --router h:1 on"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestHintsAreOmittedRatherThanTruncated includes phone-sized windows.
func TestHintsAreOmittedRatherThanTruncated(t *testing.T) {
	own := testMessage("general", "ada", "a typo", 5)
	own.Mine, own.Own = true, true
	a, s := newTestApp(t, 44, 22, chatState().Apply(own))
	defer s.Fini()
	a.draw()
	for range 4 { // the user's own message, then others
		a.selectNext(-1)
		if hint, width := a.selectionHint(statusWidth(44)), statusWidth(44); hint == "" || canvas.TextWidth(hint) > width {
			t.Errorf("at #%d: %q", a.st.Chosen, hint)
		}
	}
}
