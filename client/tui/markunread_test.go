package tui

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// pressAlt presses a character with Alt, and draws.
func pressAlt(a *app, r rune) {
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, r, tcell.ModAlt))
	a.draw()
}

// drawAndMaintain draws a frame and does the work that follows it.
func (a *app) drawAndMaintain() {
	a.draw()
	a.afterDraw()
}

// TestMarkUnreadLastsUntilRoomIsReopened expects the "new" divider above the message, although it is on the screen.
func TestMarkUnreadLastsUntilRoomIsReopened(t *testing.T) {
	st := chatState().Apply(client.Joined{Room: "music", Users: []string{"ada"}, Count: 1})
	for seq := uint64(5); seq <= 9; seq++ {
		st = st.Apply(testMessage("general", "bob", fmt.Sprintf("step %d", seq), seq))
	}
	a, s := newTestApp(t, 80, 24, st.Update("general", func(r *state.Room) { r.Waiting = nil }))
	defer s.Fini()
	a.drawAndMaintain()
	for range 3 { // to step 7
		a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift))
	}
	pressAlt(a, 'n')
	a.drawAndMaintain()
	a.applySessionEvent(testMessage("general", "bob", "step 10", 10))
	a.drawAndMaintain()
	if got := dump(s); a.st.Current().Unread() != 4 || !strings.Contains(got, " 4 new ") || strings.Index(got, " 4 new ") < strings.Index(got, "step 6") || a.st.Chosen != 0 {
		t.Errorf("%d unread, on\n%s", a.st.Current().Unread(), got)
	}
	restarted := state.State{User: "ada", Now: noon}.Restore(a.st.Save()).Open("music").Apply(client.Joined{Room: "general", Head: comms.Position{Seq: 10}})
	if n := restarted.Room("general").Unread(); n != 4 {
		t.Errorf("after another start %d are unread", n)
	}
	a.probe().OpenRoom("music")
	a.drawAndMaintain()
	if got := dump(s); a.st.Room("general").Badge() != "4" || !strings.Contains(got, "general  4 │") {
		t.Errorf("from another room it has %q:\n%s", a.st.Room("general").Badge(), got)
	}
	a.probe().OpenRoom("general")
	a.drawAndMaintain()
	if got := dump(s); a.st.Current().Unread() != 0 || !strings.Contains(got, " 4 new ") {
		t.Errorf("back there, %d are unread:\n%s", a.st.Current().Unread(), got)
	}
	a.typed("/unread #99999\n")
	if a.st.Notice != "no messages from other users to mark as unread" || a.st.Current().Draft.Empty() {
		t.Errorf("what is not there yet: %q", a.st.Notice)
	}
}

// TestUnreadMarkReachesOtherDevices includes a device that starts later and knows that all was read. The mark ends
// when one device displays the room.
func TestUnreadMarkReachesOtherDevices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, until := newAccountApp(t)
		unread := func() (values []string) { // as the cluster received them
			f.Mu.Lock()
			defer f.Mu.Unlock()
			for _, fact := range f.Facts {
				if fact.Key == comms.FactUnread+"go" {
					values = append(values, fact.Value)
				}
			}
			return values
		}
		other, s := newTestApp(t, 80, 24, state.State{Page: state.PageChat, User: "ada", Now: noon}.Apply(client.Joined{Room: "go"}).Apply(client.Joined{Room: "tea"}).Open("tea"))
		defer s.Fini()
		other.effects.Ctx, other.effects.Results = a.effects.Ctx, a.effects.Results
		tell := func(fact comms.Fact) {
			m := testMessage(comms.PersonalRoom("ada"), "ada", "", 1)
			m.Fields = fact.Fields()
			other.applySessionEvent(m)
		}
		for seq := uint64(1); seq <= 5; seq++ {
			m := testMessage("go", "bob", fmt.Sprint("step ", seq), seq)
			a.applySessionEvent(m)
			other.applySessionEvent(m)
		}
		a.drawAndMaintain()
		tell(comms.Fact{Key: comms.FactRead, Value: "go:5"})
		if n := other.st.Room("go").Unread(); n != 0 {
			t.Fatalf("before, the other one has %d", n)
		}
		a.typed("/unread #4\n")
		until("told", func() bool { return len(unread()) == 1 })
		tell(comms.Fact{Key: comms.FactUnread + "go", Value: unread()[0]})
		tell(comms.Fact{Key: comms.FactRead, Value: "go:5"}) // older, or from a released client
		if n := other.st.Room("go").Unread(); n != 2 {
			t.Errorf("the other one has %d unread, after %q", n, unread())
		}
		a.probe().OpenRoom("tea")
		a.drawAndMaintain()
		if len(unread()) != 1 {
			t.Errorf("nobody has shown it, and told is %q", unread())
		}
		a.probe().OpenRoom("go")
		a.drawAndMaintain()
		until("told that it was shown", func() bool { return len(unread()) == 2 && unread()[1] == "" })
		if tell(comms.Fact{Key: comms.FactUnread + "go"}); other.st.Room("go").Unread() != 0 {
			t.Errorf("then the other one has %d unread", other.st.Room("go").Unread())
		}
	})
}

