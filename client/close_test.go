package client_test

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// closeOrderConn records which end closed the connection first.
type closeOrderConn struct {
	net.Conn
	theirs, ours atomic.Bool
}

func (w *closeOrderConn) Read(b []byte) (int, error) {
	n, err := w.Conn.Read(b)
	if err != nil && !w.ours.Load() {
		w.theirs.Store(true)
	}
	return n, err
}

func (w *closeOrderConn) Close() error {
	w.ours.Store(true)
	return w.Conn.Close()
}

// If the client disconnected first, the shard would fail to write its responses and drop the messages that it has not
// read yet. The shard's disconnect must not trigger a reconnect.
func TestCloseReadsUntilShardDisconnects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, dial := newPipeCluster("s1")
		defer c.wg.Wait()
		shard := &closeOrderConn{}
		s, err := client.Connect(t.Context(), client.Options{Routers: []string{"router"}, User: "ada", EventBuffer: 1, Dial: func(ctx context.Context, addr string) (net.Conn, error) {
			nc, err := dial(ctx, addr)
			if addr == "s1" {
				shard.Conn = nc
				nc = shard
			}
			return nc, err
		}})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		if err := s.Join(t.Context(), "go", nil); err != nil {
			t.Fatal(err)
		}
		c.set(func() { c.lag = 10 * time.Millisecond })
		ids := post(t, s, 10) // the resulting events are not read
		synctest.Wait()
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if !shard.theirs.Load() {
			t.Error("the shard was hung up on")
		}
		if got := commands[comms.SendMessage](c); len(got) != len(ids) {
			t.Errorf("the shard received %d of %d messages", len(got), len(ids))
		}
		if got := len(commands[comms.JoinRoom](c)); got != 1 {
			t.Errorf("the room was joined %d times", got)
		}
	})
}

func TestCloseDoesNotReadTheRestOfAHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, dial := newPipeCluster("s1")
		defer c.wg.Wait()
		join := func(user string, after *comms.Position) *client.Session {
			s, err := client.Connect(t.Context(), client.Options{Routers: []string{"router"}, User: user, EventBuffer: 1, Dial: dial})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { s.Close() })
			if err := s.JoinWhileReading(t.Context(), "go", after); err != nil {
				t.Fatal(err)
			}
			return s
		}
		writer := join("ada", nil)
		post(t, writer, 20)
		synctest.Wait()
		writer.Close()
		reader := join("bob", client.FromStart)
		c.set(func() { c.lag = time.Second })
		began := time.Now()
		if err := reader.Close(); err != nil || time.Since(began) > 0 {
			t.Errorf("Close returned %v after %s, want no wait", err, time.Since(began))
		}
	})
}

// Each message is acknowledged, reported as failed or listed as unacknowledged, even if the program reads no events
// before Close.
func TestCloseAccountsForEveryMessage(t *testing.T) {
	refuse := func(command comms.Command) comms.Event {
		if m, ok := command.(comms.SendMessage); ok {
			return comms.Error{Code: comms.CodeConflict, Message: "no", Room: m.Room, ID: m.ID}
		}
		return nil
	}
	for name, answer := range map[string]func(comms.Command) comms.Event{
		"refused": refuse,
		"stored":  func(comms.Command) comms.Event { return nil },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, dial := newPipeCluster("s1")
				defer c.wg.Wait()
				c.set(func() { c.intercept = func(_ string, command comms.Command) comms.Event { return answer(command) } })
				s, err := client.Connect(t.Context(), client.Options{Routers: []string{"router"}, User: "ada", EventBuffer: 4, Dial: dial})
				if err != nil {
					t.Fatal(err)
				}
				if err := s.Join(t.Context(), "go", nil); err != nil {
					t.Fatal(err)
				}
				want := map[string]bool{}
				for _, id := range post(t, s, 6) {
					want[id] = true
				}
				synctest.Wait()
				s.Close()
				for e := range s.Events() {
					switch e := e.(type) {
					case client.Message:
						delete(want, e.ID)
					case client.SendFailed:
						delete(want, e.ID)
					}
				}
				for _, p := range s.Unacknowledged() {
					if !want[p.ID] {
						t.Errorf("%s was reported twice", p.ID)
					}
					delete(want, p.ID)
				}
				if len(want) > 0 {
					t.Errorf("no outcome was reported for %v", want)
				}
			})
		})
	}
}

func TestClosedSessionReturnsErrClosed(t *testing.T) {
	_, s := connected(t, "s1")
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Post("go", "x"); !errors.Is(err, client.ErrClosed) {
		t.Errorf("post: %v", err)
	}
	if err := s.Join(t.Context(), "tea", nil); !errors.Is(err, client.ErrClosed) {
		t.Errorf("join: %v", err)
	}
	for range s.Events() {
	}
}

// After Close, a program can still get the user name and the messages that another session must repost.
func TestClosedSessionKeepsUserAndUnacknowledged(t *testing.T) {
	c := newCluster("s1")
	t.Cleanup(c.close)
	s := login(t, "", c.router.addr())
	if err := s.Join(t.Context(), "go", nil); err != nil {
		t.Fatal(err)
	}
	c.set(func() { c.silent = "s1" })
	ids := post(t, s, 2)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if user := s.User(); user != "guest" {
		t.Errorf("got user %q, want guest", user)
	}
	left := s.Unacknowledged()
	if len(left) != 2 || left[0].ID != ids[0] || left[1].ID != ids[1] {
		t.Errorf("not acknowledged: %v, want %v", left, ids)
	}
}

// Seen lets a later session tell the shard to look for duplicates only at the end of the room, which may be long.
func TestUnsentMessagesRecordLatestSeenSequence(t *testing.T) {
	c, s := connected(t, "s1")
	go func() {
		for range s.Events() { // Send blocks if events are not read
		}
	}()
	head, err := s.Send(t.Context(), "go", "hello")
	if err != nil {
		t.Fatal(err)
	}
	c.set(func() { c.silent = "s1" })
	post(t, s, 100) // more than the send window
	for i, p := range s.Unacknowledged() {
		if p.Seen != head.Seq {
			t.Fatalf("the room was known up to %d when message %d was written, not %d", head.Seq, i, p.Seen)
		}
	}
}

// Otherwise a topic could be reposted as a message.
func TestUnacknowledgedDistinguishesTopicsFromMessages(t *testing.T) {
	c, s := connected(t, "s1")
	c.set(func() { c.silent = "s1" })
	post(t, s, 1)
	if _, err := s.PostTopic("go", "gophers"); err != nil {
		t.Fatal(err)
	}
	if left := s.Unacknowledged(); len(left) != 2 || left[0].Topic || !left[1].Topic {
		t.Errorf("not acknowledged: %+v", left)
	}
}

// Quit shows other users immediately that the user has left. A lost connection does not, because the user may return.
func TestCloseSendsQuit(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		c.waitForDisconnects()
		if n := len(commands[comms.Quit](c)); n != 1 {
			t.Errorf("quit was sent %d times, want 1", n)
		}
	}, "s1")
}
