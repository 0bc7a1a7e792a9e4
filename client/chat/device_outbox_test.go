package chat

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

func TestOutcomeOfAMultipartMessage(t *testing.T) {
	stored := func(id string) client.Event {
		return client.Message{Room: "go", Record: comms.Record{ID: id}, Mine: true}
	}
	rejected := func(id string) client.Event { return client.SendFailed{Room: "go", ID: id, Err: errors.New("muted")} }
	removed := func(string) client.Event { return client.Left{Room: "go", Err: errors.New("banned")} }
	imitated := func(id string) client.Event { return client.Message{Room: "go", Record: comms.Record{ID: id}} }
	for name, test := range map[string]struct {
		second func(id string) client.Event // follows the acknowledgement of the first part
		want   []Outcome
	}{
		"stored":                       {stored, []Outcome{{ID: "a1"}}},
		"rejected":                     {rejected, []Outcome{{ID: "a1", Failure: "Not sent: muted"}}},
		"removed from the room":        {removed, []Outcome{{ID: "a1", Failure: "Not sent: banned"}}},
		"another user has used the ID": {imitated, nil},
	} {
		c, st := newController(t)
		c.Send(Outgoing{Room: "go", ID: "a1", Line: strings.Repeat("word ", comms.MaxContent/4)}, nil)
		parts := st.Current().Waiting
		if saved := c.persist.stateToSave().Outbox; len(parts) != 2 || len(saved) != 0 {
			t.Fatalf("%d parts wait and %d are saved, want 2 and 0", len(parts), len(saved))
		}
		var got []Outcome
		for _, e := range []client.Event{stored(parts[0].ID), test.second(parts[1].ID)} {
			if m, is := e.(client.Message); is {
				c.deviceOutbox.acknowledge(m)
			}
			*st = st.Apply(e)
			got = append(got, c.TakeOutcomes()...)
		}
		if waiting := len(st.Current().Waiting); !slices.Equal(got, test.want) || (waiting == 0) != (got != nil) {
			t.Errorf("%s: got %v with %d parts waiting, want %v", name, got, waiting, test.want)
		}
	}
}

func TestRoomOfARejectedMessageIsForgottenUnlessInUse(t *testing.T) {
	for name, test := range map[string]struct {
		use  func(*state.State, *state.Room)
		kept bool
	}{
		"unused":  {func(*state.State, *state.Room) {}, false},
		"visited": {func(_ *state.State, r *state.Room) { r.Visited = true }, true},
		"joined":  {func(_ *state.State, r *state.Room) { r.Joined = true }, true},
		"joining": {func(_ *state.State, r *state.Room) { r.Joining = true }, true},
		"listed":  {func(_ *state.State, r *state.Room) { r.Place = 2 }, true},
		"active":  {func(st *state.State, r *state.Room) { st.Active = r.Name }, true},
	} {
		c, st := newController(t)
		c.opts.Browser = true
		c.Send(Outgoing{Room: "typo", ID: "a1", Line: "hello"}, nil)
		refused := &client.RefusedError{Code: comms.CodeNoRoom, Message: "no such room"}
		c.handleJoinError("typo", refused)
		test.use(st, st.Room("typo"))
		if got := c.TakeOutcomes(); len(got) != 1 || got[0].ID != "a1" || !strings.HasPrefix(got[0].Failure, "Not sent: ") || !strings.Contains(got[0].Failure, refused.Message) {
			t.Errorf("%s: got %v, want the reason for the rejection", name, got)
		}
		if kept := st.Room("typo") != nil; kept != test.kept {
			t.Errorf("%s: room kept: %t, want %t", name, kept, test.kept)
		}
	}
}

// Another tab may have adopted the edit, and sent a newer one.
func TestResetDeviceDropsWaitingEditsWithoutAnOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, until := inRooms(t, chattest.ServeInBubble(t, "go"), "go")
		a.typed("one\ntwo\n")
		until("they are stored", func() bool { return !a.st.HasPending() && a.st.Current().HasLoaded })
		a.Apply(client.RoomLink{Room: "go", State: client.LinkReconnecting})
		a.Send(Outgoing{Room: "go", Line: "/edit #1 old", ID: "edit", IsExact: true}, a)
		a.Send(Outgoing{Room: "go", Line: "/delete #2", ID: "deletion", IsExact: true}, a)
		if got := len(a.st.Pending.Actions()); got != 2 {
			t.Fatalf("%d actions wait, want 2", got)
		}
		a.ResetDevice()
		if got := a.st.Pending.Actions(); len(got) != 1 || got[0].Kind != pending.ActionDeletion {
			t.Errorf("got the actions %v, want only the deletion", got)
		}
		if got := a.TakeOutcomes(); got != nil {
			t.Errorf("got the outcomes %v, want none", got)
		}
	})
}

func TestMessagesKeepTheirOrderWhileANameIsLookedUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := chattest.ServeInBubble(t, "go")
		a, until := inRooms(t, server, "go")
		a.st.Server.Private = true // Only there is a name after @ looked up.
		want := []string{"ask @zed", "or not", "and @yan", "thanks"}
		for i, line := range want {
			a.Send(Outgoing{Room: "go", Line: line, ID: fmt.Sprint("line", i), IsNew: true}, a)
		}
		until("they are stored", func() bool { return len(server.Texts()) == len(want) })
		if got := server.Texts(); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
