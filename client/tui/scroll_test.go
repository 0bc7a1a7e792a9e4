package tui

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// pasted returns a conversation with a message of 40 lines, followed by an unsent one of 30 lines. Neither is folded.
func pasted() state.State {
	lines := func(name string, n int) string {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, "%s%02d\n", name, i)
		}
		return b.String() + "end"
	}
	st := chatState().Apply(testMessage("general", "bob", "before", 5)).Apply(testMessage("general", "zoe", lines("row", 40), 6))
	st.Search = "end" // a message with a match is not folded
	return st.Apply(testMessage("general", "bob", "after", 7)).Posted(client.Pending{Room: "general", ID: "8", Content: lines("own", 30)})
}

// room returns a room of n messages, loaded from the sequence number from.
func room(from, n int) state.State {
	st := state.State{Page: state.PageChat, User: "ada", Now: noon}.Open("go").Apply(client.Joined{Room: "go"})
	p := comms.HistoryPage{Head: uint64(from + n - 1)}
	for seq := from; seq < from+n; seq++ {
		p.Records = append(p.Records, testMessage("go", "bob", fmt.Sprintf("message %d", seq), uint64(seq)).Record)
	}
	return st.WithHistory("go", p)
}

func press(a *app, key tcell.Key) {
	a.handleTerminalEvent(tcell.NewEventKey(key, 0, tcell.ModNone))
	a.draw()
}

// TestPagingReachesEveryRowOfATallMessage covers both directions, and expects the author's name in the first row.
func TestPagingReachesEveryRowOfATallMessage(t *testing.T) {
	testlevel.Sequential(t)
	t.Parallel()
	want := []string{"zoe row00", "bob before", "bob after"}
	for i := range 40 {
		want = append(want, fmt.Sprintf("row%02d", i))
	}
	own := []string{"restarting"}
	for i := range 30 {
		own = append(own, fmt.Sprintf("own%02d", i))
	}
	sizes := [][2]int{{40, 10}, {80, 24}, {130, 12}, {24, 6}}
	for _, size := range testlevel.Size(t, sizes[:1], sizes) {
		for overlay, want := range map[int][]string{state.OverlayNone: append(own, want...), state.OverlayBare: want} {
			st := pasted()
			st.Overlay = overlay
			a, s := newTestApp(t, size[0], size[1], st)
			defer s.Fini()
			a.draw()
			for _, key := range []tcell.Key{tcell.KeyPgUp, tcell.KeyPgDn} { // PgDn starts where PgUp ended
				seen := ""
				for range 120 {
					seen += strings.Join(strings.Fields(strings.NewReplacer(":", "", "│", "").Replace(dump(s))), " ")
					press(a, key)
				}
				for _, text := range want {
					if !strings.Contains(seen, text) {
						t.Errorf("%v, overlay %d, %s: %q is not seen", size, overlay, tcell.KeyNames[key], text)
					}
				}
			}
			if r := a.st.Current(); !r.AtEnd() {
				t.Errorf("%v, overlay %d: at last %d lines and %d rows below", size, overlay, r.Scroll, r.Under)
			}
		}
	}
}

// TestScrollPositionInsideAMessageIsStable covers new messages, presence changes, older pages and a resize.
func TestScrollPositionInsideAMessageIsStable(t *testing.T) {
	a, s := newTestApp(t, 58, 24, pasted())
	defer s.Fini()
	shows := func() string { // without the header and the status line, whose counts change
		a.draw()
		rows := strings.Split(dump(s), "\n")
		return strings.Join(rows[1:len(rows)-4], "\n")
	}
	shows()
	for range 3 {
		press(a, tcell.KeyPgUp)
	}
	want := shows()
	if !strings.Contains(want, "row15") || strings.Contains(want, "row39") {
		t.Fatalf("not inside the message:\n%s", want)
	}
	same := func(what string) {
		t.Helper()
		if got := shows(); got != want {
			t.Fatalf("%s: got\n%s\nwant\n%s", what, got, want)
		}
	}
	a.applySessionEvent(testMessage("general", "bob", "new", 8))
	same("a message")
	a.applySessionEvent(client.Presence{Room: "general", Joined: []string{"eve"}})
	same("who comes")
	a.applySessionEvent(client.Presence{Room: "general", Left: []string{"eve"}})
	same("who goes")
	a.st = a.st.Open("go").Open("general")
	a.st.Search = pasted().Search
	same("another room, and back")
	s.SetSize(40, 10)
	if narrow := shows(); !strings.Contains(narrow, "row") {
		t.Errorf("a narrow window shows\n%s", narrow)
	}
	s.SetSize(58, 24)
	same("a resize, and back")
}

