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

// settle takes all answers that are under way. The test runs in a bubble.
func (a *app) settle() {
	for synctest.Wait(); len(a.effects.Results) > 0; synctest.Wait() {
		(<-a.effects.Results)()
	}
}

// inTwoRooms is ada in #go and #tea, with the first open.
func inTwoRooms(t *testing.T) *app {
	f := chattest.ServeInBubble(t, "go", "tea")
	f.Past = 300
	a, until := visiting(t, "go", f.Addr())
	a.opts.Dial = f.Dial
	a.st = a.st.Take("tea")
	a.probe().LogIn(f.Addr(), "ada", true)
	until("in both rooms", func() bool { return a.st.Room("go").Has(300) && a.st.Room("tea").Has(300) && a.st.Router.Up })
	a.settle() // else the list of all rooms may come after what a test does
	return a
}

// TestALateAnswerMakesNoRoom that is gone since the question: it may have been private.
func TestALateAnswerMakesNoRoom(t *testing.T) {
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

// TestWhatABanOffersIsForItsRoom: in another one, /clean would delete other messages.
func TestWhatABanOffersIsForItsRoom(t *testing.T) {
	for open, actionable := range map[string]bool{"go": true, "tea": false} {
		synctest.Test(t, func(t *testing.T) {
			a := inTwoRooms(t)
			a.st = a.st.Update("go", func(r *state.Room) { r.Users = map[string]bool{"eve": true} })
			a.typed("/ban eve\n")
			a.probe().OpenRoom(open)
			if a.settle(); strings.HasPrefix(a.st.Notice, "/clean eve") != actionable {
				t.Errorf("in #%s it says %q", open, a.st.Notice)
			}
		})
	}
}

// TestNothingIsLoadedAfterALogout, though more was missed than the page has that was on its way.
func TestNothingIsLoadedAfterALogout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := inTwoRooms(t)
		a.settle()
		a.st = a.st.LeaveUnread("tea", comms.Mark{Read: 50})
		a.probe().LoadMissed("tea", comms.MaxSeq, historyPage)
		a.probe().EndSession()
		a.settle()
	})
}

// TestABanOfAMistypedName keeps nobody out, and whoever meant somebody else reads that.
func TestABanOfAMistypedName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := inTwoRooms(t)
		a.typed("/ban evve\n")
		if a.settle(); a.st.Notice != "evve was not seen here; /unban evve lifts the ban" {
			t.Errorf("it says %q", a.st.Notice)
		}
	})
}
