package chat

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

func TestTextIsKeptIfItsGroupCannotBeStarted(t *testing.T) {
	const line = "/dm bob,cy lunch at one?"
	synctest.Test(t, func(t *testing.T) {
		f, a, _ := newAccountFrontEnd(t)
		a.settle()
		a.effects.MinTimeout = 0
		f.Kill() // the controller has not seen the connection fail, so it starts the request
		a.typed(line + "\nor two?\nnext")
		d := a.st.Pending.Destination()
		for d.Failure == "" {
			(<-a.effects.Results)()
		}
		if !strings.Contains(d.Failure, "timed out") || a.st.Draft().String() != "next" {
			t.Errorf("failed with %q, and the input holds %q", d.Failure, a.st.Draft().String())
		}
		want := []pending.NotSent{{For: "bob,cy", Line: line}, {For: "bob,cy", Line: "or two?"}, {For: "bob,cy", Line: "next"}}
		if got := a.st.Save().NotSent; !slices.Equal(got, want) {
			t.Errorf("saved %q as not sent, want %q", got, want)
		}
	})
}

func TestRemovedGroupMemberIsNeitherUnreadNorAnAlert(t *testing.T) {
	const room = "group~aaaaaaaa"
	a := newFrontEnd(t, chatState().Apply(client.Joined{Room: room}).WithMembers(room, []string{"ada", "bob", "eve"}))
	removal := testMessage(room, "operator", "removed the member role from eve", 1)
	removal.Fields = comms.Fact{Key: comms.FactRole + "eve"}.Fields()
	if ring, show := a.shouldAlert(a.st, removal); ring || show {
		t.Error("the removal alerts")
	}
	if a.st = a.st.Apply(removal); a.st.Room(room).Unread() != 0 {
		t.Error("the removal is unread")
	}
	if a.st = a.st.Apply(testMessage(room, "bob", "hello", 2)); a.st.Room(room).ForUser() != 1 {
		t.Error("a later message is not counted once")
	}
}

func TestFirstMessageToABlockedUserWarns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, _ := newAccountFrontEnd(t)
		a.settle()
		f.Mu.Lock()
		f.Rooms = append(f.Rooms, comms.Conversation("ada", chattest.BlockedUser), "ada+bob")
		f.Mu.Unlock()
		a.typed("/dm " + chattest.BlockedUser + " hello\n")
		a.until(t, "the warning", func() bool { return strings.HasPrefix(a.st.Notice, chattest.BlockedUser+" cannot read") })
		a.st.Notice = ""
		for _, line := range []string{"again", "/dm bob hello"} {
			a.typed(line + "\n")
			a.until(t, "the message is stored", func() bool { return len(a.st.Current().Waiting) == 0 })
			a.settle()
			if a.st.Notice != "" {
				t.Errorf("after %q, the notice is %q", line, a.st.Notice)
			}
		}
	})
}
