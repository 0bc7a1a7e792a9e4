package tui

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
)

// TestDraftsMoveFromRejectedNameToNewName covers a rejection at the start and during a session. Nothing is sent
// before the user confirms it.
func TestDraftsMoveFromRejectedNameToNewName(t *testing.T) {
	for name, inTalk := range map[string]bool{"at the start": false, "in the middle of a talk": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := chattest.ServeInBubble(t, "general", "go")
				f.Name = "A"
				a, until := newOfflineApp(t, "go", "")
				a.opts.Dial = f.Dial
				chattest.SaveProfile(t, f.Addr(), "A")
				a.st = state.State{Now: noon, Connect: state.Connect{Router: lineedit.NewInput(f.Addr()), Name: lineedit.NewInput("ada")}}
				f.Full = true
				if !inTalk {
					f.Refuse("ada")
				}
				a.start(f.Addr())
				if inTalk {
					until("in the room", func() bool { return a.chat.Session() != nil && a.st.Current().Joined })
					f.Refuse("ada")
				}
				until("refused", func() bool { return a.st.Page == state.PageConnect && a.st.Connect.Error != "" })
				synctest.Wait() // let the server process the old connection's input
				f.Mu.Lock()
				f.Full = false
				f.Mu.Unlock()
				if a.draw(); !strings.Contains(dump(a.screen.(tcell.SimulationScreen)), "the name ada belongs to somebody") || a.st.Connect.Field != state.FieldName {
					t.Errorf("the page says %+v", a.st.Connect)
				}
				a.typed("a word of the talk\nada2\n")
				until("in the room as ada2", func() bool { r := a.st.Current(); return a.chat.Session() != nil && r.Joined })
				r := a.st.Current()
				if a.st.User != "ada2" || r.Name != "go" || r.Draft.String() != "so " || len(r.Waiting) == 0 || r.Waiting[len(r.Waiting)-1].Reason != "written as ada" {
					t.Errorf("%s in #%s: draft %q, waiting %+v", a.st.User, r.Name, r.Draft.String(), r.Waiting)
				}
				if said := f.Texts(); len(said) != 0 {
					t.Errorf("sent without being asked: %q", said)
				}
				a.chat.Retry()
				until("sent", func() bool { return slices.Contains(f.Texts(), "meant for A") })

				before, err := profile.Open("ada@" + f.Addr())
				if err != nil {
					t.Fatal(err)
				}
				defer before.Close()
				kept, err := before.Load()
				if err != nil || len(kept.Outbox) == 0 {
					t.Errorf("of what ada wrote is kept %+v, %v", kept, err)
				}
				for _, m := range kept.Outbox {
					if m.Failed == "" {
						t.Errorf("sent again once the name is ada's: %+v", m)
					}
				}
			})
		})
	}
}

// TestChatKeysAreDroppedOnUnexpectedConnectPage matters because they would change the name, or quit.
func TestChatKeysAreDroppedOnUnexpectedConnectPage(t *testing.T) {
	f := chattest.Serve(t, "go")
	a, until := newOfflineApp(t, "go", f.Addr())
	a.opts.RunsCluster = true
	a.logIn(t, f)
	until("in the room", func() bool { return a.chat.Session() != nil && a.st.Current().Joined })
	if a.typed("who wants tea? "); a.shouldQuit() {
		t.Fatal("it ends in the middle of a talk")
	}
	f.Refuse("ada")
	until("refused", func() bool { return a.st.Page == state.PageConnect })
	shown := func() string { a.draw(); return dump(a.screen.(tcell.SimulationScreen)) }
	a.screen.(tcell.SimulationScreen).SetSize(40, 10)
	for _, key := range []tcell.Key{tcell.KeyEscape, tcell.KeyCtrlC, tcell.KeyCtrlC} {
		if press(a, key); a.shouldQuit() || !strings.Contains(shown(), "press Enter to continue") {
			t.Fatalf("after %s:\n%s", tcell.KeyNames[key], shown())
		}
	}
	if a.typed("yes\n"); a.st.Connect.Name.String() != "ada" || a.st.Connect.Busy {
		t.Errorf("the page has %+v", a.st.Connect)
	}
	a.screen.(tcell.SimulationScreen).SetSize(80, 24)
	for range 2 {
		a.quitting.askedAt = time.Time{}
		if press(a, tcell.KeyEscape); a.shouldQuit() || !strings.Contains(shown(), quitStopsCluster) {
			t.Errorf("it ends the cluster, or does not ask:\n%s", shown())
		}
		if a.typed("y"); strings.Contains(shown(), quitStopsCluster) || a.st.Connect.Name.String() != "ada" {
			t.Errorf("an answer that is none leads to\n%s", shown())
		}
	}
	if press(a, tcell.KeyEscape); !a.shouldQuit() {
		t.Error("it asks again what can still be read")
	}
}
