package tui

import (
	"context"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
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
	a.effects.Ctx, a.effects.Results = ctx, make(chan func(), 16)
	a.opts.Routers = []string{routers}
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

// logIn logs in as ada through the connect page, and returns to the active room.
func (a *app) logIn(t *testing.T, f *chattest.Server) {
	t.Helper()
	a.opts.Dial, a.opts.Room, a.opts.MinTimeout = f.Dial, a.st.Active, time.Hour
	a.st.Page = state.PageConnect
	a.st.Connect = state.Connect{Router: lineedit.NewInput(f.Addr()), Name: lineedit.NewInput("ada")}
	a.chat.LogIn()
	a.until(t, "logged in", func() bool { return a.chat.Session() != nil })
}

// start starts the client as ada, with the state that her profile for a router holds.
func (a *app) start(router string) {
	a.opts.Routers, a.opts.User = []string{router}, "ada"
	a.chat.Start()
	a.handleControllerEvents()
}

// startWithoutServer is start for a router that never responds. A second call saves the state and restores it.
func (a *app) startWithoutServer() {
	a.opts.Dial = func(ctx context.Context, _ string) (net.Conn, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	a.start("silent:1")
	a.st.Page = state.PageChat
}

// newAccountApp returns ada's app, logged in to her account, in #go and her personal room.
func newAccountApp(t *testing.T) (f *chattest.Server, a *app, until func(what string, holds func() bool)) {
	f = chattest.ServeInBubble(t, "go", comms.PersonalRoom("ada"))
	f.GiveNames("A", map[string]string{})
	a, until = newOfflineApp(t, "go", f.Addr())
	a.logIn(t, f)
	until("in the room", func() bool { return a.st.Current().Joined && a.st.Personal.Known })
	return f, a, until
}

// inTwoRooms returns ada's app in #go and #tea, with #go active.
func inTwoRooms(t *testing.T) *app {
	f := chattest.ServeInBubble(t, "go", "tea")
	f.Past = 300
	a, until := newOfflineApp(t, "go", f.Addr())
	a.st = a.st.Take("tea")
	a.logIn(t, f)
	until("in both rooms", func() bool { return a.st.Room("go").Has(300) && a.st.Room("tea").Joined && a.st.Router.Up })
	a.settle() // otherwise the room list may arrive in the middle of a test
	return a
}

// settle handles all pending results and events. It requires a synctest bubble.
func (a *app) settle() {
	for {
		synctest.Wait()
		select {
		case result := <-a.effects.Results:
			result()
			a.handleControllerEvents()
		case e := <-a.chat.SessionEvents():
			a.applySessionEvent(e)
		default:
			return
		}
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
	a.logIn(t, f)
	until("the topic is set", func() bool { return a.st.Current().Description == "Tea at four" })
	f.Mu.Lock()
	defer f.Mu.Unlock()
	if again := f.Heard[0]; !again.Again || again.ID != waiting[1].ID {
		t.Errorf("heard %+v", again)
	}
}
