package chat

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

const board = "board~k3f9q2x7"

var noon = time.Date(2026, 11, 23, 14, 2, 0, 0, time.Local)

// frontEnd drives a controller as the package documentation describes, without a screen.
type frontEnd struct {
	*Controller
	Views // nil: a command that needs a screen panics

	st      state.State
	effects Effects
	opts    Options
}

// newFrontEnd returns a front end without a session. It has the state st, with the active room read.
func newFrontEnd(t *testing.T, st state.State) *frontEnd {
	keys := map[string]string{"palette": "Alt-K", "history-older": "Up"}
	a := &frontEnd{
		// Results is buffered, so that timers that fire after the test do not block.
		effects: Effects{Ctx: t.Context(), Results: make(chan func(), 1024)},
		opts: Options{
			Now:    func() time.Time { return noon },
			KeyOf:  func(action string) string { return keys[action] },
			Logger: slog.New(slog.DiscardHandler),
		},
	}
	a.Controller = New(&a.st, &a.effects, &a.opts)
	a.st, a.attention.lastInputAt = st.Shown(loadedRecords(st)), time.Time{}
	return a
}

// newOfflineFrontEnd returns a front end with a previously joined room and no session, and its until method. A login
// as ada at routers keeps the state.
func newOfflineFrontEnd(t *testing.T, room, routers string) (a *frontEnd, until func(what string, holds func() bool)) {
	t.Helper()
	tempHome(t)
	a = newFrontEnd(t, state.State{Page: state.PageChat, User: "ada", Now: noon}.Open(room).Take(room))
	ctx, cancel := context.WithCancel(context.Background())
	a.effects.Ctx, a.effects.MinTimeout, a.persist.name = ctx, time.Hour, "ada@"+routers
	t.Cleanup(func() {
		if err := a.saveAndStop(cancel); err != nil {
			t.Error(err)
		}
	})
	return a, func(what string, holds func() bool) {
		t.Helper()
		a.until(t, what, holds)
	}
}

// inRooms returns a front end that has joined the rooms. The last one is active.
func inRooms(t *testing.T, f *chattest.Server, rooms ...string) (a *frontEnd, until func(what string, holds func() bool)) {
	t.Helper()
	a, until = newOfflineFrontEnd(t, rooms[0], f.Addr())
	a.opts.Dial = f.Dial
	a.logIn(f.Addr(), "ada", true)
	until("logged in", func() bool { return a.Session() != nil && a.st.Router.Up && a.HasRoomList() })
	for _, name := range rooms {
		a.Open(name)
		until("in #"+name, func() bool { return a.st.Room(name).Joined && !a.st.Room(name).Joining })
	}
	return a, until
}

// startOnDevice starts the client on one of ada's devices, and waits until she is in a room or the connect page
// prompts her.
func startOnDevice(t *testing.T, f *chattest.Server, home string) *frontEnd {
	t.Helper()
	a, until := newOfflineFrontEnd(t, "general", "")
	for _, v := range []string{"XDG_STATE_HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME"} {
		t.Setenv(v, home)
	}
	a.st = state.State{Now: noon}
	a.opts.Routers, a.opts.Dial, a.opts.User = []string{f.Addr()}, f.Dial, "ada"
	a.Start()
	until("started", func() bool {
		if a.st.Page == state.PageConnect {
			return !a.st.Connect.Busy
		}
		return a.session != nil && a.st.Current().Joined && a.login.roomsListed
	})
	return a
}

// until runs the event loop until the condition holds.
func (a *frontEnd) until(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for deadline := time.After(time.Minute); !holds(); {
		select {
		case result := <-a.effects.Results:
			result()
			a.input.wake()
		case e := <-a.SessionEvents():
			a.Apply(e)
		case <-deadline:
			t.Fatalf("%s: never; the notice is %q", what, a.st.Notice)
		}
	}
}

// settle runs all pending results. It requires a synctest bubble.
func (a *frontEnd) settle() {
	for synctest.Wait(); len(a.effects.Results) > 0; synctest.Wait() {
		(<-a.effects.Results)()
	}
}

