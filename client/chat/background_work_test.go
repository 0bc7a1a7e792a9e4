package chat

import (
	"context"
	"testing"
	"testing/synctest"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
)

// inTwoRooms returns ada's front end in #go and #tea, with #go active.
func inTwoRooms(t *testing.T) *frontEnd {
	return inTwoRoomsOf(t, chattest.ServeInBubble(t, "go", "tea"))
}

func inTwoRoomsOf(t *testing.T, f *chattest.Server) *frontEnd {
	f.Past = 300
	a, until := newOfflineFrontEnd(t, "go", f.Addr())
	a.opts.Dial = f.Dial
	a.st = a.st.Take("tea")
	a.logIn(f.Addr(), "ada", true)
	until("in both rooms", func() bool { return a.st.Room("go").Has(300) && a.st.Room("tea").Joined && a.st.Router.Up })
	a.settle() // otherwise the room list may arrive in the middle of a test
	return a
}

// TestInputFollowsALateResponse covers a created room and a loaded message.
func TestInputFollowsALateResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, until := inRooms(t, chattest.ServeInBubble(t, "go"), "go")
		a.typed("/create milk\nso")
		until("#milk is open", func() bool { return a.st.Pending.Destination() == nil && a.st.Current().Joined })
		if r := a.st.Current(); r.Name != "milk" || r.Draft.String() != "so" || !a.st.Room("go").Draft.Empty() {
			t.Errorf("in #%s, with %q", r.Name, r.Draft.String())
		}
		a.st = a.st.Apply(testMessage("milk", "bob", "far ahead", 50))
		a.edit(func(in lineedit.Input) lineedit.Input { return in.Set("/goto 7") })
		a.typed("\nwell")
		until("it is loaded", func() bool { return a.st.Pending.Destination() == nil })
		if got := a.st.Draft().String(); a.st.Chosen != 7 || got != "well" {
			t.Errorf("#%d is shown, with %q", a.st.Chosen, got)
		}
	})
}

func TestTaskIncludesTheWorkOfItsResults(t *testing.T) {
	effects := &Effects{Ctx: t.Context(), Results: make(chan func())}
	var task Task
	effects.Track(&task, func() {
		effects.Start(func(context.Context) func() {
			return func() { effects.Request(func(context.Context) func() { return nil }) }
		})
	})
	effects.Start(func(ctx context.Context) func() { // This work has another cause, and outlasts the task.
		<-ctx.Done()
		return nil
	})
	for results := range 2 {
		if task.IsDone() {
			t.Fatalf("the task is done after %d of 2 results", results)
		}
		(<-effects.Results)()
	}
	if !task.IsDone() {
		t.Error("the task is not done after its results")
	}
}
