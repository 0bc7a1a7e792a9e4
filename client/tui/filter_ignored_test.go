package tui

import (
	"strings"
	"testing"
	"time"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// ignoring returns the fact that ignores a user.
func ignoring(user string) []comms.Fact {
	return []comms.Fact{{Key: comms.FactIgnored + user, Value: "yes"}}
}

func TestOlderPagesReplaceIgnoredMessages(t *testing.T) {
	f := chattest.Serve(t, "go")
	f.Past = 300
	a, until := newOfflineApp(t, "go", f.Addr())
	a.logIn(t, f)
	until("loaded", func() bool { return a.st.Current().Has(300) })
	a.st = a.st.WithPersonal(ignoring("bob"))
	until("all that was said before", func() bool {
		a.draw()
		a.chat.Maintain()
		return a.st.Current().Oldest() == 1
	})
	f.Mu.Lock()
	defer f.Mu.Unlock()
	if len(f.Asked) > 4 {
		t.Errorf("it asked %d times for 3 pages", len(f.Asked))
	}
}

// TestMentionsByIgnoredUsersDoNotCount includes mentions from before the user was ignored.
func TestMentionsByIgnoredUsersDoNotCount(t *testing.T) {
	call := testMessage("go", "eve", "ada: buy a watch", 3)
	a, s := newTestApp(t, 200, 50, chatState().Apply(call))
	defer s.Fini()
	if a.draw(); !strings.Contains(dump(s), "buy a watch") {
		t.Fatalf("it is not there:\n%s", dump(s))
	}
	a.st = a.st.WithPersonal(ignoring("eve"))
	if a.draw(); strings.Contains(dump(s), "buy a watch") {
		t.Errorf("it stays:\n%s", dump(s))
	}
}

func TestExitMessageTellsGuestOfLostMessages(t *testing.T) {
	a, s := newTestApp(t, 80, 24, state.State{})
	defer s.Fini()
	a.st = state.State{Now: noon}.Restore(state.Saved{Outbox: []state.SavedMessage{{Room: "go", ID: "1", Text: "hello"}}})
	a.st.Now = noon.Add(time.Minute)
	if got := a.chat.UnsentText(); got != "unsent messages lost: 1\n" {
		t.Errorf("the last line is %q", got)
	}
}
