package tui

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
)

// TestExitMessageCountsUnsentMessages excludes failed messages, which are not resent automatically.
func TestExitMessageCountsUnsentMessages(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0") // accepts connections and never responds
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	router := silent.Addr().String()
	for want, outbox := range map[string][]state.SavedMessage{
		"": {{Room: "go", ID: "1", Text: "hello", Failed: "too long"}},
		"1 message is not sent yet: the next px client will send it\n":     {{Room: "go", ID: "1", Text: "hello"}, {Room: "go", ID: "2", Text: "hello", Failed: "too long"}},
		"2 messages are not sent yet: the next px client will send them\n": {{Room: "go", ID: "1", Text: "hello"}, {Room: "tea", ID: "2", Text: "hello"}},
	} {
		tempHome(t)
		p, err := profile.Open("ada@" + router)
		if err != nil {
			t.Fatal(err)
		}
		before := state.Saved{User: "ada", Active: "go", Rooms: map[string]state.SavedRoom{"go": {Joined: true, Place: 1}}, Outbox: outbox}
		if err := p.Save(before); err != nil {
			t.Fatal(err)
		}
		if err := p.Close(); err != nil {
			t.Fatal(err)
		}
		terminal, err := os.Create(filepath.Join(t.TempDir(), "terminal"))
		if err != nil {
			t.Fatal(err)
		}
		defer terminal.Close()
		stderr := os.Stderr
		os.Stderr = terminal
		s := &opened{tcell.NewSimulationScreen("UTF-8"), make(chan struct{})}
		var seconds atomic.Int64 // each read of the clock adds a second
		now := func() time.Time { return noon.Add(time.Duration(seconds.Add(1)) * time.Second) }
		ended := make(chan error, 1)
		go func() {
			ended <- Run(context.Background(), Options{Routers: []string{router}, User: "ada", Screen: s, Now: now})
		}()
		<-s.opened
		s.InjectKey(tcell.KeyCtrlQ, 0, tcell.ModCtrl)
		err = <-ended
		os.Stderr = stderr
		if got, _ := os.ReadFile(terminal.Name()); string(got) != want || err != nil {
			t.Errorf("the last line is %q, want %q; %v", got, want, err)
		}
	}
}

func TestExitMessageNamesAllThatAGuestLoses(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState())
	defer s.Fini()
	a.st = a.st.Update(a.st.Active, func(r *state.Room) { r.Waiting = nil })
	a.typed("a moment ago\nhalf a")
	want := "unsent messages lost: 1\nlost, because nothing is saved for guests: 1 draft\n"
	if got := a.chat.UnsentText(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
