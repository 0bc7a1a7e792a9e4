package tui

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/comms"
)

// newAccountApp returns ada's app, logged in to her account, in #go and her personal room.
func newAccountApp(t *testing.T) (f *chattest.Server, a *app, until func(what string, holds func() bool)) {
	f = chattest.ServeInBubble(t, "go", comms.PersonalRoom("ada"))
	f.GiveNames("A", map[string]string{})
	a, until = newOfflineApp(t, "go", f.Addr())
	a.opts.Dial = f.Dial
	a.probe().LogIn(f.Addr(), "ada", true)
	until("in the room", func() bool { return a.st.Current().Joined && a.st.Personal.Known })
	return f, a, until
}

func TestReadMarksAreStoredAtExit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, until := newAccountApp(t)
		for _, line := range []string{"one\n", "two\n"} {
			a.typed(line)
			until("stored", func() bool { return len(a.st.Current().Waiting) == 0 })
			a.probe().ShareRead()
		}
		_, cancel := context.WithCancel(t.Context())
		if err := a.saveAndStop(cancel); err != nil {
			t.Fatal(err)
		}
		*a.probe().Session, a.st = nil, a.st.LoggedOut()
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
		_, a, until := newAccountApp(t)
		for seq, lose := range []func(){
			func() {
				a.typed("/part\n/join go\n") // as after a restored backup, the room ends early
				until("in the room again", func() bool { return a.st.Current().Joined && !a.st.Current().Joining })
			},
			func() { a.applySessionEvent(client.Cut{Room: "go", At: 1}) },
		} {
			a.probe().ResetMarks(comms.Marks{"go": {Read: 100}}, noon)
			lose()
			a.typed("one\n")
			until("stored", func() bool { return len(a.st.Current().Waiting) == 0 })
			if a.probe().ShareRead(); a.probe().SharedMarks["go"].Read != uint64(seq+1) {
				t.Errorf("the others hear of %v", a.probe().SharedMarks)
			}
		}
	})
}

// TestOtherClientsReadMarksAreStored covers a client that exited before storing them.
func TestOtherClientsReadMarksAreStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, until := newAccountApp(t)
		now := noon
		a.opts.Now = func() time.Time { return now }
		a.applySessionEvent(client.FactTold{Room: comms.PersonalRoom("ada"), Fact: comms.Fact{Key: comms.FactRead, Value: "tea:7"}})
		for ; now.Before(noon.Add(storeReadMaxDelay)); now = now.Add(time.Minute) {
			if a.probe().ShareRead(); f.KeptMarks() != nil {
				t.Fatalf("kept after %s: the other client may do that itself", now.Sub(noon))
			}
		}
		a.probe().ShareRead()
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
		a, until := newOfflineApp(t, "go", f.Addr())
		a.opts.Dial = f.Dial
		a.probe().LogIn(f.Addr(), "ada", true)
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
		f, a, until := newAccountApp(t)
		now := noon
		a.opts.Now = func() time.Time { return now }
		for seq := uint64(1); seq <= 180; seq++ { // half an hour
			now = now.Add(10 * time.Second)
			a.applySessionEvent(testMessage("go", "bob", "and on", seq))
			a.probe().ShareRead() // sends the mark
			a.probe().ShareRead()
			const tenMinutes = 60 // messages
			until("kept", func() bool { return seq < tenMinutes+2 || f.KeptMarks()["go"].Read >= seq-tenMinutes-1 })
		}
	})
}

// TestNewClientReceivesUnstoredReadMarks covers marks that were sent while no other client was connected.
func TestNewClientReceivesUnstoredReadMarks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, until := newAccountApp(t)
		now, personal := noon, comms.PersonalRoom("ada")
		a.opts.Now = func() time.Time { return now }
		a.applySessionEvent(testMessage("go", "bob", "hello", 1))
		a.probe().ShareRead()
		until("told", func() bool { return f.Told() == 1 })
		now = now.Add(sendReadEvery)
		a.applySessionEvent(client.FactTold{Room: personal, Fact: comms.Fact{Key: comms.FactRead}, Clients: 2})
		a.probe().ShareRead()
		until("told again", func() bool { return f.Told() == 2 })
		now = now.Add(sendReadEvery)
		a.applySessionEvent(testMessage(personal, "ada", "", 1))
		a.probe().ShareRead()
		if synctest.Wait(); f.Told() != 2 {
			t.Errorf("told %d times", f.Told())
		}
	})
}

// TestActivityCancelsPushNotifications covers the active room, and once per mention elsewhere, even if the user looks
// away right afterwards. It does not apply after minutes without a key.
func TestActivityCancelsPushNotifications(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, _ := newAccountApp(t)
		now := noon
		a.opts.Now = func() time.Time { return now }
		a.chat.RecordActivity()
		a.applySessionEvent(client.FactTold{Room: comms.PersonalRoom("ada"), Fact: comms.Fact{Key: comms.FactRead}, Clients: 2, Phone: true})
		hears := func(room, text string, seq uint64) func() {
			return func() { a.applySessionEvent(testMessage(room, "bob", text, seq)) }
		}
		looksAway := func() { a.handleTerminalEvent(tcell.NewEventFocus(false)) }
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
			{time.Minute, func() { a.handleTerminalEvent(tcell.NewEventFocus(true)) }, 4},
			{2 * awayAfter, hears("go", "ada: it is late", 2), 4},
			{time.Second, hears("tea", "ada: too late", 5), 4},
			{time.Second, a.chat.RecordActivity, 5},
		} {
			now = now.Add(step.after)
			step.do()
			a.probe().ShareRead()
			if synctest.Wait(); f.Told() != step.told {
				t.Errorf("step %d: told %d times, want %d", i+1, f.Told(), step.told)
			}
		}
	})
}

func TestFailedReadMarksAreResent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, until := newAccountApp(t)
		*a.probe().SessionEvents = nil
		if err := a.chat.Session().Close(); err != nil {
			t.Fatal(err)
		}
		a.applySessionEvent(testMessage("go", "bob", "hello", 1))
		if a.probe().ShareRead(); a.probe().SharedMarks["go"].Read != 1 {
			t.Fatalf("told is %v", a.probe().SharedMarks)
		}
		until("to be told", func() bool { return a.probe().SharedMarks["go"].Read == 0 })
	})
}
