package tui

import (
	"slices"
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// inRooms returns an app that has joined the rooms. The last one is active.
func inRooms(t *testing.T, f *chattest.Server, rooms ...string) (a *app, until func(what string, holds func() bool)) {
	t.Helper()
	a, until = newOfflineApp(t, rooms[0], f.Addr())
	a.logIn(t, f)
	until("logged in", func() bool { return a.chat.Session() != nil && a.st.Router.Up })
	for _, name := range rooms {
		a.chat.Open(name)
		until("in #"+name, func() bool { return a.st.Room(name).Joined && !a.st.Room(name).Joining })
	}
	return a, until
}

// hasLocalLine reports whether a local-only line of a room contains text.
func (a *app) hasLocalLine(room, text string) bool {
	for _, l := range a.st.Room(room).Lines {
		if l.Seq == 0 && strings.Contains(l.DisplayText(), text) {
			return true
		}
	}
	return false
}

// TestCommandsFailAtOnceWithoutAServer also checks that they do not run after a reconnect.
func TestCommandsFailAtOnceWithoutAServer(t *testing.T) {
	f := chattest.Serve(t, "go")
	a, until := inRooms(t, f, "go")
	f.Kill()
	until("the servers are missed", func() bool {
		return !a.st.Router.Up && a.st.Current().Link.State == client.LinkReconnecting
	})
	a.st = a.st.Apply(testMessage("go", "bob", "far ahead", 50))
	for _, c := range []struct{ line, notice string }{
		{"/create tea", "/create requires a connection; try again after reconnecting"},
		{"/where", "/where requires a connection; try again after reconnecting"},
		{"/where tea", "/where requires a connection; try again after reconnecting"},
		{"/goto 2026-11-20", "cannot load the message: not connected"},
		{"/goto 7", "cannot load the message: not connected"},
		{"/list g", "not connected: showing only previously seen rooms"}, // the list still opens
	} {
		a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return in.Set(c.line) })
		a.typed("\n")
		if got := a.st.Current().Draft.String(); a.st.Notice != c.notice || got != "" {
			t.Errorf("%s: the notice is %q, the line %q", c.line, a.st.Notice, got)
		}
		a.st.Overlay = state.OverlayNone
		a.chat.Input().Return()
	}
	a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return in.Set("") })
	a.typed("/whoami\n/names\n")
	title := a.chat.ListContent("").Title
	if !a.hasLocalLine("go", "in 1 room; no router is reachable") || title != "#go: 1 here when the connection was lost" {
		t.Errorf("%+v, and the list %q", a.st.Current().Lines, title)
	}
}

// TestCommandsKeepTheScrollPosition excludes commands that print at the end. A rejected command stays in the input
// line, unless it leads elsewhere.
func TestCommandsKeepTheScrollPosition(t *testing.T) {
	for _, c := range []struct{ line, stays, notice string }{
		{"/copy", "", "1 copied"},
		{"/copy x", "/copy x", "/copy requires a message count, as in /copy 3"},
		{"/msg", "/msg", "usage: /dm NAME [TEXT], /dm NAME,NAME [TEXT] or /dm #ROOM TEXT"},
		{"/msg ada a secret", "", "starting this conversation requires a connection; try again after reconnecting"},
		{"/msg #tea a long text", "/msg #tea a long text", "you are not in #tea: /join it first"},
		{"/notify xx", "/notify xx", "usage: /notify always, all, mentions or none; the level here is all"},
		{"/names", "", ""},
		{"/names tea", "/names tea", "you are not in #tea"},
		{"/goto soon", "", "/goto requires a message number or a date such as 2026-11-24 or yesterday"},
		{"/join Bad Room", "", "a room name must be 1 to 64 characters from a-z, 0-9 and '-'"},
		{"/search nobody said it", "", ""}, // the result list reports it
		{"/discard", "", "no failed messages in this room"},
		{"/notify all", "", "notifications in #go: all"},
	} {
		a, s := newTestApp(t, 80, 24, room(1, 60))
		defer s.Fini()
		a.draw()
		press(a, tcell.KeyPgUp)
		press(a, tcell.KeyPgUp)
		at := a.st.Current().Scroll
		a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return in.Set(c.line) })
		a.typed("\n")
		if r := a.st.Current(); r.Scroll != at || a.st.Notice != c.notice || r.Draft.String() != c.stays {
			t.Errorf("%s: scrolled from %d to %d, the notice is %q, the line %q", c.line, at, r.Scroll, a.st.Notice, r.Draft.String())
		}
	}
	for _, line := range []string{"/whoami", "/topic", "hello"} {
		a, s := newTestApp(t, 80, 24, room(1, 60))
		defer s.Fini()
		a.draw()
		press(a, tcell.KeyPgUp)
		a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return in.Set(line) })
		a.typed("\n")
		if r := a.st.Current(); !r.AtEnd() || r.Draft.String() != "" {
			t.Errorf("%s: at the end %v, the line is %q", line, r.AtEnd(), r.Draft.String())
		}
	}
}

