package chat

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// newAccountFrontEnd returns ada's front end, logged in to her account, in #go and her personal room.
func newAccountFrontEnd(t *testing.T) (f *chattest.Server, a *frontEnd, until func(what string, holds func() bool)) {
	f = chattest.ServeInBubble(t, "go", comms.PersonalRoom("ada"))
	f.GiveNames("A", map[string]string{})
	a, until = newOfflineFrontEnd(t, "go", f.Addr())
	a.opts.Dial = f.Dial
	a.logIn(f.Addr(), "ada", true)
	until("in the room", func() bool { return a.st.Current().Joined && a.st.Personal.Known })
	return f, a, until
}

func TestReadMarksAreStoredAtExit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, until := newAccountFrontEnd(t)
		for _, line := range []string{"one\n", "two\n"} {
			a.typed(line)
			until("stored", func() bool { return len(a.st.Current().Waiting) == 0 })
			a.reads.syncReadMarks()
		}
		_, cancel := context.WithCancel(t.Context())
		if err := a.saveAndStop(cancel); err != nil {
			t.Fatal(err)
		}
		a.session, a.st = nil, a.st.LoggedOut()
		f.Mu.Lock()
		defer f.Mu.Unlock()
		if last := f.Facts[len(f.Facts)-1]; last.Live || last.Key != comms.FactRead || last.Value != "go:2" {
			t.Errorf("kept is %+v", last)
		}
	})
}

// TestReadMarksAreClampedAfterStorageLoss matters because sequence numbers are reused, and other clients must learn
// which of the new messages are read.
func TestReadMarksAreClampedAfterStorageLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, until := newAccountFrontEnd(t)
		for seq, lose := range []func(){
			func() {
				a.typed("/part\n/join go\n") // as after a restored backup, the room ends early
				until("in the room again", func() bool { return a.st.Current().Joined && !a.st.Current().Joining })
			},
			func() { a.Apply(client.Cut{Room: "go", At: 1}) },
		} {
			a.reads = readMarks{core: a.core}
			a.reads.mergeShared(comms.Marks{"go": {Read: 100}}, noon)
			lose()
			a.typed("one\n")
			until("stored", func() bool { return len(a.st.Current().Waiting) == 0 })
			if a.reads.syncReadMarks(); a.reads.shared["go"].Read != uint64(seq+1) {
				t.Errorf("the others hear of %v", a.reads.shared)
			}
		}
	})
}

// After a restore, a running client rejoins its rooms and reloads its personal room in any order.
func TestLostReadMarksDoNotSpread(t *testing.T) {
	for name, first := range map[string]client.Event{
		"before the room is rejoined":          client.RoomLink{Room: "go", State: client.LinkReconnecting},
		"before the personal room is reloaded": client.Cut{Room: "go", At: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			_, a, until := newAccountFrontEnd(t)
			a.typed("one\ntwo\n")
			until("stored", func() bool { return a.st.Current().Read() == 2 })
			a.reads = readMarks{core: a.core, shared: a.st.Marks()}
			if _, isCut := first.(client.Cut); isCut {
				a.st = a.st.WithFact(a.st.Marks().Facts()[0])
			}
			a.Apply(first)
			a.Apply(client.FactTold{Room: comms.PersonalRoom("ada"), Clients: 2})
			a.reads.syncReadMarks()
			a.Apply(client.RoomLink{Room: "go", State: client.LinkUp}) // The cut follows it.
			a.reads.syncReadMarks()
			if mark := a.reads.shared["go"]; mark.Read > 1 {
				t.Errorf("%s: the other clients hear of %v", name, mark)
			}
		})
	}
}

// TestOtherClientsReadMarksAreStored covers a client that exited before storing them.
func TestOtherClientsReadMarksAreStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, until := newAccountFrontEnd(t)
		now := noon
		a.opts.Now = func() time.Time { return now }
		a.Apply(client.FactTold{Room: comms.PersonalRoom("ada"), Fact: comms.Fact{Key: comms.FactRead, Value: "tea:7"}})
		for ; now.Before(noon.Add(storeReadMaxDelay)); now = now.Add(time.Minute) {
			if a.reads.syncReadMarks(); f.KeptMarks() != nil {
				t.Fatalf("kept after %s: the other client may do that itself", now.Sub(noon))
			}
		}
		a.reads.syncReadMarks()
		until("kept", func() bool { return f.KeptMarks()["tea"].Read == 7 })
	})
}

