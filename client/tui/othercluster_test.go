package tui

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// saveProfile saves a profile of ada's for a cluster, with a read message, an unsent message and a draft.
func saveProfile(t *testing.T, addr, cluster string) {
	t.Helper()
	p, err := profile.Open("ada@" + addr)
	if err != nil {
		t.Fatal(err)
	}
	p.SetCluster(cluster)
	if err := errors.Join(
		p.Save(state.Saved{
			User: "ada", Active: "go", Rooms: map[string]state.SavedRoom{"go": {Joined: true, Place: 1, Draft: "so "}},
			Outbox: []state.SavedMessage{{Room: "go", ID: "old.1", Text: "meant for A"}},
		}),
		p.SaveRoom("go", []comms.Record{{Kind: comms.KindMessage, Seq: 1, User: "bob", Content: "said in A"}}, 1),
		p.Close(), profile.SetPlace(addr, []string{addr}, cluster),
	); err != nil {
		t.Fatal(err)
	}
}

// TestDifferentClusterAtSameAddress expects nothing of the first cluster to be shown as the second's or sent to it,
// including what the user is typing. All of it returns with the first cluster.
func TestDifferentClusterAtSameAddress(t *testing.T) {
	f := chattest.Serve(t, "general", "go")
	start := func() (a *app, until func(string, func() bool)) {
		a, until = newOfflineApp(t, "go", "")
		a.st, *a.probe().ProfileName, a.opts.Routers = state.State{Now: noon, Connect: state.Connect{Router: lineedit.NewInput(f.Addr())}}, "", []string{f.Addr()}
		return a, until
	}
	f.Name = "B"
	a, until := start()
	home := os.Getenv("XDG_STATE_HOME")
	saveProfile(t, f.Addr(), "A")
	drawn := func() string { a.draw(); return dump(a.screen.(tcell.SimulationScreen)) }
	a.probe().Resume(f.Addr(), "ada")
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
	a.probe().ForgetClosed()

	f.Mu.Lock()
	f.Name, f.Said = "A", nil
	f.Mu.Unlock()
	b, until := start()
	t.Setenv("XDG_STATE_HOME", home) // the same user's
	b.probe().Resume(f.Addr(), "ada")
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

func TestGuestDoesNotSendPreviousUsersMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "general", "go")
		f.Name = "A"
		a, until := newOfflineApp(t, "go", "")
		a.opts.Dial = f.Dial
		saveProfile(t, f.Addr(), "A")
		a.probe().OpenProfile(f.Addr(), "ada")
		a.st.Page = state.PageConnect // her name was rejected
		a.probe().LogIn(f.Addr(), "", false)
		until("in a room", func() bool { r := a.st.Current(); return r != nil && r.Joined })
		if a.st.Active != "general" || a.probe().Profile != nil || len(f.Texts()) > 0 {
			t.Errorf("in #%s, %q was said", a.st.Active, f.Texts())
		}
	})
}

// TestDroppedKeysHintStaysVisible includes times when there is another notice.
func TestDroppedKeysHintStaysVisible(t *testing.T) {
	for _, notice := range []string{"room #general does not exist; /create general creates it", strings.Repeat("many words ", 50)} {
		a, s := newTestApp(t, 80, 24, chatState())
		defer s.Fini()
		*a.probe().StaleInput = true
		a.Say("%s", notice)
		a.typed("/create general")
		if a.draw(); !strings.Contains(dump(s), "press Enter to continue") || !strings.Contains(dump(s), notice[:30]) {
			t.Errorf("on the screen:\n%s", dump(s))
		}
		a.typed("\nx")
		if a.draw(); strings.Contains(dump(s), "press Enter to continue") || a.st.Current().Draft.String() != "x" {
			t.Errorf("behind it:\n%s", dump(s))
		}
	}
}

// foreign returns the events of a session with two routers: one belongs to another cluster, and the other is down.
func foreign() []client.Event {
	other, dead := client.RouterLink{Addr: "r:1", Err: client.ErrAnotherCluster}, client.RouterLink{Addr: "r:2", Err: errors.New("refused")}
	return []client.Event{client.RouterLink{Addr: "r:1", Up: true}, dead, dead, other, other, dead, other, dead, client.RouterLink{Addr: "r:2", Up: true}, other}
}

// TestForeignClusterIsReportedOnce also checks that it stays in the status line.
func TestForeignClusterIsReportedOnce(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState())
	defer s.Fini()
	said := 0
	for i, e := range foreign() {
		a.st.Notice = ""
		if a.applySessionEvent(e); a.st.Notice != "" {
			said++
		}
		status := a.st.Status(a.st.Current(), 80, false)
		if away := i >= 3 && i != 8; strings.Contains(status, "different cluster at r:1") != away || away && strings.Contains(status, "no router") {
			t.Errorf("behind the %d. event: %q", i, status)
		}
	}
	if said != 2 {
		t.Errorf("it was said %d times", said)
	}
}