func TestTallMessageIsUnreadUntilItsEndIsShown(t *testing.T) {
	st := chatState()
	st.Rooms = nil
	st = st.Open("go").Apply(client.Joined{Room: "go"}).WithHistory("go", comms.HistoryPage{Head: 1, Records: []comms.Record{testMessage("go", "bob", strings.Repeat("x\n", 60)+"y", 1).Record}})
	st.Search = "x" // else the message is folded
	a, s := newTestApp(t, 80, 24, st)
	defer s.Fini()
	a.draw()
	press(a, tcell.KeyPgUp)
	a.applySessionEvent(testMessage("go", "bob", "after it", 2))
	if a.draw(); strings.Contains(dump(s), "after it") || a.st.Current().Unread() != 1 || !strings.Contains(dump(s), "2 messages below") {
		t.Errorf("%d unread, on the screen\n%s", a.st.Current().Unread(), dump(s))
	}
	press(a, tcell.KeyPgDn)
	press(a, tcell.KeyPgDn)
	if !strings.Contains(dump(s), "after it") || a.st.Current().Unread() != 0 || a.st.Current().Scroll != 0 {
		t.Errorf("at the end: %d unread, scroll %d, on the screen\n%s", a.st.Current().Unread(), a.st.Current().Scroll, dump(s))
	}
}

// TestTopRowShowsItsAuthor covers a name that has scrolled out of view.
func TestTopRowShowsItsAuthor(t *testing.T) {
	for _, text := range []string{"", "/me "} {
		st := chatState().Apply(testMessage("general", "zoe", text+strings.Repeat("row\n", 40)+"end", 5))
		st.Search = "row" // else the message is folded
		a, s := newTestApp(t, 50, 12, st)
		defer s.Fini()
		for range 2 {
			a.draw()
			rows := strings.Split(dump(s), "\n")
			if strings.TrimSpace(rows[1]) != "zoe… row" || strings.TrimSpace(rows[2]) != "row" {
				t.Errorf("%q:\n%s", text, dump(s))
			}
			press(a, tcell.KeyPgUp)
		}
	}
}

// TestNoEmptyRowsAboveTheFirstMessage covers scrolling, a search and a resize.
func TestNoEmptyRowsAboveTheFirstMessage(t *testing.T) {
	pgUp := func(a *app, _ tcell.SimulationScreen) {
		for range 4 {
			press(a, tcell.KeyPgUp)
		}
	}
	for name, c := range map[string]struct {
		st   state.State
		up   func(*app, tcell.SimulationScreen)
		seen string // at the end
	}{
		"by the page":    {room(1, 30), pgUp, "Monday"},
		"by rows":        {room(1, 30), func(a *app, _ tcell.SimulationScreen) { a.scrollRows(27) }, "Monday"},
		"not from #1 on": {room(101, 30), pgUp, "message 101"},
		"to a number":    {room(1, 30), func(a *app, _ tcell.SimulationScreen) { a.goTo("2") }, "message 2"},
		"a search": {room(1, 30), func(a *app, _ tcell.SimulationScreen) {
			a.chat.Search().Run("message", false, a.ShowMatch)
			for press(a, tcell.KeyEnter); a.st.Notice == ""; a.chat.Search().Run("", false, a.ShowMatch) {
				a.draw()
			}
		}, "message 1\n"},
		"behind a notice of two lines": {room(1, 30), func(a *app, s tcell.SimulationScreen) {
			a.Say("%s", strings.Repeat("words ", 20))
			a.draw()
			pgUp(a, s)
		}, "Monday"},
		"a higher window": {room(1, 50), func(a *app, s tcell.SimulationScreen) {
			pgUp(a, s)
			s.SetSize(80, 40)
		}, "Monday"},
		"messages alone": {room(1, 30), func(a *app, s tcell.SimulationScreen) {
			a.st.Overlay = state.OverlayBare
			a.draw()
			pgUp(a, s)
		}, "message 1"},
	} {
		t.Run(name, func(t *testing.T) {
			a, s := newTestApp(t, 80, 24, c.st)
			defer s.Fini()
			a.draw()
			c.up(a, s)
			a.draw()
			rows := strings.Split(dump(s), "\n")
			first := rows[1]
			if a.st.Overlay == state.OverlayBare {
				first = rows[0]
			}
			_, text, _ := strings.Cut(first, "│")
			if a.st.Overlay != state.OverlayBare && strings.TrimSpace(text) == "" || first == "" || !strings.Contains(dump(s), c.seen) {
				t.Errorf("on the screen:\n%s", dump(s))
			}
		})
	}
}

