package main

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/state"
)

// stepTimeout limits the wait for the result of an action.
const stepTimeout = time.Minute

// terminal drives the controller as the full-screen client does, without drawing.
type terminal struct {
	*chat.Controller
	st      state.State
	effects *chat.Effects
	cancel  context.CancelFunc
}

func newTerminal(ctx context.Context, router, user string) *terminal {
	t := &terminal{}
	ctx, t.cancel = context.WithCancel(ctx)
	t.effects = &chat.Effects{Ctx: ctx, Results: make(chan func())}
	t.Controller = chat.New(&t.st, t.effects, &chat.Options{
		Routers: []string{router}, User: user, Room: quietLobby, Now: time.Now, OpensAtUnread: true,
		Logger: slog.New(slog.DiscardHandler),
		Remote: true, Ping: func() error { return nil }, // The state is saved in the cluster, and not in the home directory.
		LogIn: func(ctx context.Context, opts client.Options) (*client.Session, error) {
			opts.Key = keyOf(user)
			return client.Connect(ctx, opts)
		},
	})
	return t
}

func (t *terminal) close() error {
	t.Stop(t.cancel)
	_, err := t.Close()
	return err
}

// await runs the event loop until isDone returns true, and nothing has happened for a moment.
func (t *terminal) await(isDone func() bool) error {
	const moment = 60 * time.Millisecond // outlasts the controller's short delays
	t.RecordActivity()
	for deadline := time.Now().Add(stepTimeout); time.Now().Before(deadline); {
		t.draw()
		select {
		case result := <-t.effects.Results:
			result()
		case e := <-t.SessionEvents():
			t.Apply(e)
		case <-time.After(moment):
			if isDone() {
				return nil
			}
		}
	}
	return fmt.Errorf("the result has not arrived; the last notice is %q", t.st.Notice)
}

// draw reports the screenful of lines that ends at the scroll position.
func (t *terminal) draw() {
	t.st.Now = time.Now()
	t.TakeEvents()
	if seq, _ := t.ResumePoint(); seq != 0 {
		t.show(t.st.Active, seq)
	}
	r := t.st.Current()
	end := len(r.Lines) - r.Scroll
	view := chat.View{Room: r.Name, Height: screenful, Lines: min(end, screenful), HasSpace: end < screenful}
	for _, l := range r.Lines[end-view.Lines : end] {
		view.Records = append(view.Records, l.Position())
	}
	t.st = t.st.Shown(view.Records)
	t.SetView(view)
	t.FrameSent()
	t.Maintain()
}

func (t *terminal) show(room string, seq uint64) {
	t.st = t.st.Update(room, func(r *state.Room) { r.ScrollTo(seq, 0) })
}

func (t *terminal) signIn(rooms int) error {
	t.Start()
	return t.await(func() bool {
		counted := 0
		for _, r := range t.st.Rooms {
			if r.Joined && r.IsChecked() {
				counted++
			}
		}
		return counted >= rooms
	})
}

func (t *terminal) open() error {
	t.Search().End()
	t.Open(mainRoom)
	return t.await(func() bool { return t.st.Current().HasLoaded && !t.st.Current().Resumes })
}

func (t *terminal) jumpTo(seq uint64) error {
	t.JumpTo(mainRoom, seq, t.show)
	return t.await(func() bool { return t.st.Current().Has(seq) })
}

func (t *terminal) scrollTo(seq, next uint64) error {
	t.show(mainRoom, seq)
	t.LoadAround(next < seq)
	t.ViewChanged()
	return t.await(func() bool { return t.st.Current().Has(next) })
}

func (t *terminal) openThread() error {
	t.st = t.st.OpenThread(longThread)
	return t.await(func() bool { return !t.st.Current().IsLoadingThread() })
}

func (t *terminal) send(text string, isReply bool) error {
	before, p := t.st.Current().LastPosted, client.Pending{Room: mainRoom, Content: text}
	if isReply {
		p = t.st.AsThreadReply(p, longThreadRoot())
	}
	t.Post(p)
	return t.await(func() bool { return t.st.Current().LastPosted > before })
}

func (t *terminal) find(scope chat.Scope, text string) error {
	if t.Search().Open(scope); text != "" {
		t.Search().Run(text, true, func(state.Match) {})
	}
	err := t.await(func() bool { return len(t.Search().Results().Found) > 0 && !t.Search().Results().Pending })
	t.st.Overlay = state.OverlayNone
	return err
}