// TestReadAllCanBeUndone also checks its notice, and undoing after a new message has arrived.
func TestReadAllCanBeUndone(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState().Apply(client.Joined{Room: "music"}).Apply(client.Joined{Room: "go"}))
	defer s.Fini()
	now := noon
	a.opts.Now = func() time.Time { return now }
	a.drawAndMaintain()
	pressAlt(a, 'h')
	if a.st.Notice != "no unread messages" {
		t.Errorf("first: %q", a.st.Notice)
	}
	a.applySessionEvent(testMessage("go", "bob", "ada: look", 1))
	a.applySessionEvent(testMessage("music", "bob", "la", 1))
	a.applySessionEvent(testMessage("music", "bob", "la la", 2))
	pressAlt(a, 'h')
	if unread, mentions, _ := a.st.Totals(); unread+mentions != 0 || a.st.Notice != "marked as read: #go and #music; Alt-H to undo" {
		t.Errorf("%d unread, %d mentions, %q", unread, mentions, a.st.Notice)
	}
	a.applySessionEvent(testMessage("music", "bob", "la la la", 3))
	pressAlt(a, 'h')
	if unread, mentions, _ := a.st.Totals(); unread != 4 || mentions != 1 || a.st.Notice != "marked as unread again: #go and #music" {
		t.Errorf("undone: %d unread, %d mentions, %q", unread, mentions, a.st.Notice)
	}
	pressAlt(a, 'h')
	now = now.Add(time.Hour)
	a.applySessionEvent(testMessage("music", "bob", "and on", 4))
	if pressAlt(a, 'h'); a.st.Notice != "marked as read: #music; Alt-H to undo" {
		t.Errorf("an hour later: %q", a.st.Notice)
	}
}

// TestReadAllUndoEndsWithTheLogin matters because another cluster may have rooms of the same names.
func TestReadAllUndoEndsWithTheLogin(t *testing.T) {
	f, other := chattest.Serve(t, "general"), chattest.Serve(t, "general")
	f.Past, other.Past = 300, 100
	a, until := newOfflineApp(t, "general", f.Addr())
	a.probe().LogIn(f.Addr(), "ada", true)
	until("in the room", func() bool { return a.st.Room("general").Has(300) })
	a.st = a.st.LeaveUnread("general", comms.Mark{Read: 50})
	pressAlt(a, 'h')
	a.chat.Connect(other.Addr())
	a.probe().LogIn(other.Addr(), "ada", true)
	until("in the other one", func() bool { r := a.st.Room("general"); return r != nil && r.Has(100) })
	if pressAlt(a, 'h'); a.st.Notice != "no unread messages" {
		t.Errorf("it says %q", a.st.Notice)
	}
}

// TestPostingClearsUnreadMark also checks that a visible reply does not count as unread.
func TestPostingClearsUnreadMark(t *testing.T) {
	a, _ := newOfflineApp(t, "go", "nowhere:1")
	a.st = a.st.Apply(client.Joined{Room: "go", Users: []string{"ada", "bob"}, Count: 2}).Apply(testMessage("go", "bob", "later?", 1))
	a.drawAndMaintain()
	if pressAlt(a, 'n'); a.st.Current().Unread() != 1 {
		t.Fatalf("%d left unread", a.st.Current().Unread())
	}
	a.typed("now\n")
	a.applySessionEvent(testMessage("go", "bob", "good, ada", 2))
	if a.drawAndMaintain(); a.st.Current().Unread() != 0 || a.st.Current().Mentions() != 0 {
		t.Errorf("%d unread, %d mentions", a.st.Current().Unread(), a.st.Current().Mentions())
	}
}
