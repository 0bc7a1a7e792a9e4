package tui

import (
	"slices"
	"testing"
	"testing/synctest"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

// In the rooms of a recordingServer, 3 and 5 reply to 1, and 4 and 6 reply to 2. The user wrote 3 and 6.
func TestCommandWithoutANumber(t *testing.T) {
	for _, c := range []struct {
		keys string
		want uint64 // 0: rejected
	}{
		{"/delete\n", 6},
		{"/thread 1\n/delete\n", 3},
		{"/thread 1\n/edit other text\n", 3},
		{"/thread 1\n/react :thumbsup:\n", 5},
		{"/thread 2\n/pin\n", 6},
		{"/thread 2\n/reply yes\n", 2},
		{"/thread 7\n/delete\n", 0},
		{"/goto 3\n/delete\n", 3},
		{"/goto 4\n/delete\n", 0},
		{"/goto 7\n/reply yes\n", 7},
		{"/thread 1\n/join tea\n/join go\n/delete\n", 6},
	} {
		synctest.Test(t, func(t *testing.T) {
			u := newRandomUser(t, 0)
			u.server.takeTargets()
			u.types("%s", c.keys)
			if u.app.chat.Input().Pick(1) {
				u.types("\n")
			}
			want := []target{{"go", c.want}}
			if c.want == 0 {
				want = nil
			}
			if got := u.server.takeTargets(); !slices.Equal(got, want) {
				t.Errorf("%q acted on %v, want %v", c.keys, got, want)
			}
		})
	}
}

// A browser has an input for the room and one for the thread, and says in which a line was typed.
func TestCommandSentFromAThreadActsThere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u := newRandomUser(t, 0)
		root := comms.Answer{User: "wei", Seq: 1}
		sight := pending.Sight{OnScreen: []uint64{1, 3}}
		line := chat.Outgoing{Room: "go", Line: "/delete", ID: "a", ReplyTo: root, InThread: true, Sight: sight}
		if got := u.app.chat.Describe(line).Seq; got != 3 {
			t.Errorf("the line means message %d, want 3", got)
		}
	})
}

func TestNextUnreadLeavesTheThread(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u := newRandomUser(t, 0)
		u.app.st = u.app.st.Focus(true).ReadAll()
		u.types("/thread 1\n")
		u.app.applySessionEvent(testMessage("go", "wei", "office closes early", firstMessages+1))
		u.alt('a')
		u.checkScreen()
	})
}

func TestThreadDraftStaysInItsThreadBehindACommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u := newRandomUser(t, 0)
		u.types("/thread 1\nunfinished")
		u.app.applyChoice(state.Choice{Name: "/join"})
		u.types("tea\n/join go\n")
		if got, want := u.app.st.Current().DraftOf(1).Own(), "unfinished"; got != want {
			t.Errorf("the draft is %q, want %q", got, want)
		}
	})
}
