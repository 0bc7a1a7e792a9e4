package chat

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

func TestLatePageDoesNotRestoreRoomAfterRemoval(t *testing.T) {
	f := chattest.Serve(t, "go", board)
	f.Past = 10
	a, until := newOfflineFrontEnd(t, "go", f.Addr())
	a.logIn(f.Addr(), "ada", true)
	until("in the first room", func() bool { return a.st.Room("go").Joined })
	a.Open(board)
	until("in the private room", func() bool { // The session stays joined, so a later event would add the room again.
		r := a.st.Room(board)
		return r != nil && r.Joined && len(r.Lines) > 0 && r.Link.Addr != ""
	})
	answered := false
	a.history.loadPage(comms.History{Room: board, From: 1, Limit: 10}, BackgroundTimeout, func(error) { answered = true })
	a.forgetPrivateRoom(board)
	until("the page has come", func() bool { return answered })
	if a.st.Room(board) != nil || a.st.Active != "go" || !strings.Contains(a.st.Notice, "private rooms and direct messages require an account") {
		t.Errorf("in #%s, with %+v; the notice is %q", a.st.Active, a.st.Room(board), a.st.Notice)
	}
}

// TestInvitationShowsANotice covers terminals without desktop notifications.
func TestInvitationShowsANotice(t *testing.T) {
	a, _ := newOfflineFrontEnd(t, "go", "nowhere:1")
	invitation := testMessage(comms.PersonalRoom("ada"), "bob", "invites ada", 1)
	invitation.Fields = comms.Fact{Key: comms.FactInvited + board, Value: "bob"}.Fields()
	a.Apply(invitation)
	if a.st.Notice != "bob invited you to #board" || a.st.Active != "go" {
		t.Errorf("in #%s, the notice is %q", a.st.Active, a.st.Notice)
	}
}

func TestMessageToMistypedNameIsListedAsNotSent(t *testing.T) {
	a, _ := newOfflineFrontEnd(t, "go", "nowhere:1")
	a.typed("/msg bbo are you there?\n")
	if a.st.Active != "ada+bbo" || len(a.st.Current().Waiting) != 1 {
		t.Fatalf("in #%s, waiting is %+v", a.st.Active, a.st.Current().Waiting)
	}
	a.handleJoinError("ada+bbo", &client.RefusedError{Code: comms.CodeNotAllowed, Message: "nobody has claimed the name bbo"})
	if got := fmt.Sprint(a.st.Pending.NotSent()); a.st.Active != "go" || got != "[not sent to bbo: are you there?]" ||
		a.st.Room("ada+bbo") != nil || a.st.Notice != "nobody has claimed the name bbo" {
		t.Errorf("in #%s, not sent is %s, the notice %q", a.st.Active, got, a.st.Notice)
	}
}

// TestTemporaryGuestKeepsPrivateDrafts covers a cluster that cannot verify accounts. The user is a guest then, and
// private rooms do not exist for guests.
func TestTemporaryGuestKeepsPrivateDrafts(t *testing.T) {
	f := chattest.Serve(t, "go")
	a, until := newOfflineFrontEnd(t, "go", f.Addr())
	a.st = a.st.Update(board, func(r *state.Room) { r.Visited, r.Place, r.Draft = true, 2, lineedit.NewInput("half a thought") })
	a.st = a.st.Queue(client.Pending{Room: board, ID: "x.1", Content: "to be sent"})
	a.logIn(f.Addr(), "ada", true)
	until("refused", func() bool { return strings.Contains(a.st.Notice, "require an account") })
	r := a.st.Room(board)
	if r == nil || r.Draft.String() != "half a thought" || len(r.Unposted()) != 1 || r.Place == 0 {
		t.Errorf("what is left is %+v", r)
	}
}

func TestGuestIsToldThatPrivateRoomsNeedAnAccount(t *testing.T) {
	f := chattest.Serve(t, "general")
	f.Name = "A"
	a, until := newOfflineFrontEnd(t, "general", f.Addr())
	a.logIn(f.Addr(), "", true)
	until("in the room", func() bool { return a.Session() != nil && a.st.Room("general").Joined })
	if a.typed("/private board\n"); !strings.Contains(a.st.Notice, "use /connect to choose a username") {
		t.Errorf("the notice is %q", a.st.Notice)
	}
}

// TestMuteKeepsUserInPrivateRoom matters because only members can read there.
func TestMuteKeepsUserInPrivateRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := inTwoRooms(t)
		a.st = a.st.Apply(client.Joined{Room: board, Users: []string{"ada", "bob"}, Count: 2}).Open(board)
		a.typed("/mute bob\n")
		if !strings.Contains(a.st.Notice, "/kick NAME removes a member") || a.st.Current().Draft.String() != "/mute bob" {
			t.Errorf("it says %q", a.st.Notice)
		}
	})
}

