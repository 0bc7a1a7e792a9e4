package chat

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// TestInvalidRoomNameJoinsNothing matters because the active room may have been left.
func TestInvalidRoomNameJoinsNothing(t *testing.T) {
	a, until := inRooms(t, chattest.Serve(t, "go"), "go")
	a.typed("/part\n")
	until("left", func() bool { return !a.st.Room("go").Joined })
	a.typed("/join Go!\n")
	if r := a.st.Room("go"); r.Joining || !r.Parted {
		t.Errorf("#go is joined again; the notice is %q", a.st.Notice)
	}
}

// TestLeftRoomIsNotRejoinedAtStart covers the last active room. It is rejoined if the command line names it.
func TestLeftRoomIsNotRejoinedAtStart(t *testing.T) {
	f := chattest.Serve(t, "books", "tea")
	a, until := inRooms(t, f, "books")
	a.typed("/part\n")
	until("it is left", func() bool { return a.st.Room("books").Parted })
	saved := a.st.Save()
	for _, ask := range []string{"", "books"} {
		a, until := newOfflineFrontEnd(t, "tea", f.Addr())
		a.opts.Room, a.st.Rooms, a.st.Active = ask, nil, saved.Active
		a.st = a.st.Restore(saved)
		a.openInitialRoom()
		a.logIn(f.Addr(), "ada", true)
		until("the rooms are listed", func() bool { return a.st.Room("tea") != nil })
		if ask != "" {
			until("it is joined", func() bool { return a.st.Current().Joined })
			continue
		}
		if r := a.st.Current(); r.Name != "books" || r.Joining || r.Joined || !a.hasLocalLine("books", "you have left #books; /join books reopens it, Alt-K finds other rooms") {
			t.Errorf("the next visit: %+v", r)
		}
	}
}

func TestLeaveDuringPendingJoin(t *testing.T) {
	a := newFrontEnd(t, chatState().Open("milk").Take("milk"))
	a.handleJoinError("milk", client.ErrLeft)
	if r := a.st.Room("milk"); r.Place != 0 || a.st.Active != "general" || a.st.Notice != "you have left #milk" {
		t.Errorf("in #%s, with %q; %+v", a.st.Active, a.st.Notice, r)
	}
}

// TestRoomLostByStorageIsReported expects a notice with the reason, and unsent messages to be kept as failed.
func TestRoomLostByStorageIsReported(t *testing.T) {
	a := newFrontEnd(t, chatState().Open("milk").Take("milk").Queue(client.Pending{Room: "milk", ID: "1", Content: "hi"}))
	a.Apply(client.Left{Room: "milk", Err: &client.RefusedError{Code: comms.CodeNotAllowed, Message: "it is shut"}})
	r := a.st.Room("milk")
	if r.Joined || r.Parted || r.Place != 0 || a.st.Notice != "#milk: it is shut" || r.Waiting[0].Reason != "it is shut" {
		t.Errorf("shut: %q, %+v", a.st.Notice, r)
	}
	a.Apply(client.Left{Room: "go", Err: &client.RefusedError{Code: comms.CodeNoRoom, Message: "there is no room go"}})
	if a.st.Room("go") != nil || a.st.Notice != "room #go does not exist; /create go creates it" {
		t.Errorf("lost: %q", a.st.Notice)
	}
}

// TestRefusedRoomStopsConnecting covers a room whose shard was unavailable at the first attempt.
func TestRefusedRoomStopsConnecting(t *testing.T) {
	for _, code := range []string{comms.CodeNotAllowed, comms.CodeNoRoom, comms.CodeExpired} {
		a := newFrontEnd(t, chatState().Open("milk").Join("milk").Edit(func(in lineedit.Input) lineedit.Input { return in.Set("kept") }))
		ctx, cancel := context.WithCancel(t.Context())
		a.effects.Ctx = ctx
		defer a.effects.Wait()
		defer cancel()
		a.Apply(client.RoomLink{Room: "milk", State: client.LinkReconnecting})
		a.st.Now = a.st.Now.Add(3 * time.Second)
		status := func() string { return a.st.Status(a.st.Current(), 80, false) }
		if a.st.Active != "milk" || !strings.Contains(status(), "connecting (3 s)") {
			t.Fatalf("before, in #%s: %q", a.st.Active, status())
		}
		a.handleJoinError("milk", &client.RefusedError{Code: code, Message: "no"})
		if a.st.Draft().String() != "kept" || strings.Contains(status(), "connecting") {
			t.Errorf("%s: in #%s: %q", code, a.st.Active, status())
		}
	}
}

