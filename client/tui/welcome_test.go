package tui

import (
	"strings"
	"testing"
	"testing/synctest"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
)

// TestGuestIsWelcomedAndCanRegister needs no restart.
func TestGuestIsWelcomedAndCanRegister(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "general")
		f.GiveNames("A", map[string]string{})
		a, shown := startOnDevice(t, f, t.TempDir(), "/connect\n", "\x7f\n")
		if got := shown(); !strings.Contains(got, "You are logged in as the guest") || !strings.Contains(got, "Type here and press Enter") || a.chat.Session().Own() {
			t.Errorf("as a guest:\n%s", got)
		}
		a.typed("/connect\nbob\n")
		a.until(t, "bob is told", func() bool { return strings.Contains(shown(), "bob is now registered to you") })
		if got := shown(); !a.chat.Session().Own() || strings.Contains(got, "You are logged in as the guest") {
			t.Errorf("as bob:\n%s", got)
		}
		a.leave(t)
	})
}

// TestUnclaimPromptsForAnotherName also checks that drafts carry over.
func TestUnclaimPromptsForAnotherName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "general")
		f.GiveNames("A", map[string]string{})
		a, shown := startOnDevice(t, f, t.TempDir())
		a.typed("/unclaim\n")
		a.until(t, "it is free", func() bool { return a.st.Page == state.PageConnect })
		if got := shown(); !strings.Contains(got, "ada is unregistered. Choose a username.") || profile.LastUser() != "" || len(f.Owners) != 0 {
			t.Errorf("%q is kept, and the page says\n%s", profile.LastUser(), got)
		}
		router := a.st.Connect.Router
		a.st.Notice, a.st.Connect.Router = "", lineedit.NewInput("https://chat.example.org")
		if got := shown(); !strings.Contains(got, "Which name") || strings.Contains(got, "guest") {
			t.Errorf("want no offer of a guest login at a URL, got\n%s", got)
		}
		a.st.Connect.Router = router
		a.typed("eda\n")
		a.until(t, "eda is told", func() bool { return strings.Contains(shown(), "eda is now registered to you") })
		a.leave(t)
	})
}

func TestTextTypedDuringUnclaimDoesNotBecomeTheName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "general")
		f.GiveNames("A", map[string]string{})
		a, shown := startOnDevice(t, f, t.TempDir())
		a.typed("/unclaim\nthan")
		a.until(t, "it is free", func() bool { return a.st.Page == state.PageConnect })
		a.typed("ks\n")
		if got := shown(); a.st.Connect.Busy || !a.st.Connect.Name.Empty() || !strings.Contains(got, "Which name do you want?") {
			t.Errorf("the page says\n%s", got)
		}
		a.typed("eda\n")
		a.until(t, "eda is told", func() bool { return strings.Contains(shown(), "eda is now registered to you") })
		a.leave(t)
	})
}