func TestCopyFollowsTheScrollPosition(t *testing.T) {
	a, s := newTestApp(t, 80, 24, room(1, 60))
	defer s.Fini()
	a.draw()
	a.scrollToRecord(a.st.Active, 20)
	a.draw()
	lowest := a.st.Current().Lines[len(a.st.Current().Lines)-1-a.st.Current().Scroll].Content
	a.typed("/copy\n")
	if got := string(s.GetClipboardData()); got != lowest || lowest == "message 60" {
		t.Errorf("copied %q, want %q", got, lowest)
	}
}

// TestCopyIncludesUnsentMessages also checks that the clipboard is unchanged if there is no message.
func TestCopyIncludesUnsentMessages(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState())
	defer s.Fini()
	a.typed("/copy\n")
	if got := string(s.GetClipboardData()); got != "restarting the seed now" {
		t.Errorf("copied %q", got)
	}
	a.st = a.st.Open("music")
	a.typed("/copy\n")
	if got := string(s.GetClipboardData()); got != "restarting the seed now" || a.st.Notice != "no message to copy" {
		t.Errorf("the clipboard has %q, the notice is %q", got, a.st.Notice)
	}
}

// TestListShowsRoomsWithPrefix expects known rooms to appear first.
func TestListShowsRoomsWithPrefix(t *testing.T) {
	f := chattest.Serve(t, "tea")
	a, until := inRooms(t, f, "tea")
	f.Mu.Lock()
	f.Rooms = append(f.Rooms, "go", "go-nuts")
	f.Mu.Unlock()
	a.typed("/list go\n")
	until("both are there", func() bool { return len(command.Choices(a.st)) == 2 })
	if c := command.Choices(a.st); a.st.Overlay != state.OverlayPalette || c[0].Name != "#go" || c[1].Name != "#go-nuts" || a.st.Notice != "" {
		t.Errorf("overlay %d, %+v, %q", a.st.Overlay, c, a.st.Notice)
	}
}

// TestLeftRoomRejectsMessagesUntilRejoined also checks that the text stays in the input line.
func TestLeftRoomRejectsMessagesUntilRejoined(t *testing.T) {
	f := chattest.Serve(t, "books", "tea")
	a, until := inRooms(t, f, "books")
	a.typed("/part\n")
	until("it is left", func() bool {
		return a.hasLocalLine("books", "you have left #books; /join books reopens it, Alt-K finds other rooms")
	})
	a.st = a.st.Queue(client.Pending{Room: "books", ID: "1", Content: "unlucky"}).FailUnposted("books", "refused")
	for _, c := range []struct{ line, notice string }{
		{"hello", "you have left #books: use /join books first"},
		{"/topic Prose", "you have left #books: use /join books first"},
		{"/retry", "you have left #books: use /join books first"},
		{"/msg #books hi", "you are not in #books: /join it first"},
		{"/part", "you are not in #books"},
	} {
		a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return in.Set(c.line) })
		a.typed("\n")
		until(c.line, func() bool { return a.st.Notice == c.notice })
		if got := a.st.Current().Draft.String(); (c.line == "hello" || c.line == "/topic Prose") && got != c.line {
			t.Errorf("of %q the line has %q", c.line, got)
		}
	}
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyCtrlN, 0, tcell.ModCtrl))
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, '1', tcell.ModAlt))
	if r := a.st.Current(); r.Joining || r.Joined || r.Name != "books" || len(r.Waiting) != 1 {
		t.Errorf("then: %+v", r)
	}
	a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return in.Set("/join books") })
	a.typed("\n")
	until("it is joined", func() bool { return a.st.Current().Joined })
	a.typed("/retry\n")
	until("it is said", func() bool { return len(a.st.Current().Waiting) == 0 })
}

