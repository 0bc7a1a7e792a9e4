package tui

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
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
	a.chat.Open("music")
	a.drawAndMaintain()
	if got := dump(s); a.st.Room("general").Badge() != "4" || !strings.Contains(got, "general  4 │") {
		t.Errorf("from another room it has %q:\n%s", a.st.Room("general").Badge(), got)
	}
	a.chat.Open("general")
	a.drawAndMaintain()
	if got := dump(s); a.st.Current().Unread() != 0 || !strings.Contains(got, " 4 new ") {
		t.Errorf("back there, %d are unread:\n%s", a.st.Current().Unread(), got)
	}
	a.typed("/unread #99999\n")
	if a.st.Notice != "no messages from other users to mark as unread" || a.st.Current().Draft.Empty() {
		t.Errorf("what is not there yet: %q", a.st.Notice)
	}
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
	a.typed("x")
	if pressAlt(a, 'h'); a.st.Notice != "no unread messages" {
		t.Errorf("after the hint has gone: %q", a.st.Notice)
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
