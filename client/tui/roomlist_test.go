package tui

import (
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/comms"
)

// TestRoomListRefreshesWhenStale covers opening the palette, though not every time, and a router reconnect.
func TestRoomListRefreshesWhenStale(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go")
		list := func(names ...string) {
			f.Mu.Lock()
			defer f.Mu.Unlock()
			f.Listed = nil
			for _, name := range names {
				f.Listed = append(f.Listed, comms.Room{Name: name})
			}
		}
		list("go", "old")
		a, until := newOfflineApp(t, "go", f.Addr())
		now := noon
		a.opts.Now = func() time.Time { return now }
		a.logIn(t, f)
		until("the rooms of the login", func() bool { return a.st.Room("old") != nil })
		a.settle()
		list("go", "old", "made-by-bob")
		now = now.Add(time.Second)
		a.openPalette()
		a.settle()
		if a.st.Room("made-by-bob") != nil {
			t.Error("what was listed just now is listed again")
		}
		now = now.Add(10 * time.Second)
		a.openPalette()
		until("the room that bob made", func() bool { return a.st.Room("made-by-bob") != nil })
		list("go", "old", "made-by-bob", "made-by-mia")
		now = now.Add(10 * time.Second)
		a.applySessionEvent(client.RouterLink{Up: true, Addr: f.Addr()})
		until("the room that mia made", func() bool { return a.st.Room("made-by-mia") != nil })
		if a.st.Notice != "" {
			t.Errorf("it says %q, unasked", a.st.Notice)
		}
	})
}
