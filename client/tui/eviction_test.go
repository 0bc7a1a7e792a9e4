package tui

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

const board = "board~k3f9q2x7"

// inBoard returns an app with an active private room. Both that room and #go have a message number 1.
func inBoard(t *testing.T) *app {
	a, _ := newOfflineApp(t, "go", "nowhere:1")
	for _, room := range []string{"go", board} {
		a.st = a.st.Apply(client.Joined{Room: room, Users: []string{"ada", "bob"}, Count: 2}).Open(room)
		a.st = a.st.Apply(testMessage(room, "bob", "the plan for "+a.st.Label(room), 1))
	}
	return a
}

// roomClosures returns the ways in which the active room closes without a key press on this client.
func roomClosures() map[string]func(a *app) {
	return map[string]func(a *app){
		"put out": func(a *app) {
			a.applySessionEvent(client.Left{Room: board, Err: &client.RefusedError{Code: comms.CodeNoRoom, Message: "no such room"}})
		},
		"left with another client": func(a *app) {
			a.st = a.st.Leave(board)
			a.applySessionEvent(client.Left{Room: board})
		},
	}
}

func TestInputForClosedRoomReachesNoOtherRoom(t *testing.T) {
	for way, leave := range roomClosures() {
		for typing, begin := range map[string]func(a *app){
			"a message":    func(a *app) { a.typed("the password is hun") },
			"line by line": func(a *app) { a.typed("the next line has the password\n") },
			"nothing yet":  func(*app) {},
			"a search":     func(a *app) { a.chat.Search().Open(chat.InRoom); a.typed("hun") },
			"in a paste":   func(a *app) { a.handleTerminalEvent(tcell.NewEventPaste(true)); a.typed("the password is hun") },
		} {
			t.Run(way+", "+typing, func(t *testing.T) {
				a := inBoard(t)
				begin(a)
				leave(a)
				a.typed("ter2")
				a.draw()
				if shown := dump(a.screen.(tcell.SimulationScreen)); a.st.Active != "go" || !strings.Contains(shown, "#board") || !strings.Contains(shown, "Esc returns to #go") {
					t.Errorf("in #%s:\n%s", a.st.Active, shown)
				}
				a.handleTerminalEvent(tcell.NewEventPaste(false))
				a.typed("\nand more\n")
				press(a, tcell.KeyEscape)
				a.typed("hello\n")
				if kept := fmt.Sprint(a.st.Pending.NotSent()); !strings.Contains(kept, "ter2") || !strings.Contains(kept, "and more") {
					t.Errorf("listed as not sent: %s", kept)
				}
				if said := a.st.Current().Waiting; len(said) != 1 || said[0].Content != "hello" {
					t.Errorf("#go gets %+v", said)
				}
			})
		}
	}
}

func TestInterruptKeepsOtherRoomsDraft(t *testing.T) {
	for way, leave := range roomClosures() {
		a := inBoard(t)
		a.st = a.st.Update("go", func(r *state.Room) { r.Draft = lineedit.NewInput("a draft") })
		a.typed("the password is hun")
		leave(a)
		if press(a, tcell.KeyCtrlC); a.shouldQuit() || a.st.Active != "go" || a.st.Current().Draft.String() != "a draft" {
			t.Errorf("%s: in #%s, the line is %q", way, a.st.Active, a.st.Current().Draft.String())
		}
	}
}

// TestSearchResultsOfClosedRoomAreRemoved matters because they may be private, and their numbers mean other messages
// elsewhere.
func TestSearchResultsOfClosedRoomAreRemoved(t *testing.T) {
	for way, leave := range roomClosures() {
		t.Run(way, func(t *testing.T) {
			a := inBoard(t)
			a.chat.Search().Open(chat.InRoom)
			a.typed("plan")
			leave(a)
			a.draw()
			if shown := dump(a.screen.(tcell.SimulationScreen)); strings.Contains(shown, "the plan for #board") || a.st.Overlay != state.OverlayNone {
				t.Errorf("on the screen:\n%s", shown)
			}
			if a.typed("\n"); a.st.Active != "go" || a.st.Chosen != 0 {
				t.Errorf("in #%s, #%d is chosen", a.st.Active, a.st.Chosen)
			}
		})
	}
}

func TestLeaveOpensTheNextRoomAtOnce(t *testing.T) {
	f := chattest.Serve(t, "go", "tea")
	a, until := inRooms(t, f, "go", "tea")
	a.typed("/part\nand ")
	if a.st.Active != "go" {
		t.Errorf("#%s is open", a.st.Active)
	}
	until("the shard has confirmed", func() bool { return !a.st.Room("tea").Joined })
	a.typed("hello")
	if got := a.st.Current().Draft.String(); got != "and hello" {
		t.Errorf("the line is %q", got)
	}
}
