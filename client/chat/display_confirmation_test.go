package chat

import (
	"context"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// remoteReader is a client on a remote device whose pings the test answers.
type remoteReader struct {
	*frontEnd
	server  *chattest.Server
	answers chan error
}

func newRemoteReader(t *testing.T, phone bool) *remoteReader {
	f, a, _ := newAccountFrontEnd(t)
	r := &remoteReader{a, f, make(chan error)}
	t.Cleanup(func() { close(r.answers) })
	a.opts.Now = time.Now
	a.opts.Remote, a.opts.TZ = true, "UTC"
	a.opts.Ping = func() error { return <-r.answers }
	a.reads.initReceipt(a.st, "go")
	a.RecordActivity()
	a.Apply(client.FactTold{Room: comms.PersonalRoom("ada"), Fact: comms.Fact{Key: comms.FactRead}, Clients: 2, Phone: phone})
	r.FrameSent()
	return r
}

// show draws a new message.
func (r *remoteReader) show(room, text string, seq uint64) {
	r.Apply(testMessage(room, "bob", text, seq))
	if room == r.st.Active {
		r.st = r.st.Shown([]uint64{seq})
		r.SetView(View{Room: room, Records: loadedRecords(r.st)})
	}
	r.FrameSent()
	r.tick()
}

// tick lets a second pass.
func (r *remoteReader) tick() {
	time.Sleep(time.Second)
	for idle := false; !idle; {
		synctest.Wait()
		select {
		case then := <-r.effects.Results:
			then()
		default:
			idle = true
		}
	}
	r.reads.syncReadMarks()
	r.reads.requestReceipt()
	synctest.Wait()
}

// respond answers the outstanding ping, if there is one.
func (r *remoteReader) respond() {
	select {
	case r.answers <- nil:
	default:
	}
	r.tick()
}

func (r *remoteReader) wantRead(t *testing.T, want string, told int) {
	t.Helper()
	if got := r.reads.confirmedState().Marks().String(); got != want || r.server.Told() != told {
		t.Errorf("read is %q, sent %d times; want %q, sent %d times", got, r.server.Told(), want, told)
	}
}

func TestRemoteMessagesAreReadOnlyAfterAResponse(t *testing.T) {
	for _, phone := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			r := newRemoteReader(t, phone)
			r.show("go", "one", 1)
			r.show("go", "two", 2)
			r.wantRead(t, "", 0)
			r.respond() // to the ping that preceded the second message
			r.wantRead(t, "go:1", 1)
			if got := r.persist.stateToSave().Rooms["go"].Read; got != 1 {
				t.Errorf("the saved position is %d, want 1", got)
			}
			r.respond()
			r.wantRead(t, "go:2", 2)
			if r.reads.receipts.pinging {
				t.Error("an idle client pings the terminal")
			}
		})
	}
}

func TestDeviceConfirmsOnlyTheFramesThatWereSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRemoteReader(t, true)
		r.Apply(testMessage("go", "bob", "one", 1))
		r.st = r.st.Shown([]uint64{1})
		r.FrameSent()
		r.Apply(testMessage("go", "bob", "two", 2))
		if !r.ConfirmFrames() || r.ConfirmFrames() {
			t.Error("want the first confirmation to be accepted, and an immediate second one to be rejected")
		}
		r.tick()
		r.wantRead(t, "go:1", 1)
		if r.reads.receipts.pinging {
			t.Error("the client pings a device that has confirmed its frames")
		}
	})
}

// Sending any read position cancels all pending push notifications, so even confirmed positions must wait.
func TestUnconfirmedMentionKeepsItsPushNotification(t *testing.T) {
	for _, room := range []string{"go", "tea"} {
		synctest.Test(t, func(t *testing.T) {
			r := newRemoteReader(t, true)
			r.show("go", "hello", 1)
			r.show(room, "ada: call me", 2)
			r.respond() // the connection dies after this
			r.Apply(client.FactTold{Room: comms.PersonalRoom("ada"), Fact: comms.Fact{Key: comms.FactRead}, Clients: 3, Phone: true})
			r.tick()
			r.tick()
			r.wantRead(t, "go:1", 0)
			if got := r.server.KeptMarks().String(); got != "go:1" {
				t.Errorf("#%s: stored %q for the next client, want go:1", room, got)
			}
			r.respond()
			if got := r.server.Told(); got != 1 {
				t.Errorf("#%s: after the connection has recovered, the position was sent %d times, want 1", room, got)
			}
		})
	}
}

