package chat

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// newController returns a controller for ada, who has #go open and no session.
func newController(t *testing.T) (*Controller, *state.State) {
	st, now := new(state.State), time.Now()
	effects := &Effects{Ctx: t.Context(), Results: make(chan func())}
	c := New(st, effects, &Options{Now: func() time.Time { return now }, Logger: slog.New(slog.DiscardHandler)})
	st.Page, st.User = state.PageChat, "ada"
	*st = st.Open("go").Take("go")
	return c, st
}

func TestSendQueuesARepeatedLineOnce(t *testing.T) {
	c, st := newController(t)
	for range 2 {
		if !c.Send(Outgoing{Room: "tea", Line: "hello", ID: "a1", Seen: 7}, nil) {
			t.Fatalf("rejected: %s", st.Notice)
		}
	}
	queued := st.Room("tea").Unposted()
	if len(queued) != 1 || st.Active != "go" {
		t.Fatalf("queued %+v, with #%s active; want one message, and #go", queued, st.Active)
	}
	if p := queued[0].Pending("tea"); p.ID != "a1" || p.Seen != 7 || p.Content != "hello" {
		t.Errorf("got %+v, want hello with the ID a1 after position 7", p)
	}
}

// TestControllerPostsWithoutAScreen drives a remote user's controller as the package documentation describes.
func TestControllerPostsWithoutAScreen(t *testing.T) {
	server := chattest.Serve(t, "go")
	ctx, cancel := context.WithCancel(t.Context())
	var st state.State
	effects := &Effects{Ctx: ctx, Results: make(chan func())}
	c := New(&st, effects, &Options{
		Routers: []string{server.Addr()}, User: "ada", Room: "go", Remote: true, LogIn: client.Connect,
		Now: time.Now, Logger: slog.New(slog.DiscardHandler),
	})
	until := func(what string, holds func() bool) {
		t.Helper()
		for deadline := time.After(time.Minute); !holds(); c.Maintain() {
			select {
			case e := <-c.SessionEvents():
				c.Apply(e)
			case result := <-effects.Results:
				result()
			case <-deadline:
				t.Fatalf("not %s; the notice is %q", what, st.Notice)
			}
		}
	}
	c.Start()
	until("joined", func() bool { return st.Current().Joined })
	c.Run("one", nil)
	c.Send(Outgoing{Room: "go", Line: "two", ID: comms.NewIDSource().Next()}, nil)
	until("stored", func() bool { return !st.HasPending() })
	if got := server.Texts(); !slices.Equal(got, []string{"one", "two"}) {
		t.Errorf("stored %q, want one and two", got)
	}
	c.Stop(cancel)
	if _, err := c.Close(); err != nil {
		t.Error(err)
	}
}
