package tui

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// settle runs all pending results. It requires a synctest bubble.
func (a *app) settle() {
	for synctest.Wait(); len(a.effects.Results) > 0; synctest.Wait() {
		(<-a.effects.Results)()
	}
}

// inTwoRooms returns ada's app in #go and #tea, with #go active.
func inTwoRooms(t *testing.T) *app {
	f := chattest.ServeInBubble(t, "go", "tea")
	f.Past = 300
	a, until := newOfflineApp(t, "go", f.Addr())
	a.opts.Dial = f.Dial
	a.st = a.st.Take("tea")
	a.probe().LogIn(f.Addr(), "ada", true)
	until("in both rooms", func() bool { return a.st.Room("go").Has(300) && a.st.Room("tea").Has(300) && a.st.Router.Up })
	a.settle() // otherwise the room list may arrive in the middle of a test
	return a
}

// TestLateResponseDoesNotRecreateRoom matters because the room may have been private.
func TestLateResponseDoesNotRecreateRoom(t *testing.T) {
	for what, ask := range map[string]func(*app){
		"a page": func(a *app) { a.probe().LoadScrolled(comms.History{Room: "tea", Before: 100, Limit: 10}) },
		"an answer": func(a *app) {
			a.st = a.st.Open("tea")
			a.probe().PrintResult(func(context.Context) (string, error) { return "it is so", nil })
			a.st = a.st.Open("go")
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			a := inTwoRooms(t)
			ask(a)
			a.st = a.st.Evict("tea")
			if a.settle(); a.st.Room("tea") != nil {
				t.Errorf("%s makes the room again", what)
			}
		})
	}
}

// TestBanHintAppearsOnlyInItsRoom matters because /clean would delete other messages in another room.
func TestBanHintAppearsOnlyInItsRoom(t *testing.T) {
	for open, actionable := range map[string]bool{"go": true, "tea": false} {
		synctest.Test(t, func(t *testing.T) {
			a := inTwoRooms(t)
			a.st = a.st.Update("go", func(r *state.Room) { r.Users = map[string]bool{"eve": true} })
			a.typed("/ban eve\n")
			a.probe().OpenRoom(open)
			if a.settle(); strings.HasPrefix(a.st.Notice, "/purge eve") != actionable {
				t.Errorf("in #%s it says %q", open, a.st.Notice)
			}
		})
	}
}

// TestNoHistoryLoadsAfterLogout has more missed records than the pending page holds.
func TestNoHistoryLoadsAfterLogout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := inTwoRooms(t)
		a.settle()
		a.st = a.st.LeaveUnread("tea", comms.Mark{Read: 50})
		a.probe().LoadMissed("tea", comms.MaxSeq, historyPage)
		a.probe().EndSession()
		a.settle()
	})
}

func TestBanOfUnseenNameWarns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := inTwoRooms(t)
		a.typed("/ban evve\n")
		if a.settle(); a.st.Notice != "evve has not been seen in this room; if you mistyped the name, /unban evve lifts the ban" {
			t.Errorf("it says %q", a.st.Notice)
		}
	})
}
