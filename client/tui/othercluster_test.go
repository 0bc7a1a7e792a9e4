package tui

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// TestDifferentClusterAtSameAddress expects nothing of the first cluster to be shown as the second's or sent to it,
// including what the user is typing. All of it returns with the first cluster.
func TestDifferentClusterAtSameAddress(t *testing.T) {
	f := chattest.Serve(t, "general", "go")
	start := func() (a *app, until func(string, func() bool)) {
		a, until = newOfflineApp(t, "go", "")
		a.st = state.State{Now: noon}
		return a, until
	}
	f.Name = "B"
	a, until := start()
	home := os.Getenv("XDG_STATE_HOME")
	chattest.SaveProfile(t, f.Addr(), "A")
	drawn := func() string { a.draw(); return dump(a.screen.(tcell.SimulationScreen)) }
	a.start(f.Addr())
	if got := drawn(); !strings.Contains(got, "said in A") {
		t.Errorf("before any answer:\n%s", got)
	}
	a.typed("half a ")
	until("in the other's room", func() bool { r := a.st.Current(); return r != nil && r.Joined })
	if got := drawn(); strings.Contains(got, "in A") || strings.Contains(got, "half") || !strings.Contains(got, "the cluster at "+f.Addr()+" was replaced") || !strings.Contains(got, "press Enter to continue") || a.st.Active != "general" {
		t.Errorf("in #%s:\n%s", a.st.Active, got)
	}
	a.handleTerminalEvent(tcell.NewEventPaste(true))
	a.typed("pasted\n")
	a.handleTerminalEvent(tcell.NewEventPaste(false))
	a.typed("sentence\nfor B\n")
	until("the message is stored", func() bool { r := a.st.Current(); return len(r.Waiting) == 0 && r.Last == 1 })
	if said := f.Texts(); !slices.Equal(said, []string{"for B"}) {
		t.Errorf("the other one heard %q", said)
	}
	ctx, cancel := context.WithCancel(t.Context())
	if err := a.saveAndStop(cancel); err != nil || ctx.Err() == nil {
		t.Fatal(err)
	}

	f.Mu.Lock()
	f.Name, f.Said = "A", nil
	f.Mu.Unlock()
	b, until := start()
	t.Setenv("XDG_STATE_HOME", home) // the same user's
	b.start(f.Addr())
	until("in the first one's room", func() bool {
		r := b.st.Current()
		return r != nil && r.Joined && len(r.Waiting) == 0 && b.chat.Session() != nil
	})
	if r := b.st.Current(); r.Name != "go" || r.Draft.String() != "so half a " {
		t.Errorf("in #%s, with %q", r.Name, r.Draft.String())
	}
	if said := f.Texts(); !slices.Equal(said, []string{"meant for A"}) {
		t.Errorf("the first one heard %q", said)
	}
}

func TestFailedDestinationStaysVisibleBesideANotice(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState())
	defer s.Fini()
	a.st = a.st.Open("lost")
	a.applySessionEvent(client.Left{Room: "lost", Err: &client.RefusedError{Code: comms.CodeNoRoom}})
	a.typed("hello")
	a.Say("%s", strings.Repeat("many words ", 50))
	a.draw()
	for _, want := range []string{"room #lost does not exist", "Esc returns to #general", "many words"} {
		if !strings.Contains(dump(s), want) {
			t.Errorf("%q is not on the screen:\n%s", want, dump(s))
		}
	}
}
