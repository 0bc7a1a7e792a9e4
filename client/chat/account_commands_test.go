package chat

import (
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

func TestAccountCommandsRejectGuestsAndOfflineUsers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		guest, _ := inRooms(t, chattest.ServeInBubble(t, "go"), "go")
		offline := newFrontEnd(t, chatState())
		for _, line := range []string{
			"/device", "/webhook", "/push", "/delete-account", "/invite-code list", "/invite-code revoke abc",
		} {
			for a, want := range map[*frontEnd]string{guest: "requires an account", offline: "try again after reconnecting"} {
				if a.Run(line, a) {
					t.Errorf("%s was accepted, want %q", line, want)
				} else if !strings.Contains(a.st.Notice, want) {
					t.Errorf("%s: the notice is %q, want %q", line, a.st.Notice, want)
				}
			}
		}
	})
}

func TestUnregisteringFreesTheNameAndAsksForAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "general")
		f.GiveNames("A", map[string]string{})
		a := startOnDevice(t, f, t.TempDir())
		a.typed("/unregister\n")
		a.until(t, "on the connect page", func() bool { return a.st.Page == state.PageConnect })
		if want := "ada is unregistered. Choose a username."; a.st.Notice != want {
			t.Errorf("the notice is %q, want %q", a.st.Notice, want)
		}
		a.typed("mia\n")
		a.until(t, "logged in", func() bool { return a.session != nil })
		f.Mu.Lock()
		defer f.Mu.Unlock()
		if got := slices.Collect(maps.Keys(f.Owners)); !slices.Equal(got, []string{"mia"}) {
			t.Errorf("the accounts are %q, want only mia", got)
		}
	})
}

func TestFirstRegistrationIsRepeatedAfterATimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "general")
		f.GiveNames("A", map[string]string{})
		ready := time.Now().Add(registerTimeout)
		f.Override = func(c comms.Command) comms.Event {
			if hello, _ := c.(comms.Hello); hello.Claim && time.Now().Before(ready) {
				return comms.Error{Code: comms.CodeNotReady, Message: "starting"}
			}
			return nil
		}
		a := startOnDevice(t, f, t.TempDir())
		a.until(t, "the registration", func() bool { return a.hasLocalLine("general", "ada is now registered to you") })
	})
}

func TestFirstLoginBeforeTheFirstShardRegistersLater(t *testing.T) {
	for failures, want := range map[int32]string{1: "ada is now registered to you", 2: "use /register"} {
		synctest.Test(t, func(t *testing.T) {
			f := chattest.ServeInBubble(t, "general")
			f.GiveNames("A", map[string]string{})
			var attempts atomic.Int32
			f.Override = func(c comms.Command) comms.Event {
				if hello, _ := c.(comms.Hello); hello.Claim && attempts.Add(1) <= failures {
					return comms.Welcome{Version: comms.Version, Session: "s", User: "ada", Ticket: "t", Cluster: "A", Names: true}
				}
				return nil
			}
			a := startOnDevice(t, f, t.TempDir())
			a.until(t, want, func() bool { return a.hasLocalLine("general", want) })
			if got, want := a.session.Own(), failures == 1; got != want {
				t.Errorf("after %d failures: registered is %t, want %t", failures, got, want)
			}
		})
	}
}