func TestShortRoomCannotScrollAndIsRead(t *testing.T) {
	a, s := newTestApp(t, 80, 24, room(1, 5))
	defer s.Fini()
	a.draw()
	want := dump(s)
	press(a, tcell.KeyPgUp)
	a.chat.Search().Run("message 1", false, a.ShowMatch)
	press(a, tcell.KeyEnter)
	a.draw()
	a.st.Search, a.st.Chosen = "", 0
	a.draw()
	if got := dump(s); got != want || !a.st.Current().AtEnd() {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// TestSearchAgainReachesEveryMatch covers the start of the room, where the last match is not the lowest line.
func TestSearchAgainReachesEveryMatch(t *testing.T) {
	a, s := newTestApp(t, 80, 24, room(1, 30))
	defer s.Fini()
	a.draw()
	a.chat.Search().Run("message", false, a.ShowMatch)
	press(a, tcell.KeyEnter)
	for range 29 {
		a.draw()
		a.chat.Search().Run("", false, a.ShowMatch)
	}
	if a.st.Notice != "" {
		t.Errorf("not all were found: %s", a.st.Notice)
	}
	a.draw()
	a.chat.Search().Run("", false, a.ShowMatch)
	if a.st.Notice == "" {
		t.Error("found again, what was found")
	}
}

func TestScrollingToTheTopLoadsOlderMessages(t *testing.T) {
	f := chattest.Serve(t, "go")
	a, until := newOfflineApp(t, "go", f.Addr())
	a.st = room(101, 30)
	a.logIn(t, f)
	a.draw()
	press(a, tcell.KeyPgUp)
	if !a.st.Current().Loading {
		t.Error("nothing is loaded")
	}
	until("loaded", func() bool { return !a.st.Current().Loading })
}

// TestJumpTargetIsVisible covers tall targets and tall neighbours.
func TestJumpTargetIsVisible(t *testing.T) {
	tall := strings.Repeat("row\n", 10) + "end"
	st := chatState()
	for seq := uint64(5); seq <= 64; seq++ {
		text := tall
		if seq > 34 {
			text = "short"
		}
		st = st.Apply(testMessage("general", "bob", fmt.Sprintf("no. %d %s", seq, text), seq))
	}
	last := st.Apply(testMessage("general", "bob", "no. 65\nneedle\n"+strings.Repeat("row\n", 40)+"end", 65))
	for _, c := range []struct {
		state         state.State
		command, want string
	}{
		{st, "/goto 8", "no. 8 "}, {st, "/goto 40", "no. 40 "}, {st, "/search no. 20\n", "no. 20 "},
		{last, "/goto 8", "no. 8 "}, {last, "/goto 65", "no. 65"}, {last, "/search needle\n", "needle"},
	} {
		a, s := newTestApp(t, 80, 24, c.state)
		a.draw()
		a.typed(c.command + "\n")
		a.draw()
		if got := dump(s); !strings.Contains(got, c.want) {
			t.Errorf("%s shows\n%s", c.command, got)
		}
		s.Fini()
	}
}

func TestScrollingToTheTopOfflineShowsANotice(t *testing.T) {
	for from, want := range map[int]string{1: "", 501: "cannot load messages before #501: not connected"} {
		a, s := newTestApp(t, 80, 24, room(from, 100))
		a.draw()
		if press(a, tcell.KeyPgUp); a.st.Notice != "" {
			t.Errorf("on the way: %q", a.st.Notice)
		}
		for range 10 {
			press(a, tcell.KeyPgUp)
		}
		if a.st.Notice != want {
			t.Errorf("at #%d: %q, want %q", from, a.st.Notice, want)
		}
		s.Fini()
	}
}
