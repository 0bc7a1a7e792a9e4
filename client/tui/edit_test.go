package tui

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// TestEditRecordsTakeNoRow includes the end of the room, which must be reachable after scrolling.
func TestEditRecordsTakeNoRow(t *testing.T) {
	st := chatState()
	for seq := uint64(5); seq < 40; seq++ {
		m := testMessage("general", "bob", "step", seq)
		if seq%3 == 0 || seq > 35 {
			m.Content, m.Fields = "edited #1", comms.ChangeOf(1, "one").Fields()
		}
		st = st.Apply(m)
	}
	a, s := newTestApp(t, 80, 10, st)
	defer s.Fini()
	a.draw()
	atEnd := dump(s)
	if strings.Contains(atEnd, "edited #") || strings.Contains(atEnd, "new") {
		t.Errorf("the screen has\n%s", atEnd)
	}
	for range 20 {
		a.scrollRows(1)
		a.draw()
	}
	for range 20 {
		a.scrollRows(-1)
	}
	a.draw()
	if !a.st.Current().AtEnd() || dump(s) != atEnd {
		t.Errorf("after scrolling up and down it has\n%s\nnot\n%s", dump(s), atEnd)
	}
}

func TestSelectionKeysAreHintedAndFillTheInputLine(t *testing.T) {
	own := testMessage("general", "ada", "a *typo*", 5)
	own.Own = true
	a, s := newTestApp(t, 80, 24, chatState().Apply(own).Apply(testMessage("general", "eve", "buy!", 6)).WithPersonal(nil))
	defer s.Fini()
	a.draw()
	chosen := func(want string) {
		t.Helper()
		a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift))
		a.draw()
		if rows := strings.Split(strings.TrimSpace(dump(s)), "\n"); !strings.Contains(rows[len(rows)-1], want) {
			t.Errorf("the status line is %q, want %q", rows[len(rows)-1], want)
		}
	}
	draft := func(key tcell.Key, want string) {
		t.Helper()
		press(a, key)
		if got := a.st.Current().Draft.String(); got != want {
			t.Errorf("%s puts %q into the line, want %q", tcell.KeyNames[key], got, want)
		}
		press(a, tcell.KeyCtrlC)
	}
	chosen("Enter replies · + reacts · Alt-C copies · /ignore eve · Esc cancels")
	draft(tcell.KeyEnter, "/reply #6 ")
	chosen("Enter edits · Delete deletes · + reacts · Alt-C copies · Esc cancels")
	draft(tcell.KeyEnter, "/edit #5 a *typo*")
	press(a, tcell.KeyDelete)
	if got := dump(s); !strings.Contains(got, "Enter deletes · Alt-C copies · Esc cancels") {
		t.Errorf("nothing says how the message is deleted:\n%s", got)
	}
	press(a, tcell.KeyCtrlC)
	draft(tcell.KeyDelete, "/delete #5")
	a.typed("hello")
	press(a, tcell.KeyHome)
	draft(tcell.KeyDelete, "ello")
	press(a, tcell.KeyEscape)
	draft(tcell.KeyEnter, "")
	draft(tcell.KeyDelete, "")
}

func TestRoomOwnerIsOfferedDeletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "general")
		f.Past = 3
		f.GiveNames("A", map[string]string{})
		a, shown := startOnDevice(t, f, t.TempDir())
		defer a.leave(t)
		a.until(t, "the room is loaded", func() bool { return a.st.Current().Has(3) })
		a.draw()
		a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyUp, 0, tcell.ModShift))
		a.probe().FetchRole()
		a.until(t, "the key is offered", func() bool {
			return strings.Contains(shown(), "Enter replies · Delete deletes · + reacts")
		})
	})
}

// TestEditsOfMentionsAreLoaded covers a room that the user has fully read on another device.
func TestEditsOfMentionsAreLoaded(t *testing.T) {
	f := chattest.Serve(t, "tea", "go")
	f.Past = 500
	a, until := newOfflineApp(t, "tea", f.Addr())
	shown := comms.HistoryPage{Room: "go", Head: 100, Records: []comms.Record{testMessage("go", "bob", "ada: lunch?", 100).Record}}
	a.st = a.st.Take("go").WithHistory("go", shown).Update("go", func(r *state.Room) { r.Read, r.Visited = f.Past, true })
	a.probe().LogIn(f.Addr(), "ada", true)
	until("nothing is missing", func() bool { r := a.st.Room("go"); return r.Has(f.Past) && !r.MissesAfter(100) })
}

// TestLatePageOfLeftRoomIsIgnored matters because the client no longer learns of deletions there.
func TestLatePageOfLeftRoomIsIgnored(t *testing.T) {
	for way, leave := range roomClosures() {
		a := inBoard(t)
		page := comms.HistoryPage{Room: board, Head: 1, Records: []comms.Record{testMessage(board, "bob", "a password", 1).Record}}
		if !a.probe().MergePage(board, page) {
			t.Errorf("%s: the page was not taken before", way)
		}
		leave(a)
		if r := a.st.Room(board); a.probe().MergePage(board, page) || r != nil && len(r.Lines) > 0 {
			t.Errorf("%s: the room has %+v", way, r)
		}
	}
}

// TestSentMessagesAreRecheckedAfterAbsence matters because a deleted message could still be recalled from the input
// history.
func TestSentMessagesAreRecheckedAfterAbsence(t *testing.T) {
	f := chattest.Serve(t, "go", "tea")
	f.Past = 5000
	a, until := newOfflineApp(t, "go", f.Addr())
	for seq := uint64(1); seq <= 3; seq++ {
		a.st = a.st.Remember(fmt.Sprint("password ", seq)).Apply(testMessage("go", "ada", fmt.Sprint("password ", seq), seq))
	}
	a.probe().LogIn(f.Addr(), "ada", true)
	until("it is asked for", func() bool {
		f.Mu.Lock()
		defer f.Mu.Unlock()
		asked := 0
		for _, q := range f.Asked {
			if q.Room == "go" && q.Limit == 1 && q.From == uint64(asked+1) {
				asked++
			}
		}
		return asked == 3
	})
}
