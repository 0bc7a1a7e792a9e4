package tui

import (
	"errors"
	"slices"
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

// TestFallbackServerIsSuggested applies if it responds and the last server does not.
func TestFallbackServerIsSuggested(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		last, f := chattest.ServeInBubble(t, "general"), chattest.ServeInBubble(t, "general")
		home := t.TempDir()
		a, _ := startOnDevice(t, last, home)
		a.leave(t)
		a, _ = newOfflineApp(t, "general", "")
		for _, v := range []string{"XDG_STATE_HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME"} {
			t.Setenv(v, home)
		}
		*a.probe().ProfileName, a.opts.Routers, a.opts.Dial, a.opts.FallbackRouter = "", []string{last.Addr()}, f.Dial, f.Addr()
		a.st = state.State{Now: noon, Connect: state.Connect{Router: lineedit.NewInput(last.Addr()), Name: lineedit.NewInput("ada")}}
		a.probe().Resume(last.Addr(), "ada")
		isNamed := func() bool {
			return slices.ContainsFunc(a.st.Current().Lines, func(l state.Line) bool { return strings.Contains(l.DisplayText(), "use /connect "+f.Addr()) })
		}
		a.until(t, "it is named", isNamed)
		a.st.Page = state.PageConnect // as for a new user
		a.probe().LoginFailed(errors.New("nobody answers"))
		a.until(t, "the page names it, too", func() bool { return a.st.Connect.Router.String() == f.Addr() })
		a.st.Page = state.PageChat
		a.typed("/connect " + f.Addr() + "\n\n")
		a.until(t, "there", func() bool { return a.chat.Session() != nil && a.st.Current().Joined })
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
