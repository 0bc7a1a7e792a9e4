package tui

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
)

// TestAlertRules covers levels, focus, rooms and quiet hours.
func TestAlertRules(t *testing.T) {
	path := filepath.Join(t.TempDir(), "client.toml")
	if err := os.WriteFile(path, []byte("quiet = \"22:00-07:00\""), 0o600); err != nil {
		t.Fatal(err)
	}
	config, err := profile.LoadConfig(path)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		room, level, user, text string
		blurred, scrolled       bool
		idle                    time.Duration
		tellsFocus              bool
		hour                    int
		ring, show              bool
	}{
		"a mention elsewhere":               {room: "go", text: "ada!", ring: true, show: true},
		"a mention on the screen":           {room: "general", text: "ada!"},
		"a word that counts as one":         {room: "go", text: "S4 is gone", ring: true, show: true},
		"a mention below what is shown":     {room: "general", text: "ada!", scrolled: true, ring: true, show: true},
		"anything below what is shown":      {room: "general", text: "hi", scrolled: true},
		"a mention while one looks away":    {room: "general", text: "ada!", blurred: true, ring: true, show: true},
		"a mention after a key":             {room: "general", text: "ada!", idle: 50 * time.Second},
		"a mention long after a key":        {room: "general", text: "ada!", idle: 5 * time.Minute, ring: true, show: true},
		"the same, in a focused terminal":   {room: "general", text: "ada!", idle: 5 * time.Minute, tellsFocus: true},
		"anything elsewhere":                {room: "go", text: "hi"},
		"anything while one looks away":     {room: "go", text: "hi", blurred: true, show: true},
		"anything, mentions only":           {room: "go", text: "hi", blurred: true, level: state.NotifyMentions},
		"a mention, mentions only":          {room: "go", text: "ada", blurred: true, level: state.NotifyMentions, ring: true, show: true},
		"a mention in a muted room":         {room: "go", text: "ada", blurred: true, level: state.NotifyNone},
		"a mention at night":                {room: "go", text: "ada", blurred: true, hour: 23},
		"an own message of another session": {room: "go", text: "ada", user: "ada", blurred: true},
	} {
		st := chatState().Update(c.room, func(r *state.Room) {
			if r.Level = c.level; c.scrolled {
				r.Under = 1
			}
		}).Focus(!c.blurred)
		st.Highlight = []string{"s4"}
		a, s := newTestApp(t, 80, 24, st)
		if c.hour == 0 {
			c.hour = 12
		}
		if c.user == "" {
			c.user = "bob"
		}
		config.Highlight = st.Highlight
		a.probe().ApplyConfig(config)
		a.opts.Now = func() time.Time { return time.Date(2026, 1, 1, c.hour, 0, 0, 0, time.Local) }
		if c.tellsFocus {
			a.handleTerminalEvent(tcell.NewEventFocus(!c.blurred))
		}
		*a.probe().ActiveAt = a.opts.Now().Add(-c.idle)
		a.chat.Tick()
		if ring, show := a.probe().Alerts(a.st, testMessage(c.room, c.user, c.text, 99)); ring != c.ring || show != c.show {
			t.Errorf("%s: rings %v, shows %v", name, ring, show)
		}
		s.Fini()
	}
}

func TestNotificationsAreWrappedForTmux(t *testing.T) {
	for kind, want := range map[string]string{
		"osc9": "\x1b]9;bob: a,b\x1b\\", "osc777": "\x1b]777;notify;bob;a,b\x1b\\", "none": "",
		"osc99": "\x1b]99;i=px:d=0;bob\x1b\\\x1b]99;i=px:p=body;a,b\x1b\\",
	} {
		if got := notificationSequence(kind, "bob", "a;b"); got != want {
			t.Errorf("%s: %q", kind, got)
		}
	}
	if got, want := wrapForTmuxPassthrough(notificationSequence("osc9", "bob", "hi")), "\x1bPtmux;\x1b\x1b]9;bob: hi\x1b\x1b\\\x1b\\"; got != want {
		t.Errorf("through tmux: %q", got)
	}
}

func TestMouse(t *testing.T) {
	a, s := newTestApp(t, 60, 24, full())
	defer s.Fini()
	a.draw()
	a.handleTerminalEvent(tcell.NewEventMouse(40, 10, tcell.WheelUp, tcell.ModNone))
	if r := a.st.Current(); r.Scroll != 1 || r.Under != 1 { // three rows, at two per message
		t.Errorf("the wheel scrolled by %d lines and %d rows", r.Scroll, r.Under)
	}
	a.handleTerminalEvent(tcell.NewEventMouse(40, 10, tcell.WheelDown, tcell.ModNone))
	s.SetSize(80, 24)
	a.draw() // now there is a room list
	a.handleTerminalEvent(tcell.NewEventMouse(3, 5, tcell.Button1, tcell.ModNone))
	if !a.st.Room("room-000").AtEnd() || a.st.Active != "room-004" {
		t.Errorf("then by %d; the click opened %s", a.st.Room("room-000").Scroll, a.st.Active)
	}
	for _, at := range [][2]int{{3, 0}, {3, 23}, {79, 23}, {0, 0}} {
		a.handleTerminalEvent(tcell.NewEventMouse(at[0], at[1], tcell.Button1, tcell.ModNone))
	}
}

// TestNextUnreadHintIgnoresTheVisibleRoom covers a terminal that does not report regaining focus, where pressing the
// key marks the active room as read.
func TestNextUnreadHintIgnoresTheVisibleRoom(t *testing.T) {
	away := chatState().ReadAll().Focus(false).Apply(testMessage("general", "bob", "ada?", 6))
	for name, c := range map[string]struct {
		st      state.State
		offered bool
		room    string
	}{
		"the open one alone": {away, false, "general"},
		"another as well":    {away.Apply(testMessage("go", "bob", "hi", 2)), true, "go"},
	} {
		a, s := newTestApp(t, 120, 24, c.st)
		a.draw()
		if offered := strings.Contains(dump(s), "Alt-A next"); offered != c.offered {
			t.Errorf("%s: offered: %v", name, offered)
		}
		a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, 'a', tcell.ModAlt))
		if a.st.Active != c.room {
			t.Errorf("%s: it opens #%s and says %q", name, a.st.Active, a.st.Notice)
		}
		s.Fini()
	}
}
