package tui

import (
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/comms"
)

// TestRoomListRefreshesWhenStale covers opening the palette, though not every time, and a router reconnect.
func TestRoomListRefreshesWhenStale(t *testing.T) {
	f := chattest.Serve(t, "go")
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
	a.probe().LogIn(f.Addr(), "ada", true)
	until("the rooms of the login", func() bool { return a.st.Room("old") != nil })
	list("go", "old", "made-by-bob")
	now = now.Add(time.Second)
	if a.openPalette(); *a.probe().RoomsListedAt == now {
		t.Error("what was listed just now is listed again")
	}
	now = now.Add(relistInterval)
	a.openPalette()
	until("the room that bob made", func() bool { return a.st.Room("made-by-bob") != nil })
	list("go", "old", "made-by-bob", "made-by-mia")
	now = now.Add(relistInterval)
	a.applySessionEvent(client.RouterLink{Up: true, Addr: f.Addr()})
	until("the room that mia made", func() bool { return a.st.Room("made-by-mia") != nil })
	if a.st.Notice != "" {
		t.Errorf("it says %q, unasked", a.st.Notice)
	}
}