// TestConversationFromAnotherClientHasUnreadMessages covers messages that arrived after that client exited.
func TestConversationFromAnotherClientHasUnreadMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		talk := comms.Conversation("ada", "bob")
		f := chattest.ServeInBubble(t, "go", comms.PersonalRoom("ada"), talk)
		f.GiveNames("A", map[string]string{})
		f.Past, f.Known = 15, []comms.Fact{{Key: comms.FactRead, Value: talk + ":12"}, {Key: comms.FactRoom + talk, Value: "yes"}}
		a, until := newOfflineFrontEnd(t, "go", f.Addr())
		a.opts.Dial = f.Dial
		a.logIn(f.Addr(), "ada", true)
		until("in the conversation", func() bool { r := a.st.Room(talk); return r != nil && r.Joined })
		if n := a.st.Room(talk).Unread(); n != 3 {
			t.Errorf("%d messages are unread, want 3", n)
		}
	})
}

// TestReadMarksAreStoredDuringContinuousReading expects a store within ten minutes, because a crash may come before a
// pause.
func TestReadMarksAreStoredDuringContinuousReading(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, until := newAccountFrontEnd(t)
		now := noon
		a.opts.Now = func() time.Time { return now }
		for seq := uint64(1); seq <= 180; seq++ { // half an hour
			now = now.Add(10 * time.Second)
			a.Apply(testMessage("go", "bob", "and on", seq))
			a.reads.syncReadMarks() // sends the mark
			a.reads.syncReadMarks()
			const tenMinutes = 60 // messages
			until("kept", func() bool { return seq < tenMinutes+2 || f.KeptMarks()["go"].Read >= seq-tenMinutes-1 })
		}
	})
}

// TestNewClientReceivesUnstoredReadMarks covers marks that were sent while no other client was connected.
func TestNewClientReceivesUnstoredReadMarks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, until := newAccountFrontEnd(t)
		now, personal := noon, comms.PersonalRoom("ada")
		a.opts.Now = func() time.Time { return now }
		a.Apply(testMessage("go", "bob", "hello", 1))
		a.reads.syncReadMarks()
		until("told", func() bool { return f.Told() == 1 })
		now = now.Add(sendReadEvery)
		a.Apply(client.FactTold{Room: personal, Fact: comms.Fact{Key: comms.FactRead}, Clients: 2})
		a.reads.syncReadMarks()
		until("told again", func() bool { return f.Told() == 2 })
		now = now.Add(sendReadEvery)
		a.Apply(testMessage(personal, "ada", "", 1))
		a.reads.syncReadMarks()
		if synctest.Wait(); f.Told() != 2 {
			t.Errorf("told %d times", f.Told())
		}
	})
}

// TestActivityCancelsPushNotifications covers the active room, and once per mention elsewhere, even if the user looks
// away right afterwards. It does not apply after minutes without a key.
func TestActivityCancelsPushNotifications(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, _ := newAccountFrontEnd(t)
		now := noon
		a.opts.Now = func() time.Time { return now }
		a.RecordActivity()
		a.Apply(client.FactTold{Room: comms.PersonalRoom("ada"), Fact: comms.Fact{Key: comms.FactRead}, Clients: 2, Phone: true})
		hears := func(room, text string, seq uint64) func() {
			return func() { a.Apply(testMessage(room, "bob", text, seq)) }
		}
		looksAway := func() { a.SetFocus(false) }
		for i, step := range []struct {
			after time.Duration
			do    func()
			told  int // total since the start
		}{
			{time.Second, hears("go", "hello", 1), 1},
			{time.Second, hears("tea", "hello", 1), 1},
			{time.Second, hears("tea", "ada: lunch?", 2), 2},
			{time.Millisecond, hears("tea", "ada: now?", 3), 2},
			{0, looksAway, 3},
			{sendReadEvery, func() {}, 3},
			{time.Second, hears("tea", "ada: where are you?", 4), 3},
			{time.Minute, func() { a.SetFocus(true) }, 4},
			{2 * awayAfter, hears("go", "ada: it is late", 2), 4},
			{time.Second, hears("tea", "ada: too late", 5), 4},
			{time.Second, a.RecordActivity, 5},
		} {
			now = now.Add(step.after)
			step.do()
			a.reads.syncReadMarks()
			if synctest.Wait(); f.Told() != step.told {
				t.Errorf("step %d: told %d times, want %d", i+1, f.Told(), step.told)
			}
		}
	})
}

func TestFailedReadMarksAreResent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, until := newAccountFrontEnd(t)
		a.sessionEvents = nil
		if err := a.Session().Close(); err != nil {
			t.Fatal(err)
		}
		a.Apply(testMessage("go", "bob", "hello", 1))
		if a.reads.syncReadMarks(); a.reads.shared["go"].Read != 1 {
			t.Fatalf("told is %v", a.reads.shared)
		}
		until("to be told", func() bool { return a.reads.shared["go"].Read == 0 })
	})
}

