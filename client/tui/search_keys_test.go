package tui

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// listed returns the heading and the rows of the search results.
func listed(s tcell.SimulationScreen) (title string, rows []string) {
	lines := strings.Split(dump(s), "\n")
	for i, line := range lines {
		if strings.HasPrefix(line, "──") && title == "" {
			title = strings.Trim(line, "─ ")
		} else if title != "" {
			if strings.HasPrefix(line, "─") {
				return title, rows
			}
			if line != "" {
				rows = append(rows, strings.Join(strings.Fields(lines[i]), " "))
			}
		}
	}
	return title, rows
}

// TestSearchListsMatchesNewestFirst also checks jumping to a match, and that Esc returns.
func TestSearchListsMatchesNewestFirst(t *testing.T) {
	st := room(1, 60)
	st = st.Apply(client.Message{Room: "go", Record: comms.Record{Kind: comms.KindTopic, Seq: 61, User: "bob", Content: "Message 7", Time: noon.UnixMilli()}})
	st = st.Tell("go", "message 7") // a local line, not a message
	a, s := newTestApp(t, 80, 24, st)
	defer s.Fini()
	a.draw()
	press(a, tcell.KeyPgUp)
	before := dump(s)
	a.typed("/search MESSAGE 7\n")
	a.draw()
	if title, rows := listed(s); title != "2 found in #go" || len(rows) != 2 || rows[0] != "bob set the topic: Message 7 14:02" || rows[1] != "bob message 7 14:04" {
		t.Errorf("%q, %q", title, rows)
	}
	press(a, tcell.KeyDown)
	press(a, tcell.KeyEnter)
	if got := dump(s); a.st.Overlay != state.OverlayNone || !strings.Contains(got, "message 7\n") {
		t.Errorf("the match is not shown:\n%s", got)
	}
	if press(a, tcell.KeyEscape); dump(s) != before {
		t.Errorf("Esc shows\n%s\nand before it was\n%s", dump(s), before)
	}
	press(a, tcell.KeyCtrlR)
	a.typed("mess 12")
	a.draw()
	if title, rows := listed(s); title != "1 found in #go" || len(rows) != 1 || rows[0] != "bob message 12 14:06" {
		t.Errorf("%q, %q", title, rows)
	}
	a.typed("3")
	a.draw()
	if title, _ := listed(s); title != "nothing found in #go" {
		t.Errorf("%q", title)
	}
	if press(a, tcell.KeyEscape); dump(s) != before {
		t.Errorf("Esc shows\n%s\nand before it was\n%s", dump(s), before)
	}
}

func TestSearchSkipsEditAndDeletionRecords(t *testing.T) {
	edit, deletion := testMessage("go", "bob", "edited #2", 7), testMessage("go", "bob", "deleted #3", 8)
	edit.Fields, deletion.Fields = comms.ChangeOf(2, "another text").Fields(), comms.DeletionOf(3).Fields()
	a, s := newTestApp(t, 80, 24, room(1, 5).Apply(testMessage("go", "bob", "I edited and deleted it", 6)).Apply(edit).Apply(deletion))
	defer s.Fini()
	a.draw()
	for _, word := range []string{"edited", "deleted"} {
		a.chat.Search().Run(word, false, a.ShowMatch)
		if found := a.results().Found; len(found) != 1 || found[0].Seq != 6 {
			t.Errorf("%s: found %+v", word, found)
		}
	}
}

// TestSearchContinuesAtTheShard also shows a match that is not loaded.
func TestSearchContinuesAtTheShard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go")
		f.Past = 2000
		a, until := newOfflineApp(t, "go", f.Addr())
		a.logIn(t, f)
		until("loaded", func() bool { return a.st.Current().Has(2000) })
		a.draw()
		a.typed("/search message 77\n")
		until("all found", func() bool { return a.results().Back == 0 })
		var found []string
		for _, r := range a.results().Found {
			found = append(found, fmt.Sprint(r.Seq))
		}
		if got := strings.Join(found, " "); got != "779 778 777 776 775 774 773 772 771 770 77" {
			t.Errorf("found %s", got)
		}
		for range 20 {
			press(a, tcell.KeyDown)
		}
		press(a, tcell.KeyEnter)
		until("shown", func() bool { return a.st.Current().Has(77) })
		if a.draw(); a.st.Current().AtEnd() {
			t.Error("the end is shown")
		}
		press(a, tcell.KeyEscape)
		if !a.st.Current().AtEnd() {
			t.Error("Esc does not lead back")
		}
		f.Kill()
		until("cut off", func() bool { return !a.chat.CanQuery("go") })
		a.typed("/search nowhere\n")
		a.draw()
		if title := a.searchList().heading(); !strings.Contains(title, " · no connection") {
			t.Errorf("%q", title)
		}
	})
}

func TestSearchFetchesMoreOnlyAtTheEndOfTheList(t *testing.T) {
	f := chattest.Serve(t, "go")
	f.Past = 2000
	a, until := newOfflineApp(t, "go", f.Addr())
	a.logIn(t, f)
	until("loaded", func() bool { return a.st.Current().Has(2000) })
	a.draw()
	a.typed("/search message\n")
	until("found", func() bool { return !a.results().Pending })
	if n := len(a.results().Found); n < 50 || n > 300 {
		t.Errorf("%d found for the first screen", n)
	}
	for range 1000 {
		a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyPgDn, 0, tcell.ModNone))
		until("found", func() bool { return !a.results().Pending })
		if a.results().Back == 0 && a.results().Selected == 1999 {
			return
		}
	}
	t.Errorf("the list ends at %d of %d", a.results().Selected, len(a.results().Found))
}

// TestMatchIsVisibleInItsRow covers long messages and wide characters.
func TestMatchIsVisibleInItsRow(t *testing.T) {
	st := room(1, 3)
	st = st.Apply(testMessage("go", "bob", strings.Repeat("some words before ", 20)+"the needle\nand more", 4))
	st = st.Apply(testMessage("go", "bob", strings.Repeat("日本", 100)+"needle", 5))
	for _, width := range []int{30, 40, 80, 200} {
		a, s := newTestApp(t, width, 24, st)
		a.typed("/search needle\n")
		a.draw()
		if _, rows := listed(s); len(rows) != 2 || !strings.Contains(rows[0], "needle") || !strings.Contains(rows[1], "needle") {
			t.Errorf("%d columns: %q", width, rows)
		}
		s.Fini()
	}
}

func TestDeletedMatchLosesItsText(t *testing.T) {
	a, s := newTestApp(t, 80, 24, room(1, 60))
	defer s.Fini()
	a.typed("/search message 7\n")
	deletion := testMessage("go", "bob", "deleted a message", 61)
	deletion.Fields = comms.DeletionOf(7).Fields()
	a.applySessionEvent(deletion)
	a.draw()
	if _, rows := listed(s); len(rows) != 1 || rows[0] != "bob "+comms.DeletedWords+" 14:04" {
		t.Errorf("%q", rows)
	}
}
