package chat

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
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
