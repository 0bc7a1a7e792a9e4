package tui

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// newOfflineApp returns an app with a previously joined room and no session, and its until method.
func newOfflineApp(t *testing.T, room, routers string) (a *app, until func(what string, holds func() bool)) {
	t.Helper()
	tempHome(t)
	st := state.State{Page: state.PageChat, User: "ada", Now: noon}
	a, s := newTestApp(t, 80, 24, st.Open(room).Take(room))
	ctx, cancel := context.WithCancel(context.Background())
	a.effects.Ctx, a.effects.Results, *a.probe().ProfileName = ctx, make(chan func(), 16), "ada@"+routers
	a.effects.MinTimeout = time.Hour
	t.Cleanup(func() {
		if err := a.saveAndStop(cancel); err != nil {
			t.Error(err)
		}
		s.Fini()
	})
	return a, func(what string, holds func() bool) {
		t.Helper()
		a.until(t, what, holds)
	}
}

// until runs the event loop until the condition holds.
func (a *app) until(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for deadline := time.After(time.Minute); !holds(); {
		select {
		case f := <-a.effects.Results:
			f()
			a.handleControllerEvents()
		case e := <-a.chat.SessionEvents():
			a.applySessionEvent(e)
		case <-deadline:
			t.Fatalf("%s: never; the notice is %q", what, a.st.Notice)
		}
	}
}

// typed types text; a newline is Enter.
func (a *app) typed(text string) {
	for _, r := range text {
		if r == '\n' {
			a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyEnter, 0, tcell.ModNone))
		} else {
			a.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, r, tcell.ModNone))
		}
	}
}

// TestLoginSkipsUnresponsiveRouters has three routers, of which the first two accept connections and never respond.
func TestLoginSkipsUnresponsiveRouters(t *testing.T) {
	for name, forever := range map[string]bool{"behind the chat page": true, "from the connect page": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := chattest.ServeInBubble(t, "go")
				routers := "silent:1,silent:2," + f.Addr()
				a, until := newOfflineApp(t, "go", routers)
				a.opts.Dial = f.Dial
				a.probe().LogIn(routers, "ada", forever)
				until("in the room", func() bool { return a.st.Room("go").Joined })
			})
		})
	}
}

// TestMissingRoomIsJoinedOnlyOnce checks that a draft or a message keeps the room open with its text, and that only
// the user retries.
func TestMissingRoomIsJoinedOnlyOnce(t *testing.T) {
	for name, c := range map[string]struct {
		keys   string
		failed int
	}{
		"with a message": {"hello\n", 1},
		"with a draft":   {"hello", 0},
	} {
		t.Run(name, func(t *testing.T) {
			f := chattest.Serve(t, "go")
			a, until := newOfflineApp(t, "go", f.Addr())
			a.typed("/join tpyo\n" + c.keys)
			a.probe().LogIn(f.Addr(), "ada", true)
			refused := func() bool { return strings.HasPrefix(a.st.Notice, "room #tpyo does not exist") }
			until("refused", refused)
			r := a.st.Current()
			if r.Name != "tpyo" || r.Joining || len(r.Waiting) != c.failed || c.failed == 0 && r.Draft.String() != "hello" {
				t.Errorf("in #%s, joining %v, waiting %+v, draft %q", r.Name, r.Joining, r.Waiting, r.Draft.String())
			}
			a.st.Notice = ""
			if c.failed > 0 {
				a.chat.Retry()
			} else {
				a.typed("\n")
			}
			until("refused again", refused)
			if r := a.st.Current(); r.Joining || len(r.Waiting) != 1 || r.Waiting[0].Mark != state.Failed || r.Waiting[0].Content != "hello" {
				t.Errorf("then: joining %v, waiting %+v", r.Joining, r.Waiting)
			}
		})
	}
}

func TestClockSkewKeepsRoomAndQueue(t *testing.T) {
	a, s := newTestApp(t, 80, 24, state.State{})
	defer s.Fini()
	ctx, cancel := context.WithCancel(t.Context())
	a.effects.Ctx = ctx
	defer a.effects.Wait()
	defer cancel()
	a.st = a.st.Open("go").Take("go").Queue(client.Pending{Room: "go", ID: "1", Content: "hello"})
	a.probe().HandleJoinError("go", &client.RefusedError{Code: comms.CodeExpired, Message: "set both machines' clocks"})
	if r := a.st.Room("go"); r.Place == 0 || len(r.Unposted()) != 1 || a.st.Notice != "#go: set both machines' clocks" {
		t.Errorf("place %d, waiting %+v, notice %q", r.Place, r.Waiting, a.st.Notice)
	}
}

// TestTopicIsQueuedLikeAMessage checks that it is visible until stored, also after a restart.
func TestTopicIsQueuedLikeAMessage(t *testing.T) {
	f := chattest.Serve(t, "go")
	a, until := newOfflineApp(t, "go", f.Addr())
	a.typed("hello\n/topic Tea at four\n")
	waiting := a.st.Current().Waiting
	if len(waiting) != 2 || waiting[1].Kind != comms.KindTopic || waiting[1].Content != "Tea at four" {
		t.Fatalf("waiting: %+v", waiting)
	}
	a.st.Now = noon.Add(time.Second)
	a.draw()
	if got := dump(a.screen.(tcell.SimulationScreen)); !strings.Contains(got, "ada sets the topic: Tea at four") || !strings.Contains(got, "2 waiting to be sent") {
		t.Errorf("nothing shows that it waits:\n%s", got)
	}
	saved := a.st.Save()
	a.st.Rooms = nil
	a.st = a.st.Restore(saved) // as at a restart
	a.probe().LogIn(f.Addr(), "ada", true)
	until("the topic is set", func() bool { return a.st.Current().Description == "Tea at four" })
	f.Mu.Lock()
	defer f.Mu.Unlock()
	if again := f.Heard[0]; !again.Again || again.ID != waiting[1].ID {
		t.Errorf("heard %+v", again)
	}
}

// TestRefusedTopicIsShown also checks the reason, and that the topic can be retried.
func TestRefusedTopicIsShown(t *testing.T) {
	f := chattest.Serve(t, "go")
	a, until := newOfflineApp(t, "go", f.Addr())
	a.probe().LogIn(f.Addr(), "ada", true)
	until("in the room", func() bool { return a.st.Current().Joined })
	a.typed("/topic refuse me once\n")
	until("refused", func() bool { w := a.st.Current().Waiting; return len(w) == 1 && w[0].Reason == "not this one" })
	a.typed("/retry\n")
	until("set", func() bool { r := a.st.Current(); return r.Description == "refuse me once" && len(r.Waiting) == 0 })
}

func TestCommandStaysInTheInputLineWithoutAConnection(t *testing.T) {
	a, _ := newOfflineApp(t, "go", "nowhere:1")
	a.typed("/create tea all about it\n")
	if got := a.st.Current().Draft.String(); got != "/create tea all about it" || a.st.Notice != "/create requires a connection; try again after reconnecting" {
		t.Errorf("the line is %q, the notice %q", got, a.st.Notice)
	}
}