// TestClosedRoomDropsCachedMessages also checks that the reason stays on the screen.
func TestClosedRoomDropsCachedMessages(t *testing.T) {
	st := room(1, 5)
	a, s := newTestApp(t, 100, 24, st.Update("go", func(r *state.Room) { r.Joined = false }))
	defer s.Fini()
	for range 2 { // the second refusal adds no second line
		closed := &client.RefusedError{Code: comms.CodeNotAllowed, Message: "#go is closed for ever"}
		a.applySessionEvent(client.Left{Room: "go", Err: closed})
	}
	a.st.Notice = ""
	a.draw()
	if got := dump(s); strings.Contains(got, "message 5") || strings.Count(got, "#go is closed for ever; Alt-K finds other rooms") != 1 {
		t.Errorf("the screen is\n%s", got)
	}
}

// TestCopyYieldsSourceText expects tabs, and no names or wrapping, for one selected message or several.
func TestCopyYieldsSourceText(t *testing.T) {
	code := "```go\nfunc main() {\n\tprintln(1)\n}\n```"
	link := "https://example.org/" + strings.Repeat("long/", 40)
	st := chatState().Apply(testMessage("general", "mia", code, 5)).Apply(testMessage("general", "bob", link, 6)).Apply(testMessage("general", "eve", "the last \x1b[31mone", 7))
	a, s := newTestApp(t, 80, 24, st.Update("general", func(r *state.Room) { r.Waiting = nil }))
	defer s.Fini()
	a.draw()
	copied := func() string {
		a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, 'c', tcell.ModAlt))
		return string(s.GetClipboardData())
	}
	shift := func(key tcell.Key) {
		a.handleTerminalEvent(tcell.NewEventKey(key, 0, tcell.ModShift))
		a.draw()
	}
	if got := copied(); got != "the last [31mone" {
		t.Errorf("none is chosen: %q", got)
	}
	for _, want := range []string{"the last [31mone", link, code, "on it"} {
		if shift(tcell.KeyUp); copied() != want {
			t.Errorf("copied %q, want %q", copied(), want)
		}
	}
	shift(tcell.KeyDown)
	if got := copied(); got != code {
		t.Errorf("back down: %q", got)
	}
	a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyEscape, 0, tcell.ModNone))
	a.typed("/copy 3\n")
	if got := string(s.GetClipboardData()); got != code+"\n"+link+"\nthe last [31mone" {
		t.Errorf("three: %q", got)
	}
}

// TestSelectedMessageIsVisible covers keys and clicks.
func TestSelectedMessageIsVisible(t *testing.T) {
	a, s := newTestApp(t, 80, 12, room(1, 60))
	defer s.Fini()
	a.draw()
	for i := range 100 {
		key := tcell.KeyUp
		if i >= 50 {
			key = tcell.KeyDown
		}
		a.handleTerminalEvent(tcell.NewEventKey(key, 0, tcell.ModShift))
		a.draw()
		if !slices.Contains(a.drawn.records, a.st.Chosen) && a.st.Chosen != 0 {
			t.Fatalf("after %d keys #%d is chosen, on the screen is\n%s", i+1, a.st.Chosen, dump(s))
		}
	}
	if a.st.Chosen != 0 || !a.st.Current().AtEnd() {
		t.Errorf("at last #%d is chosen, at the end: %v", a.st.Chosen, a.st.Current().AtEnd())
	}
	a.clicked(40, 9, tcell.Button1)
	if a.typed("/copy\n"); !strings.HasPrefix(string(s.GetClipboardData()), "message 6") {
		t.Errorf("a click chose #%d, copied is %q", a.st.Chosen, s.GetClipboardData())
	}
}
