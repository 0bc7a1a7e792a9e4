package tui

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
)

// startOnDevice starts the client on one of ada's devices, and waits until she is in a room or the connect page prompts her.
// shown returns the screen's text. It requires a synctest bubble.
func startOnDevice(t *testing.T, f *chattest.Server, home string, keys ...string) (a *app, shown func() string) {
	t.Helper()
	a, until := newOfflineApp(t, "general", "")
	for _, v := range []string{"XDG_STATE_HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME"} {
		t.Setenv(v, home)
	}
	a.st = state.State{Now: noon, Connect: state.Connect{Router: lineedit.NewInput(f.Addr()), Name: lineedit.NewInput("ada"), Field: state.FieldName}}
	a.opts.Routers, a.opts.Dial, a.opts.RunsCluster = []string{f.Addr()}, f.Dial, f.Own
	settled := func() bool {
		return a.chat.Session() != nil && a.st.Current().Joined || a.st.Page == state.PageConnect && !a.st.Connect.Busy
	}
	if profile.LastUser() != "" {
		a.start(f.Addr())
	} else {
		a.typed("\n")
	}
	until("it is there", settled)
	a.settle()
	for _, text := range keys {
		a.typed(text)
		until("it has done what was typed", settled)
		a.settle()
	}
	return a, func() string {
		a.draw()
		return strings.Join(strings.Fields(dump(a.screen.(tcell.SimulationScreen))), " ")
	}
}

// leave closes the session and the profile.
func (a *app) leave(t *testing.T) {
	t.Helper()
	if _, err := a.chat.Close(); err != nil {
		t.Error(err)
	}
}

// TestFirstLoginRegistersTheName also checks that the user is told only once.
func TestFirstLoginRegistersTheName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "general")
		f.GiveNames("A", map[string]string{})
		home := t.TempDir()
		const news = "ada is now registered to you"
		a, shown := startOnDevice(t, f, home)
		if got := shown(); !strings.Contains(got, news) || !a.chat.Session().Own() {
			t.Errorf("at first:\n%s", got)
		}
		a.leave(t)
		a, shown = startOnDevice(t, f, home)
		if got := shown(); strings.Contains(got, news) || strings.Contains(got, "/claim") || !a.chat.Session().Own() {
			t.Errorf("the next time:\n%s", got)
		}
		a.leave(t)

		f.Code = "k7m2-9qxe-hz3t"
		a, shown = startOnDevice(t, f, t.TempDir())
		if got := shown(); !strings.Contains(got, "run /device where you are logged in") || a.chat.Session() != nil {
			t.Errorf("on another computer:\n%s", got)
		}
		a.leave(t)
		a, shown = startOnDevice(t, f, t.TempDir(), "k7m2-9qxe-hz3x\n", "\x7f")
		if got := shown(); !strings.Contains(got, "no: bad_code") || a.chat.Session() != nil {
			t.Errorf("with a wrong code:\n%s", got)
		}
		a.leave(t)
		for _, keys := range []string{"k7m2-9qxe-hz3t\n", "ada k7m2-9qxe-hz3t\n", "Ada K7M2 9QXE HZ3T\n"} {
			f.Code = "k7m2-9qxe-hz3t"
			a, shown = startOnDevice(t, f, t.TempDir(), keys)
			if got := shown(); !strings.Contains(got, "logged in as ada on this device") || a.chat.Session() == nil || !a.chat.Session().Own() {
				t.Errorf("with the code, typed as %q:\n%s", keys, got)
			}
			a.leave(t)
		}
	})
}

// TestAccountNoticeFollowsTheHistory checks that the notice is the last line, where it is visible.
func TestAccountNoticeFollowsTheHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "general")
		f.GiveNames("A", map[string]string{})
		f.Past = 60
		a, shown := startOnDevice(t, f, t.TempDir())
		a.until(t, "the messages are there", func() bool { return a.st.Current().Has(60) })
		if got := shown(); !strings.Contains(got, "ada is now registered to you") || !strings.Contains(got, "message 60") {
			t.Errorf("got\n%s", got)
		}
		a.leave(t)
	})
}

// TestRegistrationWithLostResponse covers a registration that succeeded without a response, as in a cluster that is
// starting. Only its key can log in then.
func TestRegistrationWithLostResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "general")
		f.GiveNames("A", map[string]string{})
		f.Mute = true
		a, shown := startOnDevice(t, f, t.TempDir())
		if got := shown(); a.chat.Session() == nil || !a.chat.Session().Own() || !strings.Contains(got, "ada is now registered to you") {
			t.Errorf("got\n%s", got)
		}
		a.leave(t)
	})
}

// TestFormerGuestIsAskedOnceToRegister covers a name that other programs may be using.
func TestFormerGuestIsAskedOnceToRegister(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "general")
		f.Name = "A"
		home := t.TempDir()
		const question = "To make ada your account"
		see := func(when string, asked bool, keys ...string) *app {
			t.Helper()
			a, shown := startOnDevice(t, f, home, keys...)
			if got := shown(); strings.Contains(got, question) != asked {
				t.Errorf("%s:\n%s", when, got)
			}
			return a
		}
		see("in a cluster without names", false).leave(t)
		f.GiveNames("A", map[string]string{})
		see("once it has names", true).leave(t)
		see("the next time", false).leave(t)
		a := see("when she wants it", false, "/claim\n")
		if a.chat.Session() == nil || !a.chat.Session().Own() {
			t.Errorf("it is not hers; the notice is %q", a.st.Notice)
		}
		a.leave(t)
	})
}

func TestKeyIsUsedAtNewAddressOnlyAfterConfirmation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		known, moved := chattest.ServeInBubble(t, "general"), chattest.ServeInBubble(t, "general")
		known.GiveNames("A", map[string]string{})
		moved.GiveNames("A", nil)
		home := t.TempDir()
		a, _ := startOnDevice(t, known, home)
		a.leave(t)
		moved.GiveNames("A", map[string]string{"ada": known.Owners["ada"]})
		a, shown := startOnDevice(t, moved, home, "no\n")
		if got := shown(); a.chat.Session() != nil || strings.Contains(got, "looks like") || !strings.Contains(got, "Choose another username") {
			t.Errorf("after n:\n%s", got)
		}
		a.leave(t)
		a, shown = startOnDevice(t, moved, home)
		if got := shown(); a.chat.Session() != nil || !strings.Contains(got, "This looks like the cluster that you use at "+known.Addr()) {
			t.Errorf("at the new address:\n%s", got)
		}
		a.leave(t)
		a, shown = startOnDevice(t, moved, home, "y\n")
		if got := shown(); a.chat.Session() == nil || !a.chat.Session().Own() {
			t.Errorf("after y:\n%s", got)
		}
		a.leave(t)
		if a, shown = startOnDevice(t, moved, home); a.chat.Session() == nil || !a.chat.Session().Own() {
			t.Errorf("the next time:\n%s", shown())
		}
		a.leave(t)
		home, moved.Own = t.TempDir(), true
		delete(known.Owners, "ada")
		a, _ = startOnDevice(t, known, home)
		a.leave(t)
		moved.GiveNames("A", map[string]string{"ada": known.Owners["ada"]})
		if a, shown = startOnDevice(t, moved, home); a.chat.Session() == nil || !a.chat.Session().Own() {
			t.Errorf("where the cluster runs in the client's process:\n%s", shown())
		}
		a.leave(t)
	})
}
