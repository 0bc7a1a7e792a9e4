package chat

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// inTwoRooms returns ada's front end in #go and #tea, with #go active.
func inTwoRooms(t *testing.T) *frontEnd {
	return inTwoRoomsOf(t, chattest.ServeInBubble(t, "go", "tea"))
}

func inTwoRoomsOf(t *testing.T, f *chattest.Server) *frontEnd {
	f.Past = 300
	a, until := newOfflineFrontEnd(t, "go", f.Addr())
	a.opts.Dial = f.Dial
	a.st = a.st.Take("tea")
	a.logIn(f.Addr(), "ada", true)
	until("in both rooms", func() bool { return a.st.Room("go").Has(300) && a.st.Room("tea").Joined && a.st.Router.Up })
	a.settle() // otherwise the room list may arrive in the middle of a test
	return a
}

// TestLateResponseDoesNotRecreateRoom matters because the room may have been private.
func TestLateResponseDoesNotRecreateRoom(t *testing.T) {
	for what, ask := range map[string]func(*frontEnd){
		"a page": func(a *frontEnd) {
			a.history.loadScrolled(comms.History{Room: "tea", Before: 100, Limit: 10}, func() {})
		},
		"an answer": func(a *frontEnd) {
			a.st = a.st.Open("tea")
			a.printResult(func(context.Context) (string, error) { return "it is so", nil })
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
			a.st = a.st.Update("go", func(r *state.Room) { r.Users = state.Names{"eve"} })
			a.typed("/ban eve\n")
			a.openRoom(open)
			if a.settle(); strings.HasPrefix(a.st.Notice, "/purge eve") != actionable {
				t.Errorf("in #%s it says %q", open, a.st.Notice)
			}
		})
	}
}

// TestNoHistoryLoadsAfterLogout has more missed records than the pending page holds.
func TestNoHistoryLoadsAfterLogout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go", "tea")
		a := inTwoRoomsOf(t, f)
		requests := func() int {
			f.Mu.Lock()
			defer f.Mu.Unlock()
			return len(f.Asked)
		}
		before := requests()
		a.st = a.st.LeaveUnread("tea", comms.Mark{Read: 50})
		a.history.loadMissed("tea", comms.MaxSeq, historyPage)
		synctest.Wait() // The first page has arrived, but has not been applied.
		a.endSession()
		a.settle()
		if got := requests() - before; got != 1 {
			t.Errorf("got %d history requests, want only the one from before the logout", got)
		}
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

func TestRequestsTimeOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newFrontEnd(t, chatState())
		a.effects.Ctx, a.effects.Results = t.Context(), make(chan func(), 1)
		began := time.Now()
		a.effects.Request(func(ctx context.Context) func() {
			<-ctx.Done()
			return func() { a.showError(fmt.Errorf("ask the owner: %w", ctx.Err())) }
		})
		(<-a.effects.Results)()
		if took := time.Since(began); a.st.Notice != "timed out: the cluster did not respond" || took > 6*time.Second {
			t.Errorf("after %s: %q", took, a.st.Notice)
		}
	})
}

// TestLateResponseDoesNotNavigateAfterAKey covers a created room and a loaded message.
func TestLateResponseDoesNotNavigateAfterAKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, until := inRooms(t, chattest.ServeInBubble(t, "go"), "go")
		a.typed("/create tea\n")
		until("#tea is open", func() bool { return a.st.Active == "tea" && a.st.Current().Joined })
		a.typed("/create milk\nso")
		until("#milk is there", func() bool { return a.st.Notice == "created #milk; /join milk opens it" })
		if r := a.st.Current(); r.Name != "tea" || r.Draft.String() != "so" {
			t.Errorf("in #%s, with %q", r.Name, r.Draft.String())
		}
		a.st = a.st.Apply(testMessage("tea", "bob", "far ahead", 50))
		a.edit(func(in lineedit.Input) lineedit.Input { return in.Set("/goto 7") })
		a.typed("\nwell")
		until("it is loaded", func() bool { return a.st.Notice == "the message is now loaded; use /goto 7 in #tea to show it" })
		if r := a.st.Current(); !r.AtEnd() || r.Draft.String() != "well" {
			t.Errorf("scrolled to %d, with %q", r.Scroll, r.Draft.String())
		}
	})
}
