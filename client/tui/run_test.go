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
	// The clock for the timeouts of syntax highlighting stops a second after its last use.
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/dlclark/regexp2/v2.runClock"))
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

// TestCachedTopicIsShownAtStart uses no cluster, and expects no gap after the topic.
func TestCachedTopicIsShownAtStart(t *testing.T) {
	a, _ := newOfflineApp(t, "go", "")
	a.startWithoutServer()
	a.st = a.st.Open("go").Take("go")
	topic := testMessage("go", "bob", "Tea at four", 2)
	topic.Kind = comms.KindTopic
	for _, m := range []client.Message{testMessage("go", "bob", "before", 1), topic, testMessage("go", "bob", "after", 3)} {
		a.applySessionEvent(m)
	}
	a.leave(t)
	a.st = state.State{Login: state.Login{Offline: "no server at silent:1"}}
	a.startWithoutServer()
	a.draw()
	if got := dump(a.screen.(tcell.SimulationScreen)); !strings.Contains(got, "bob set the topic: Tea at four") || strings.Contains(got, "not loaded") {
		t.Errorf("from the disk:\n%s", got)
	}
}