func TestRemoteMentionKeepsItsBadgeUntilAKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRemoteReader(t, false)
		r.show("go", "ada: call me", 1)
		r.respond()
		r.wantRead(t, "go:1!1", 1)
		r.RecordActivity()
		r.tick()
		r.wantRead(t, "go:1", 2)
	})
}

func TestRemoteClientStoresOnlyConfirmedPositionsAtExit(t *testing.T) {
	for _, c := range []struct {
		name string
		ping func() error
		want uint64
	}{
		{"quit", func() error { return nil }, 2},
		{"closed connection", func() error { return io.EOF }, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newRemoteReader(t, false)
			r.show("go", "one", 1)
			r.respond()
			r.opts.Ping = c.ping
			r.Apply(testMessage("go", "bob", "two", 2))
			r.FrameSent()
			_, cancel := context.WithCancel(t.Context())
			if err := r.saveAndStop(cancel); err != nil {
				t.Fatal(err)
			}
			r.session, r.st = nil, r.st.LoggedOut()
			if got := r.server.KeptMarks()["go"].Read; got != c.want {
				t.Errorf("%s: stored %d, want %d", c.name, got, c.want)
			}
		})
	}
}

func TestMessageForTheUserKeepsItsMarkUntilSheActs(t *testing.T) {
	inThread := testMessage("go", "bob", "", 2)
	root := comms.Answer{User: "ada", Seq: 1}
	inThread.Content, inThread.Fields = root.Content("yes"), root.Fields().WithInThread()
	for name, m := range map[string]client.Message{
		"a mention":           testMessage("go", "bob", "ada: call me", 2),
		"a direct message":    testMessage("ada+bob", "bob", "call me", 2),
		"a reply in a thread": inThread,
	} {
		a := newFrontEnd(t, state.State{Page: state.PageChat, User: "ada", Now: noon}.Apply(client.Joined{Room: m.Room}).Open(m.Room))
		a.st = a.st.Apply(testMessage(m.Room, "ada", "lunch?", 1))
		a.RecordActivity()
		a.st = a.st.Apply(m).ShownInThread([]uint64{2})
		a.SetView(View{Room: a.st.Active, Messages: []uint64{2}})
		isSeen := func() (shared, saved bool) {
			room := a.persist.stateToSave().Rooms[m.Room]
			mark := comms.Mark{Read: room.Read, Unseen: room.Unseen}
			return a.reads.confirmedState().Marks()[m.Room].Seen().Overlaps(2, 2), mark.Seen().Overlaps(2, 2)
		}
		if shared, saved := isSeen(); shared || saved {
			t.Errorf("%s, before a key: shared as seen %t, saved as seen %t", name, shared, saved)
		}
		if badge := a.st.Current().Badge(); badge != "" {
			t.Errorf("%s: the client that displays it has the badge %q", name, badge)
		}
		a.RecordActivity()
		if shared, saved := isSeen(); !shared || !saved {
			t.Errorf("%s, after a key: shared as seen %t, saved as seen %t", name, shared, saved)
		}
	}
}

func TestReplyIsStoredAsSeenWhenTheNextKeyQuits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, _ := newAccountFrontEnd(t)
		reply, root := testMessage("go", "bob", "", 2), comms.Answer{User: "bob", Seq: 1}
		reply.Content, reply.Fields = root.Content("@ada yes"), root.Fields().WithInThread()
		a.st.Overlay = state.OverlayHelp // keeps the first message unread
		a.st = a.st.Apply(testMessage("go", "bob", "lunch?", 1)).Apply(reply).ShownInThread([]uint64{2})
		a.SetView(View{Room: a.st.Active, Messages: []uint64{2}})
		a.RecordActivity()
		if err := a.reads.prepareStoreRead()(t.Context()); err != nil {
			t.Fatal(err)
		}
		f.Mu.Lock()
		defer f.Mu.Unlock()
		if !slices.ContainsFunc(f.Facts, func(c comms.SetFact) bool { return c.Key == comms.FactSeen && c.Value == "go:2!1" }) {
			t.Errorf("stored %v, want the reply as seen", f.Facts)
		}
	})
}
