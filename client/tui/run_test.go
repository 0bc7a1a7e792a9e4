package tui

import (
	"context"
	"errors"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gdamore/tcell/v2"
	"go.uber.org/goleak"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(400)                          // garbage collection took half of the CPU time
	for _, v := range []string{"TMUX", "NO_COLOR"} { // the tests may run in tmux, or with NO_COLOR set
		os.Unsetenv(v)
	}
	signal.Ignore(syscall.SIGTSTP) // Ctrl-Z in a test would stop the shell's whole command, go test included
	goleak.VerifyTestMain(m)
}

// tempHome gives the test its own home directory, and returns it.
func tempHome(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	for _, v := range []string{"XDG_STATE_HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME"} {
		t.Setenv(v, filepath.Join(dir, v))
	}
	return dir
}

// TestRunWithoutAServer restores the last session, queues a message, saves it, and stops everything that it started.
// The server accepts connections and never responds.
func TestRunWithoutAServer(t *testing.T) {
	dir := tempHome(t)
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	router := silent.Addr().String()
	p, err := profile.Open("ada@" + router)
	if err != nil {
		t.Fatal(err)
	}
	before := state.Saved{User: "ada", Active: "go", Rooms: map[string]state.SavedRoom{"go": {Joined: true, Place: 1, Draft: "so ", Read: 1}}}
	if err := errors.Join(p.Save(before), p.SaveRoom("go", []comms.Record{{Kind: comms.KindMessage, Seq: 1, User: "bob", Content: "old"}}, 1), p.Close()); err != nil {
		t.Fatal(err)
	}
	s := &opened{tcell.NewSimulationScreen("UTF-8"), make(chan struct{})}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan error, 1)
	go func() { ended <- Run(ctx, Options{Routers: []string{router}, User: "ada", Screen: s}) }()
	<-s.opened
	for _, r := range "what" {
		s.InjectKey(tcell.KeyRune, r, tcell.ModNone)
	}
	s.InjectKey(tcell.KeyEnter, 0, tcell.ModNone)
	files := filepath.Join(dir, "XDG_STATE_HOME", "positivity-exchange", "ada*", "client.json")
	deadline := time.After(time.Minute)
	for {
		// Read the file directly, because the client holds the profile's lock.
		names, _ := filepath.Glob(files)
		if len(names) == 1 {
			if b, err := os.ReadFile(names[0]); err == nil && strings.Contains(string(b), `"outbox"`) { // "so what" alone may be the draft, before Enter
				break
			}
		}
		select {
		case <-deadline:
			t.Fatal("what was typed is not on disk")
		case err := <-ended:
			t.Fatalf("ended: %v", err)
		case <-time.After(5 * time.Millisecond):
		}
	}
	cancel()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Errorf("ended with %v", err)
	}
	if p, err = profile.Open("ada@" + router); err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	got, err := p.Load()
	if err != nil || len(got.Outbox) != 1 || got.Outbox[0].Text != "so what" || got.Rooms["go"].Draft != "" || got.Active != "go" {
		t.Errorf("saved: %+v, %v", got, err)
	}
}

// opened signals when its screen is initialized.
type opened struct {
	tcell.SimulationScreen
	opened chan struct{}
}

func (o *opened) Init() error {
	defer close(o.opened)
	return o.SimulationScreen.Init()
}

