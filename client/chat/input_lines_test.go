package chat

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

func TestEditBehindAQuestionSparesTheOlderMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, until := inRooms(t, chattest.ServeInBubble(t, "go"), "go")
		a.typed("keep me\n")
		until("it is stored", func() bool { return !a.st.HasPending() && a.st.Current().HasLoaded })
		a.SetView(View{Room: "go", Messages: loadedRecords(a.st)})
		a.typed(" /topic typo\n/edit fixed\n")
		a.input.Cancel()
		want := []pending.NotSent{{For: "#go", Line: " /topic typo"}}
		if !slices.Equal(a.st.Pending.NotSent(), want) {
			t.Errorf("not sent: %q, want %q", a.st.Pending.NotSent(), want)
		}
		if question, _ := a.st.Pending.Destination().Question(); question.Typed != "/edit fixed" {
			t.Errorf("got the question %+v, want one about the edit", question)
		}
	})
}

func TestNextLineIsNotAppendedToARefusedEdit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, until := inRooms(t, chattest.ServeInBubble(t, "go", "tea"), "go")
		until("the history", func() bool { return a.st.Current().HasLoaded })
		a.typed("/edit fixed\n/join tea\n")
		if a.st.Active != "tea" || len(a.st.Pending.NotSent()) != 1 {
			t.Errorf("in #%s, with %q; not sent: %q", a.st.Active, a.st.Draft().String(), a.st.Pending.NotSent())
		}
	})
}

func TestEscDoesNotLeaveARoomThatIsOpening(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, until := inRooms(t, chattest.ServeInBubble(t, "go"), "go")
		a.typed("/create tea\nhalf")
		a.input.Cancel()
		a.typed(" and the rest")
		until("#tea is open", func() bool { return len(a.st.Pending.Destinations()) == 0 })
		if got := a.st.Room("tea").Draft.String(); got != "half and the rest" {
			t.Errorf("the draft of #tea is %q", got)
		}
	})
}

// A page learns of the failure with the change of room, or not at all.
func TestLinkIntoAMissingRoomFailsWithTheJoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, until := inRooms(t, chattest.ServeInBubble(t, "go"), "go")
		a.OpenAt("typo", 3, a.Show)
		until("the join has failed", func() bool { return a.st.Active == "go" })
		if d := a.st.Pending.Destination(); d == nil || d.Failure == "" {
			t.Errorf("the destination is %+v", d)
		}
	})
}

func TestPasteThatLooksLikeACommandAsks(t *testing.T) {
	for text, asks := range map[string]bool{
		"/w bob secret": true, "/dm@bob secret": true, "/mgs bob\nsecret": true, "/join tea": true, "/quit\nexits": true,
		"/usr/bin/env sh": false, "/* comment */": false, "// comment": false, "/me waves": false, "see /help": false,
	} {
		synctest.Test(t, func(t *testing.T) {
			server := chattest.ServeInBubble(t, "go", "tea")
			a, until := inRooms(t, server, "go")
			a.edit(func(in lineedit.Input) lineedit.Input { return in.Paste(syntax.EscapePaste(text)) })
			a.typed("\n")
			if got := a.input.Pick(2) && a.input.Answer(); got != asks {
				t.Errorf("%q asks: %v, want %v", text, got, asks)
			}
			until("it is stored", func() bool { return !a.st.HasPending() })
			if got := server.Texts(); !slices.Equal(got, []string{text}) {
				t.Errorf("stored %q, want %q", got, text)
			}
		})
	}
}