func TestNewDeviceCountsUnreadDirectMessages(t *testing.T) {
	const room = "ada+bob"
	for read, want := range map[uint64]int{0: 10, 7: 3, 10: 0} {
		f := chattest.Serve(t, "go", room, comms.PersonalRoom("ada"))
		f.Past = 10
		f.Known = []comms.Fact{{Key: comms.FactInvited + room, Value: "bob"}, {Key: comms.FactRoom + room, Value: "yes"}}
		if read > 0 {
			f.Known = append(f.Known, comms.Marks{room: {Read: read}}.Facts()...)
		}
		a, until := newOfflineFrontEnd(t, "go", f.Addr())
		a.logIn(f.Addr(), "ada", true)
		until("logged in", func() bool { return a.st.Room("go").Joined })
		a.loadPersonalRoom()
		until("in the conversation", func() bool { r := a.st.Room(room); return r != nil && r.Joined })
		if got := a.st.Room(room).ForUser(); got != want {
			t.Errorf("read up to %d of 10: %d unread, want %d", read, got, want)
		}
	}
}

// TestPrivateRoomsFollowTheUsersOtherClients also checks that leaving clears the invitation, which would bring the
// room back.
func TestPrivateRoomsFollowTheUsersOtherClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, until := newAccountFrontEnd(t)
		f.Mu.Lock()
		f.Rooms = append(f.Rooms, board)
		f.Mu.Unlock()
		receive := func(user, key, value string) {
			m := testMessage(comms.PersonalRoom("ada"), user, "", 1)
			m.Fields = comms.Fact{Key: key + board, Value: value}.Fields()
			a.Apply(m)
		}
		stored := func(key, value string) func() bool {
			return func() bool {
				f.Mu.Lock()
				defer f.Mu.Unlock()
				return slices.ContainsFunc(f.Facts, func(set comms.SetFact) bool {
					return set.Key == key+board && set.Value == value
				})
			}
		}
		receive("bob", comms.FactInvited, "bob")
		until("the membership is stored", stored(comms.FactRoom, "yes"))
		receive("ada", comms.FactRoom, "yes")
		if r := a.st.Room(board); !r.In() || a.st.Active != "go" {
			t.Errorf("joined is %t, with #%s active; want true, and #go", r.In(), a.st.Active)
		}
		receive("ada", comms.FactRoom, "")
		until("the invitation is cleared", stored(comms.FactInvited, ""))
		if a.st.Room(board).In() {
			t.Error("still in the room that another client has left")
		}
	})
}

func TestShortNameOpensAPrivateRoomThatBecomesKnownLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, until := newAccountFrontEnd(t)
		a.typed("/join board\ndraft")
		until("it has failed", func() bool { return a.st.Pending.Destination() != nil })
		a.settle()
		f.Mu.Lock()
		f.Rooms, f.Known = append(f.Rooms, board), []comms.Fact{{Key: comms.FactRoom + board, Value: "yes"}}
		f.Mu.Unlock()
		a.loadPersonalRoom()
		until("it is open", func() bool { return a.st.Active == board && a.st.Pending.Destination() == nil })
		if got := a.st.Draft().String(); got != "draft" {
			t.Errorf("the draft is %q", got)
		}
	})
}

// TestMissedLeaveIsAppliedAfterTrimming covers a device that has slept for days. After a restore, however, the account
// lacks rooms that the user has not left.
func TestMissedLeaveIsAppliedAfterTrimming(t *testing.T) {
	for _, isTrimmed := range []bool{true, false} {
		a, until := inRooms(t, chattest.Serve(t, "go", board, "@ada"), board, "go")
		a.st = a.st.WithPersonal([]comms.Fact{{Key: comms.FactRoom + board, Value: "yes"}, {Key: comms.FactHidden, Value: "yes"}})
		a.Apply(client.Cut{Room: "@ada", At: 300, Removed: isTrimmed})
		until("the account is reloaded", func() bool { return a.st.Personal.Value(comms.FactHidden) == "" })
		if hasLeft := a.st.Room(board).Parted; hasLeft != isTrimmed {
			t.Errorf("left the room: %v, want %v", hasLeft, isTrimmed)
		}
	}
}

func TestOpenSessionKeepsTheDraftsOfARestoredState(t *testing.T) {
	server := chattest.Serve(t, "go", "@ada")
	a, until := inRooms(t, server, "go")
	restored, _ := state.Saved{Rooms: map[string]state.SavedRoom{"tea": {Draft: "restored"}}}.EncodeWithin(comms.MaxContent)
	server.Mu.Lock()
	server.Known = append(server.Known, comms.Fact{Key: comms.FactVisit, Value: comms.Visit{Seq: 1, Text: restored}.String()})
	server.Mu.Unlock()
	v := &remoteState{}
	a.st, a.persist.remote = a.st.WithPersonal([]comms.Fact{{Key: comms.FactHidden, Value: "yes"}}), v
	a.Apply(client.Cut{Room: "@ada", At: 1})
	until("the account is reloaded", func() bool { return a.st.Personal.Value(comms.FactHidden) == "" })
	if err := v.Save(state.Saved{Active: "music"}); err != nil || !strings.Contains(v.text, "restored") {
		t.Errorf("got %s, %v; want the restored draft", v.text, err)
	}
}