// typed types text; a newline is Enter. Stale input is discarded up to the next Enter.
func (a *frontEnd) typed(text string) {
	for _, r := range text {
		if a.InputIsStale() {
			if r == '\n' {
				a.ResumeInput()
			}
			continue
		}
		a.RecordActivity()
		a.st.Notice = ""
		switch {
		case r != '\n':
			a.edit(func(in lineedit.Input) lineedit.Input { return in.Insert(string(r)) })
		case a.st.Page == state.PageConnect:
			a.LogIn()
		case !a.st.Draft().Empty():
			a.input.Submit(a)
		}
	}
}

// edit changes the focused field of the connect page, or else the active room's draft.
func (a *frontEnd) edit(change func(lineedit.Input) lineedit.Input) {
	if a.st.Page == state.PageConnect {
		a.EditLoginField(change)
		return
	}
	a.st = a.st.Edit(change)
}

// display shows all loaded records of the active room, and does the work that follows a frame.
func (a *frontEnd) display() {
	records := loadedRecords(a.st)
	a.st = a.st.Shown(records)
	a.SetView(View{Room: a.st.Active, Records: records, Lines: len(records), Height: 20})
	a.FrameSent()
	a.Maintain()
}

// loadedRecords returns the sequence numbers of the active room's lines.
func loadedRecords(st state.State) (seqs []uint64) {
	for _, l := range st.Current().Lines {
		seqs = append(seqs, l.Seq)
	}
	return seqs
}

// Show opens a room and selects one of its records.
func (a *frontEnd) Show(room string, seq uint64) {
	a.Open(room)
	a.Selection().Select(seq)
}

// ShowMatch shows a search result, loading it if necessary.
func (a *frontEnd) ShowMatch(match state.Match) { a.OpenMatch(match, a.Show) }

// hasLocalLine reports whether a local-only line of a room contains text.
func (a *frontEnd) hasLocalLine(room, text string) bool {
	for _, l := range a.st.Room(room).Lines {
		if l.Seq == 0 && strings.Contains(l.DisplayText(), text) {
			return true
		}
	}
	return false
}

// saveAndStop ends the client. Its error describes what could not be saved.
func (a *frontEnd) saveAndStop(cancel context.CancelFunc) error {
	a.Stop(cancel)
	_, err := a.Close()
	return err
}

// leave closes the session and the profile.
func (a *frontEnd) leave(t *testing.T) {
	t.Helper()
	if _, err := a.Close(); err != nil {
		t.Error(err)
	}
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

func testMessage(room, user, text string, seq uint64) client.Message {
	at := noon.Add(time.Duration(seq) * 20 * time.Second).UnixMilli()
	record := comms.Record{Kind: comms.KindMessage, Seq: seq, User: user, ID: fmt.Sprint(seq), Time: at, Content: text}
	return client.Message{Room: room, Record: record}
}

// chatState returns ada's state in #general, which has four messages and an unacknowledged one. #go has a mention.
func chatState() state.State {
	st := state.State{Page: state.PageChat, User: "ada", Now: noon.Add(5 * time.Minute)}
	st.Router.Up = true
	st = st.Open("general").Apply(client.Joined{Room: "general", Users: []string{"ada", "bob"}, Count: 2})
	for i, user := range []string{"bob", "bob", "eve", "ada"} {
		st = st.Apply(testMessage("general", user, "hello", uint64(i+1)))
	}
	st = st.Apply(testMessage("go", "bob", "@ada look", 1))
	return st.Posted(client.Pending{Room: "general", ID: "5", Content: "restarting the seed now"})
}

// room returns a room of n messages, loaded from the sequence number from.
func room(from, n int) state.State {
	st := state.State{Page: state.PageChat, User: "ada", Now: noon}.Open("go").Apply(client.Joined{Room: "go"})
	p := comms.HistoryPage{Head: uint64(from + n - 1)}
	for seq := from; seq < from+n; seq++ {
		p.Records = append(p.Records, testMessage("go", "bob", fmt.Sprintf("message %d", seq), uint64(seq)).Record)
	}
	return st.WithHistory("go", p)
}