func TestLinesBehindARejectedCommandFail(t *testing.T) {
	for _, lines := range []string{" /w bob hi", " /join", "/create tea\n/goto", "/create tea\n/thread #99", "/create tea\n/move bob"} {
		synctest.Test(t, func(t *testing.T) {
			a, until := inRooms(t, chattest.ServeInBubble(t, "go"), "go")
			a.typed(lines + "\nsecret\n")
			a.input.Pick(1)
			a.input.Answer()
			until(lines+" has failed", func() bool { return a.st.Pending.Destination().Phase() == pending.PhaseFailed })
			if n := len(a.st.Pending.NotSent()); n == 0 || a.st.Pending.NotSent()[n-1].Line != "secret" {
				t.Errorf("after %q, not sent: %q", lines, a.st.Pending.NotSent())
			}
		})
	}
}

func TestRetryRecallsOnePlaceAndOneCommandAtATime(t *testing.T) {
	a := newFrontEnd(t, room(1, 1).WithNotSent("#go", "a", "b", "/edit c").WithNotSent("tae", "d").WithNotSent("bob", "/dm bob e", "f"))
	for _, want := range []string{"a\nb", "/edit c", "/dm bob e", "f", "d", ""} {
		a.typed("/retry\n")
		if got := a.st.Draft().String(); got != want {
			t.Errorf("recalled %q, want %q", got, want)
		}
		a.edit(func(in lineedit.Input) lineedit.Input { return in.Set("") })
	}
}

func TestLostRoomKeepsTheDraftsOfItsThreads(t *testing.T) {
	a := newFrontEnd(t, room(1, 1).Update(board, func(r *state.Room) { r.SetDraft(3, lineedit.NewInput("half a reply")) }))
	a.handleJoinError(board, &client.RefusedError{Code: comms.CodeNoRoom})
	if want := []pending.NotSent{{For: "#board", Line: "half a reply"}}; !slices.Equal(a.st.Pending.NotSent(), want) {
		t.Errorf("not sent: %q, want %q", a.st.Pending.NotSent(), want)
	}
}

func TestForgottenRoomsAreLookedUpAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, _ := inRooms(t, chattest.ServeInBubble(t, "go", "tea"), "go")
		a.st.Lookups, a.roomsListed = map[pending.Lookup]state.LookupResult{pending.LookUpRooms.Of(""): {}}, a.opts.Now().Add(-relistInterval)
		a.ForgetRoomList()
		if a.st.Room("tea") != nil || a.st.Lookups != nil {
			t.Errorf("got the room %v and the lookups %v, want neither", a.st.Room("tea"), a.st.Lookups)
		}
	})
}

func TestRoomNameWaitsForTheAccountsRooms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go", "board", board, comms.PersonalRoom("ada"))
		f.GiveNames("A", map[string]string{})
		a, until := inRooms(t, f, "go", "board")
		until("the account's settings", func() bool { return a.st.Personal.Known })
		synctest.Wait()
		f.Mu.Lock()
		f.Known = append(f.Known, comms.Fact{Key: comms.FactRoom + board, Value: "yes"})
		f.Mu.Unlock()
		a.joinPersonalRoom() // as at a login after another device has created the private room
		a.Run("/dm #board layoffs", nil)
		until("a question, or the message", func() bool {
			_, isAsking := a.st.Pending.Destination().Question()
			return isAsking || a.st.Pending.Destination() == nil
		})
		if question, _ := a.st.Pending.Destination().Question(); len(question.Options) != 3 {
			t.Errorf("got %+v, want a question about two rooms", question)
		}
	})
}

func TestPreviousRoomMayHaveOpenedInTheBackground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, until := inRooms(t, chattest.ServeInBubble(t, "go", "tea", "slow"), "tea", "go")
		a.st = a.st.WithoutListedRooms()
		a.Run("/join slow", nil)
		if a.input.Progress() != OpeningPlace {
			t.Fatal("#slow opened without a lookup")
		}
		a.Open("tea")
		until("#slow is open", func() bool { return a.input.Progress() != OpeningPlace })
		if got := a.input.PreviousRoom(); got != "slow" {
			t.Errorf("got #%s, want #slow", got)
		}
		a.Open("go")
		if got := a.input.PreviousRoom(); got != "tea" {
			t.Errorf("after the next choice: got #%s, want #tea", got)
		}
	})
}

func TestRoomNameWaitsAfterAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go", comms.PersonalRoom("ada"))
		f.GiveNames("A", map[string]string{})
		a, until := inRooms(t, f, "go")
		until("the rooms", func() bool { return !a.input.isLoadingRooms() })
		a.input.maintain()
		for _, isUp := range []bool{false, true} {
			a.st.Router.Up = isUp
			a.Apply(client.RoomLink{Room: comms.PersonalRoom("ada"), State: client.LinkReconnecting})
			a.input.maintain()
		}
		if a.Apply(client.RoomLink{Room: comms.PersonalRoom("ada"), State: client.LinkUp}); !a.input.isLoadingRooms() {
			t.Error("the wait has ended before the missed records could arrive")
		}
		began := time.Now()
		until("the end of the wait", func() bool { return !a.input.isLoadingRooms() })
		if waited := time.Since(began); waited > time.Second {
			t.Errorf("waited %v for a room that had missed nothing", waited)
		}
	})
}

func TestTextDoesNotOvertakeARoomThatIsOpening(t *testing.T) {
	for first, want := range map[string][]string{"slow": {"one", "two", "three"}, "missing": {"two", "three"}} {
		synctest.Test(t, func(t *testing.T) {
			server := chattest.ServeInBubble(t, "go", "slow")
			a, until := inRooms(t, server, "go")
			a.st = a.st.WithoutListedRooms()
			a.typed("/join " + first + "\none\n")
			if a.input.Progress() != OpeningPlace {
				t.Fatal("the room opened without a lookup")
			}
			a.Open("slow")
			a.typed("two\nthree\nhalf")
			until("all is stored", func() bool { return len(a.st.Pending.Destinations()) == 0 && !a.st.HasPending() })
			if got := server.Texts(); !slices.Equal(got, want) || a.st.Draft().String() != "half" {
				t.Errorf("stored %q with the draft %q, want %q and \"half\"", got, a.st.Draft().String(), want)
			}
		})
	}
}

func TestChangeOfAnUnsentMessageSurvivesARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := chattest.ServeInBubble(t, "go")
		a, _ := newOfflineFrontEnd(t, "go", server.Addr())
		a.typed("wrong\n")
		a.st = a.st.LoggedOut() // A session may have sent it.
		a.typed("/edit right\nafter\n")
		saved := a.st.Save()

		a, until := newOfflineFrontEnd(t, "go", server.Addr())
		a.st, a.opts.Dial = a.st.Restore(saved), server.Dial
		a.logIn(server.Addr(), "ada", true)
		until("the edit", func() bool { return len(a.st.Pending.Actions()) > 0 })
		if got, want := a.st.Pending.Actions()[0].Fact, comms.ChangeOf(1, "right"); got != want || len(a.st.Pending.NotSent()) > 0 {
			t.Errorf("got %v, and not sent %q, want only %v", got, a.st.Pending.NotSent(), want)
		}
	})
}

func TestReturnToARoomThatDidNotOpenFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, _ := inRooms(t, chattest.ServeInBubble(t, "go", "tea"), "tea", "go")
		a.Run("/create plans", nil)
		opening := a.st.Pending.Destination()
		a.input.OpenPrevious()
		a.input.fail(opening, "the request was rejected")
		a.input.OpenPrevious()
		if a.st.Active != "go" || a.st.Pending.Destination().Phase() != pending.PhaseFailed {
			t.Errorf("in #%s with the destination %+v, want #go and a failure", a.st.Active, a.st.Pending.Destination())
		}
		for _, want := range []pending.Phase{pending.PhaseArrived, pending.PhaseFailed} {
			a.input.OpenPrevious()
			if got := a.st.Pending.Destination().Phase(); a.st.Active != "go" || got != want {
				t.Errorf("in #%s in phase %d, want #go in phase %d", a.st.Active, got, want)
			}
		}
	})
}
