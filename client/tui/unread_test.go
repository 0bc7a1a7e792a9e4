package tui

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/state"
)

// TestTheFirstNewMessageIsShown expects the "new" divider above it, wherever the message is.
func TestTheFirstNewMessageIsShown(t *testing.T) {
	alt := func(a *app, r rune) {
		a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, r, tcell.ModAlt))
		a.draw()
	}
	t.Run("below, where one is scrolled up", func(t *testing.T) {
		st := chatState()
		for seq := uint64(5); seq <= 60; seq++ {
			st = st.Apply(testMessage("general", "bob", fmt.Sprint("old ", seq), seq))
		}
		a, s := newTestApp(t, 80, 24, st)
		defer s.Fini()
		a.draw()
		for range 2 {
			press(a, tcell.KeyPgUp)
		}
		a.applySessionEvent(testMessage("general", "bob", "the new one", 61))
		alt(a, 'u')
		if got := dump(s); !strings.Contains(got, " 1 new ") || !strings.Contains(got, "the new one") || a.st.Notice != "" || a.st.Current().Unread() != 0 {
			t.Errorf("%d unread, the notice is %q, on the screen\n%s", a.st.Current().Unread(), a.st.Notice, got)
		}
		if alt(a, 'u'); a.st.Notice != "" {
			t.Errorf("again: %q", a.st.Notice)
		}
	})
	t.Run("the first of a room", func(t *testing.T) {
		a, s := newTestApp(t, 80, 24, chatState().Open("music").Apply(client.Joined{Room: "music", Users: []string{"ada"}, Count: 1}).Open("general"))
		defer s.Fini()
		if alt(a, 'u'); a.st.Notice != "no new messages here" {
			t.Errorf("nothing new: %q", a.st.Notice)
		}
		a.applySessionEvent(testMessage("music", "bob", "one", 1))
		a.applySessionEvent(testMessage("music", "bob", "two", 2))
		a.st = a.st.Open("music")
		alt(a, 'u')
		if got := dump(s); !strings.Contains(got, " 2 new ") || a.st.Notice != "" {
			t.Errorf("the notice is %q, on the screen\n%s", a.st.Notice, got)
		}
		a.typed("hi\n")
		if a.draw(); strings.Contains(dump(s), " 2 new ") {
			t.Errorf("still new after an answer:\n%s", dump(s))
		}
		if a.st = a.st.Open("general").Open("music"); a.st.Current().New != 0 {
			t.Error("new once more")
		}
	})
}

func TestReadAllIncludesScrolledActiveRoom(t *testing.T) {
	a, s := newTestApp(t, 80, 10, chatState())
	defer s.Fini()
	a.draw()
	press(a, tcell.KeyPgUp)
	a.applySessionEvent(testMessage("general", "bob", "ada: five", 5))
	a.applySessionEvent(testMessage("music", "bob", "one", 1))
	if unread, mentions, rooms := a.st.Totals(); unread != 3 || mentions != 2 || rooms != 3 {
		t.Fatalf("%d unread, %d mentions in %d rooms", unread, mentions, rooms)
	}
	before := a.st
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, 'h', tcell.ModAlt))
	for _, r := range a.st.Rooms {
		if r.Unread() != 0 || r.Mentions() != 0 || r.Read() != r.Last {
			t.Errorf("#%s: %d unread, %d mentions, read %d of %d", r.Name, r.Unread(), r.Mentions(), r.Read(), r.Last)
		}
	}
	if unread, _, _ := before.Totals(); unread != 3 || a.st.Current().AtEnd() {
		t.Errorf("the state before has %d unread; at the end: %v", unread, a.st.Current().AtEnd())
	}
}

func TestGoToBeyondTheEndShowsTheNewestMessage(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState().Update("general", func(r *state.Room) { r.Scroll = 2 }))
	defer s.Fini()
	a.typed("/goto 999999\n")
	if r := a.st.Current(); !r.AtEnd() || a.st.Notice != "the newest message in #general is #4" {
		t.Errorf("scroll %d, %q", r.Scroll, a.st.Notice)
	}
}

// TestSkippedUnreadMessagesAreCountedAndReachable covers a room that opens at its end, and repeats until all were
// displayed.
func TestSkippedUnreadMessagesAreCountedAndReachable(t *testing.T) {
	for _, size := range [][2]int{{80, 24}, {40, 10}, {200, 50}} {
		a, s := newTestApp(t, size[0], size[1], chatState().Apply(client.Joined{Room: "music", Users: []string{"ada"}, Count: 1}))
		defer s.Fini()
		for seq := uint64(1); seq <= 60; seq++ {
			a.applySessionEvent(testMessage("music", "bob", fmt.Sprintf("news %d.", seq), seq))
		}
		a.st = a.st.Open("music")
		a.draw()
		above := 60 - strings.Count(dump(s), "news ")
		if got := dump(s); !strings.Contains(got, fmt.Sprintf(" %d new ↑ Alt-U ", above)) || !strings.Contains(got, "news 60.") || above < 1 {
			t.Errorf("%v: above %d messages:\n%s", size, above, got)
		}
		a.st = a.st.Open("general").Open("music")
		a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, 'u', tcell.ModAlt))
		if a.draw(); !strings.Contains(dump(s), "news 1.") {
			t.Errorf("%v: Alt-U leads to\n%s", size, dump(s))
		}
		for range 20 {
			press(a, tcell.KeyPgDn)
		}
		if r := a.st.Current(); len(r.Unseen()) > 0 || strings.Contains(dump(s), "↑ Alt-U") {
			t.Errorf("%v: all were on the screen, but %v\n%s", size, r.Unseen(), dump(s))
		}
	}
}