// TestJoinRightAfterPart expects to stay in the room and send to it, although the shard has not confirmed the leave.
func TestJoinRightAfterPart(t *testing.T) {
	f := chattest.Serve(t, "go", "tea")
	a, until := newOfflineFrontEnd(t, "tea", f.Addr())
	a.logIn(f.Addr(), "ada", true)
	a.Open("go")
	until("in both", func() bool { return a.st.Room("go").Joined && a.st.Room("tea").Joined })
	a.typed("/part\n/dm #go not in it\n")
	if got := a.st.Draft().String(); got != "/dm #go not in it" || a.st.Notice != "you are not in #go: /join it first" {
		t.Errorf("the line is %q, the notice %q", got, a.st.Notice)
	}
	a.edit(func(in lineedit.Input) lineedit.Input { return in.Set("") })
	a.typed("/join go\nhello\n")
	until("hello is said", func() bool { return slices.Equal(f.Texts(), []string{"hello"}) && len(a.st.Room("go").Waiting) == 0 })
	if r := a.st.Current(); r.Name != "go" || !r.Joined || r.Joining || r.Parted || r.Place == 0 {
		t.Errorf("in #%s: %+v", r.Name, r)
	}
}

// TestPartAndJoinTwice runs the commands before the shard confirms the first leave. The last command wins.
func TestPartAndJoinTwice(t *testing.T) {
	f := chattest.Serve(t, "go")
	a, until := inRooms(t, f, "go")
	f.Mu.Lock() // blocks the response to the leave
	a.typed("/part\n/join go\n")
	for !a.st.Room("go").Parted { // the session may not know of the join yet
		a.typed("/part\n")
	}
	a.typed("/join go\nhello\n")
	f.Mu.Unlock()
	until("hello is said", func() bool { return slices.Equal(f.Texts(), []string{"hello"}) && len(a.st.Room("go").Waiting) == 0 })
	if r := a.st.Current(); r.Name != "go" || !r.In() || r.Joining {
		t.Errorf("in #%s: %+v", r.Name, r)
	}
}

// TestLeavingTwoRooms expects neither room to become active, in whichever order the shards confirm.
func TestLeavingTwoRooms(t *testing.T) {
	f := chattest.Serve(t, "go", "tea")
	a, until := newOfflineFrontEnd(t, "tea", f.Addr())
	a.logIn(f.Addr(), "ada", true)
	a.Open("go")
	until("in both", func() bool { return a.st.Room("go").Joined && a.st.Room("tea").Joined })
	a.typed("/part\n/part tea\n")
	until("out of both", func() bool { return !a.st.Room("go").Joined && !a.st.Room("tea").Joined })
	if goRoom, tea := a.st.Room("go"), a.st.Room("tea"); goRoom.Joining || tea.Joining || !goRoom.Parted || !tea.Parted {
		t.Errorf("%+v\n%+v", goRoom, tea)
	}
}

func TestTextForAMissingRoomMovesOnlyByTheUsersAction(t *testing.T) {
	f := chattest.Serve(t, "go")
	a, until := newOfflineFrontEnd(t, "go", f.Addr())
	a.typed("/join tpyo\nhello\nand")
	a.logIn(f.Addr(), "ada", true)
	until("refused", func() bool { return a.st.Pending.Destination() != nil && a.st.Room("go").Joined })
	if d := a.st.Pending.Destination(); !strings.HasPrefix(d.Failure, "room #tpyo does not exist") || d.Draft.String() != "and" {
		t.Errorf("failed with %q, and the draft is %q", d.Failure, d.Draft.String())
	}
	a.typed(" more\n/join go\n/retry\n\n")
	until("the text is stored", func() bool { return len(f.Texts()) > 0 })
	if got, want := f.Texts(), []string{"hello\nand more"}; !slices.Equal(got, want) || len(a.st.Pending.NotSent()) > 0 {
		t.Errorf("stored %q, want %q; not sent: %q", got, want, a.st.Pending.NotSent())
	}
}

func TestClockSkewKeepsRoomAndQueue(t *testing.T) {
	a := newFrontEnd(t, state.State{})
	ctx, cancel := context.WithCancel(t.Context())
	a.effects.Ctx = ctx
	defer a.effects.Wait()
	defer cancel()
	a.st = a.st.Open("go").Take("go").Queue(client.Pending{Room: "go", ID: "1", Content: "hello"})
	a.handleJoinError("go", &client.RefusedError{Code: comms.CodeExpired, Message: "set both machines' clocks"})
	if r := a.st.Room("go"); r.Place == 0 || len(r.Unposted()) != 1 || a.st.Notice != "#go: set both machines' clocks" {
		t.Errorf("place %d, waiting %+v, notice %q", r.Place, r.Waiting, a.st.Notice)
	}
}