// TestFailedSaveIsRetried also checks that a failure at exit is an error.
func TestFailedSaveIsRetried(t *testing.T) {
	dir := tempHome(t)
	a, s := newTestApp(t, 80, 24, state.State{})
	defer s.Fini()
	a.probe().OpenProfile("r:1", "ada")
	a.st = a.st.Open("go").Edit(func(in lineedit.Input) lineedit.Input { return in.Set("a draft") })
	home := filepath.Join(dir, "XDG_STATE_HOME")
	if err := os.Rename(home, home+"-away"); err != nil { // as if the disk were full
		t.Fatal(err)
	}
	if err := a.probe().Save(true); err == nil || a.st.Notice == "" {
		t.Errorf("saved nowhere: %v, %q", err, a.st.Notice)
	}
	if err := os.Rename(home+"-away", home); err != nil {
		t.Fatal(err)
	}
	if err := a.probe().Save(true); err != nil {
		t.Error(err)
	}
	if saved, err := a.probe().Profile.Load(); err != nil || saved.Rooms["go"].Draft != "a draft" {
		t.Errorf("%+v, %v", saved, err)
	}
	if err := a.probe().Profile.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestAnotherNameOpensAnotherProfile checks that ada's messages are not sent under another name.
func TestAnotherNameOpensAnotherProfile(t *testing.T) {
	tempHome(t)
	a, s := newTestApp(t, 80, 24, state.State{})
	defer s.Fini()
	if a.probe().OpenProfile("r:1", "ada") {
		t.Error("there was a visit before the first")
	}
	a.st = a.st.Open("go").Edit(func(in lineedit.Input) lineedit.Input { return in.Set("ada's secret") })
	if a.probe().OpenProfile("r:1", "bob") || len(a.st.Rooms) != 0 || a.st.User != "bob" {
		t.Errorf("bob has %d rooms, as %s", len(a.st.Rooms), a.st.User)
	}
	if !a.probe().OpenProfile("r:1", "ada") || a.st.Room("go").Draft.String() != "ada's secret" {
		t.Error("ada's draft is gone")
	}
	if err := a.probe().Profile.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestCachedTopicIsShownAtStart uses no cluster, and expects no gap after the topic.
func TestCachedTopicIsShownAtStart(t *testing.T) {
	tempHome(t)
	a, s := newTestApp(t, 80, 24, state.State{Page: state.PageChat})
	defer s.Fini()
	a.probe().OpenProfile("r:1", "ada")
	a.st = a.st.Open("go").Take("go")
	topic := testMessage("go", "bob", "Tea at four", 2)
	topic.Kind = comms.KindTopic
	for _, m := range []client.Message{testMessage("go", "bob", "before", 1), topic, testMessage("go", "bob", "after", 3)} {
		a.applySessionEvent(m)
	}
	if err := errors.Join(a.probe().Save(true), a.probe().Profile.Close()); err != nil {
		t.Fatal(err)
	}
	a, s = newTestApp(t, 80, 24, state.State{Page: state.PageChat, Login: state.Login{Offline: "no server at r:1"}})
	defer s.Fini()
	a.probe().OpenProfile("r:1", "ada")
	a.chat.Open("go")
	a.draw()
	if got := dump(s); !strings.Contains(got, "bob set the topic: Tea at four") || strings.Contains(got, "not loaded") {
		t.Errorf("from the disk:\n%s", got)
	}
	if err := a.probe().Profile.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestInvalidInitialRoomFallsBack expects the last room or else general, and a notice with the reason.
func TestInvalidInitialRoomFallsBack(t *testing.T) {
	for name, c := range map[string]struct{ ask, last, want, notice string }{
		"no such name":           {"Bad Room", "tea", "tea", `"Bad Room" is not a valid room name; use 1 to 64 characters: a-z, 0-9 and '-'`},
		"no such name, no visit": {"Bad Room", "", "general", `"Bad Room" is not a valid room name; use 1 to 64 characters: a-z, 0-9 and '-'`},
		"no such room":           {"nowhere", "tea", "tea", "room #nowhere does not exist; /create nowhere creates it"},
		"no such room, no visit": {"nowhere", "", "general", "room #nowhere does not exist; /create nowhere creates it"},
	} {
		t.Run(name, func(t *testing.T) {
			f := chattest.Serve(t, "books", "general", "tea")
			a, until := newOfflineApp(t, "tea", f.Addr())
			a.st = a.st.WithRooms([]comms.Room{{Name: "books"}})
			if a.opts.Room, a.st.Active = c.ask, c.last; c.last == "" {
				a.st = a.st.Apply(client.Left{Room: "tea"})
			}
			a.probe().OpenFirst()
			a.probe().LogIn(f.Addr(), "ada", true)
			until("in a room", func() bool { r := a.st.Current(); return r != nil && r.Joined && a.st.Notice != "" })
			if a.st.Active != c.want || a.st.Notice != c.notice || a.st.Room("books").Joined {
				t.Errorf("in #%s, with %q", a.st.Active, a.st.Notice)
			}
		})
	}
}