// TestUnreadMarkReachesOtherDevices includes a device that starts later and knows that all was read. The mark ends
// when one device displays the room.
func TestUnreadMarkReachesOtherDevices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, until := newAccountFrontEnd(t)
		unread := func() (values []string) { // as the cluster received them
			f.Mu.Lock()
			defer f.Mu.Unlock()
			for _, fact := range f.Facts {
				if fact.Key == comms.FactUnread+"go" {
					values = append(values, fact.Value)
				}
			}
			return values
		}
		other := newFrontEnd(t, state.State{Page: state.PageChat, User: "ada", Now: noon}.Apply(client.Joined{Room: "go"}).Apply(client.Joined{Room: "tea"}).Open("tea"))
		other.effects.Ctx, other.effects.Results = a.effects.Ctx, a.effects.Results
		tell := func(fact comms.Fact) {
			m := testMessage(comms.PersonalRoom("ada"), "ada", "", 1)
			m.Fields = fact.Fields()
			other.Apply(m)
		}
		for seq := uint64(1); seq <= 5; seq++ {
			m := testMessage("go", "bob", fmt.Sprint("step ", seq), seq)
			a.Apply(m)
			other.Apply(m)
		}
		a.display()
		tell(comms.Fact{Key: comms.FactRead, Value: "go:5"})
		if n := other.st.Room("go").Unread(); n != 0 {
			t.Fatalf("before, the other one has %d", n)
		}
		a.typed("/unread #4\n")
		until("told", func() bool { return len(unread()) == 1 })
		tell(comms.Fact{Key: comms.FactUnread + "go", Value: unread()[0]})
		tell(comms.Fact{Key: comms.FactRead, Value: "go:5"}) // older, or from a released client
		if n := other.st.Room("go").Unread(); n != 2 {
			t.Errorf("the other one has %d unread, after %q", n, unread())
		}
		a.openRoom("tea")
		a.display()
		if len(unread()) != 1 {
			t.Errorf("nobody has shown it, and told is %q", unread())
		}
		a.Open("go")
		a.display()
		until("told that it was shown", func() bool { return len(unread()) == 2 && unread()[1] == "" })
		if tell(comms.Fact{Key: comms.FactUnread + "go"}); other.st.Room("go").Unread() != 0 {
			t.Errorf("then the other one has %d unread", other.st.Room("go").Unread())
		}
	})
}

// TestReadAllUndoEndsWithTheLogin matters because another cluster may have rooms of the same names.
func TestReadAllUndoEndsWithTheLogin(t *testing.T) {
	f, other := chattest.Serve(t, "general"), chattest.Serve(t, "general")
	f.Past, other.Past = 300, 100
	a, until := newOfflineFrontEnd(t, "general", f.Addr())
	a.logIn(f.Addr(), "ada", true)
	until("in the room", func() bool { return a.st.Room("general").Has(300) })
	a.st = a.st.LeaveUnread("general", comms.Mark{Read: 50})
	a.ReadAll()
	a.Connect(other.Addr())
	a.logIn(other.Addr(), "ada", true)
	until("in the other one", func() bool { r := a.st.Room("general"); return r != nil && r.Has(100) })
	if a.ReadAll(); a.st.Notice != "no unread messages" {
		t.Errorf("it says %q", a.st.Notice)
	}
}

// A key can toggle, but the browser's button only promises to mark rooms as read.
func TestSecondReadAllUndoesOnlyInATerminal(t *testing.T) {
	for isBrowser, want := range map[bool]int{false: 10, true: 0} {
		c, st := newController(t)
		c.opts.Browser = isBrowser
		c.followMembership(joinedFact("tea", "1:0"))
		*st = st.Apply(client.Joined{Room: "tea", Head: comms.Position{Seq: 10}})
		c.ReadAll()
		c.ReadAll()
		if got := st.Room("tea").Unread(); got != want {
			t.Errorf("browser %t: %d unread, want %d", isBrowser, got, want)
		}
	}
}

func TestReadAllIsUndoneOnlyByTheNextInput(t *testing.T) {
	for inputs, want := range map[int]int{1: 11, 2: 0} {
		c, st := newController(t)
		c.followMembership(joinedFact("tea", "1:0"))
		*st = st.Apply(client.Joined{Room: "tea", Head: comms.Position{Seq: 10}})
		c.ReadAll()
		*st = st.Apply(testMessage("tea", "bob", "hello", 11))
		for range inputs {
			c.RecordInput()
		}
		c.ReadAll()
		if got := st.Room("tea").Unread(); got != want {
			t.Errorf("after %d inputs: %d unread, want %d", inputs, got, want)
		}
	}
}