// TestAMentionAboveTheScreenIsTheNextUnread covers a room that opens at its end.
func TestAMentionAboveTheScreenIsTheNextUnread(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState().ReadAll().Apply(client.Joined{Room: "music", Users: []string{"ada"}, Count: 1}))
	defer s.Fini()
	a.draw()
	a.applySessionEvent(testMessage("music", "bob", "ada: the needle", 1))
	for seq := uint64(2); seq <= 60; seq++ {
		a.applySessionEvent(testMessage("music", "bob", "news", seq))
	}
	a.chat.Open("music")
	a.draw()
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, 'a', tcell.ModAlt))
	a.draw()
	if a.st.Active != "music" || !strings.Contains(dump(s), "the needle") || a.st.Current().Mentions() != 0 {
		t.Errorf("%d mentions, in\n%s", a.st.Current().Mentions(), dump(s))
	}
}

// TestTypingImpliesFocus covers a terminal that has reported losing focus.
func TestTypingImpliesFocus(t *testing.T) {
	for name, e := range map[string]tcell.Event{
		"a letter":  tcell.NewEventKey(tcell.KeyRune, 'x', tcell.ModNone),
		"a page up": tcell.NewEventKey(tcell.KeyPgUp, 0, tcell.ModNone),
		"the wheel": tcell.NewEventMouse(40, 5, tcell.WheelUp, tcell.ModNone),
		"a paste":   tcell.NewEventPaste(true),
	} {
		a, s := newTestApp(t, 80, 24, chatState())
		a.handleTerminalEvent(tcell.NewEventFocus(false))
		a.applySessionEvent(testMessage("general", "bob", "five", 5))
		if a.draw(); a.st.Current().Unread() != 1 {
			t.Errorf("%s: read by nobody", name)
		}
		if a.handleTerminalEvent(e); a.st.Current().Unread() != 0 || len(a.st.Current().Unseen()) != 0 {
			t.Errorf("%s: %d unread, unseen %v", name, a.st.Current().Unread(), a.st.Current().Unseen())
		}
		s.Fini()
	}
}

// TestCoveredMessagesStayUnread covers lists, the help and a paste preview. A mention rings until the conversation is
// visible again.
func TestCoveredMessagesStayUnread(t *testing.T) {
	open := map[string]func(a *app){
		"the palette": (*app).openPalette,
		"a search":    func(a *app) { a.chat.Search().Open(chat.InRoom) },
		"the help":    func(a *app) { a.Help("") },
		"a paste": func(a *app) {
			a.handleTerminalEvent(tcell.NewEventPaste(true))
			a.typed(strings.Repeat("a line\n", 9))
			a.handleTerminalEvent(tcell.NewEventPaste(false))
		},
	}
	for name, cover := range open {
		a, s := newTestApp(t, 80, 24, chatState().ReadAll())
		defer s.Fini()
		a.draw()
		cover(a)
		a.draw()
		m := testMessage("general", "bob", "ada: prod is down", 5)
		if !a.rings(m) {
			t.Errorf("%s: a mention below it does not ring", name)
		}
		a.draw()
		a.handleTerminalEvent(tcell.NewEventFocus(false))
		a.handleTerminalEvent(tcell.NewEventFocus(true))
		a.draw()
		if r := a.st.Current(); r.Badge() != "@1" || r.Unread() != 1 || a.st.Marks()["general"].Read > 4 {
			t.Errorf("%s: the badge is %q, %d unread, told is %v", name, r.Badge(), r.Unread(), a.st.Marks())
		}
		for seq := uint64(6); seq <= 60; seq++ {
			a.applySessionEvent(testMessage("general", "bob", "news", seq))
		}
		press(a, tcell.KeyEscape)
		if r := a.st.Current(); a.st.Overlay != state.OverlayNone || r.Unread() != 0 || r.Read() != 60 || !r.Unseen().Overlaps(5, 5) || r.Unseen().Overlaps(60, 60) {
			t.Errorf("%s, closed: %d unread, read up to %d, not seen %v", name, r.Unread(), r.Read(), r.Unseen())
		}
	}
}

func TestNextUnreadShowsWhatIsForTheUser(t *testing.T) {
	for room, text := range map[string]string{"tea": "@ada please read this", "ada+bob": "please read this"} {
		st := state.State{Page: state.PageChat, User: "ada"}.Open("go").Apply(client.Joined{Room: "go"}).Apply(client.Joined{Room: room})
		st.OpensAtUnread = true
		st = st.Apply(testMessage(room, "bob", text, 1))
		for seq := uint64(2); seq < 100; seq++ {
			st = st.Apply(testMessage(room, "bob", fmt.Sprint("noise ", seq), seq))
		}
		a, s := newTestApp(t, 80, 24, st)
		a.draw()
		a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, 'a', tcell.ModAlt))
		if a.draw(); a.st.Active != room || !strings.Contains(dump(s), text) {
			t.Errorf("%s does not show %q:\n%s", room, text, dump(s))
		}
		s.Fini()
	}
}
