package client_test

import (
	"context"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// storedSince sends a message, and returns how long after the time back it was stored. That is
// when the client was sent back.
func storedSince(t *testing.T, c *fakeCluster, s *client.Session, back *time.Time) time.Duration {
	t.Helper()
	if _, err := s.Send(t.Context(), "go", "after"); err != nil {
		t.Fatal(err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	took := time.Since(*back)
	t.Logf("it was stored %s after the client was sent back", took)
	return took
}

// storedAfterPush lets the router say that the room is at the shard to, and fails if a message
// that is sent then takes long to be stored.
func storedAfterPush(t *testing.T, c *fakeCluster, s *client.Session, to string) {
	t.Helper()
	start := time.Now()
	c.router.tell(comms.RoomMoved{Rooms: []string{"go"}, Shard: to, Addr: c.shards[to].addr()})
	if _, err := s.Send(t.Context(), "go", "after"); err != nil {
		t.Fatal(err)
	}
	took := time.Since(start)
	t.Logf("it was stored %s after the router's word", took)
	if took > 1500*time.Millisecond {
		t.Error("it waited for a shard of which a router said that it is gone")
	}
}

// TestSentBackIntoABlackHole: the room's shard answers no client any more. The next shard cannot
// know that, and sends the client back there. The client has just left that shard because of its
// silence, so it does not wait long this time.
func TestSentBackIntoABlackHole(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		if _, err := s.Send(t.Context(), "go", "before"); err != nil {
			t.Fatal(err)
		}
		var back time.Time
		c.mu.Lock()
		c.silent, c.guess = "s1", "s2"
		c.refuse = func(shard string, command comms.Command) comms.Event {
			if join, ok := command.(comms.JoinRoom); ok && shard == "s2" && back.IsZero() {
				back = time.Now()
				c.owner["go"] = "s2" // s1 lets go of it meanwhile
				return comms.Redirect{Room: join.Room, Shard: "s1", Addr: c.shards["s1"].addr()}
			}
			return nil
		}
		c.mu.Unlock()
		if took := storedSince(t, c, s, &back); took > 2*time.Second {
			t.Error("it waited for a shard from which it had just fled")
		}
		// The room goes back there, and the old connection still hangs.
		c.mu.Lock()
		c.silent, c.guess = "", "s1"
		c.mu.Unlock()
		start := time.Now()
		c.move("go", "s1", true)
		if _, err := s.Send(t.Context(), "go", "back"); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(start); took > 500*time.Millisecond {
			t.Errorf("the move back took %s: it waited for a connection that hangs", took)
		}
	}, "s1", "s2")
}

// TestSentBackToWhoOnlyGreets: the room's shard is cut off from its log: it accepts a hello, and
// answers nothing that needs the log. The client does not take the welcome for a sign that the
// shard serves again.
func TestSentBackToWhoOnlyGreets(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		if _, err := s.Send(t.Context(), "go", "before"); err != nil {
			t.Fatal(err)
		}
		var back time.Time
		c.mu.Lock()
		c.guess = "s2"
		c.refuse = func(shard string, command comms.Command) comms.Event {
			join, joins := command.(comms.JoinRoom)
			_, greets := command.(comms.Hello)
			_, pong := command.(comms.Pong)
			switch {
			case pong:
				return comms.PongEvent{}
			case shard == "s1" && !greets:
				return comms.PingEvent{} // it is alive
			case shard == "s2" && joins && back.IsZero():
				back = time.Now()
				c.owner["go"] = "s2" // it learns so meanwhile
				return comms.Redirect{Room: join.Room, Shard: "s1", Addr: c.shards["s1"].addr()}
			}
			return nil
		}
		c.mu.Unlock()
		if took := storedSince(t, c, s, &back); took > 2*time.Second {
			t.Error("a greeting was taken for an answer")
		}
	}, "s1", "s2")
}

// TestSentBackToTheDead: a router says that the room's shard is gone. The next shard does not know
// that yet, and sends the client back.
func TestSentBackToTheDead(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		if _, err := s.Send(t.Context(), "go", "before"); err != nil {
			t.Fatal(err)
		}
		sent := false
		c.mu.Lock()
		c.silent, c.guess = "s1", "s2"
		c.refuse = func(shard string, command comms.Command) comms.Event {
			if join, ok := command.(comms.JoinRoom); ok && shard == "s2" && !sent {
				sent = true
				c.owner["go"] = "s2"
				return comms.Redirect{Room: join.Room, Shard: "s1", Addr: c.shards["s1"].addr()}
			}
			return nil
		}
		c.mu.Unlock()
		storedAfterPush(t, c, s, "s2")
	}, "s1", "s2")
}

// TestSentBackToTheSecondDead: the room's shard was killed, and the second one stops while it
// takes over. The third one sends the client back to the second.
func TestSentBackToTheSecondDead(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		if _, err := s.Send(t.Context(), "go", "before"); err != nil {
			t.Fatal(err)
		}
		sent, joining := false, make(chan struct{})
		c.mu.Lock()
		c.guess = "s2"
		c.refuse = func(shard string, command comms.Command) comms.Event {
			join, ok := command.(comms.JoinRoom)
			switch {
			case ok && shard == "s2" && c.silent == "":
				c.silent = "s2"
				close(joining)
				return comms.PingEvent{}
			case ok && shard == "s3" && !sent:
				sent = true
				c.owner["go"] = "s3"
				return comms.Redirect{Room: join.Room, Shard: "s2", Addr: c.shards["s2"].addr()}
			}
			return nil
		}
		c.mu.Unlock()
		c.router.tell(comms.RoomMoved{Rooms: []string{"go"}, Shard: "s2", Addr: c.shards["s2"].addr()})
		c.shards["s1"].kill()
		<-joining
		c.set(func() { c.guess = "s3" })
		storedAfterPush(t, c, s, "s3")
	}, "s1", "s2", "s3")
}

// TestRefusedAndThenUnheard: the room's shard is cut off from its log. It refuses a message after
// a while, and does not answer when that is sent again. The client asks where the room is as early
// as if there had been no refusal.
func TestRefusedAndThenUnheard(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		if _, err := s.Send(t.Context(), "go", "before"); err != nil {
			t.Fatal(err)
		}
		c.mu.Lock()
		c.refuse = func(shard string, command comms.Command) comms.Event {
			m, ok := command.(comms.SendMessage)
			if !ok || shard != "s1" || c.silent != "" {
				return nil
			}
			time.AfterFunc(time.Second, func() { // its patience
				c.shards["s1"].tell(comms.Error{Code: comms.CodeUnknownFate, Message: "the log did not answer", Room: m.Room, ID: m.ID, Retry: 100})
				c.set(func() { c.silent, c.guess, c.owner["go"] = "s1", "s2", "s2" })
			})
			return comms.PingEvent{}
		}
		c.mu.Unlock()
		start := time.Now()
		if _, err := s.Send(t.Context(), "go", "after"); err != nil {
			t.Fatal(err)
		}
		took := time.Since(start)
		t.Logf("it was stored after %s", took)
		if took > 2200*time.Millisecond {
			t.Error("a refusal put off the question where the room is")
		}
	}, "s1", "s2")
}

// TestSlowShardIsJoinedAfterAFlight: the client has left a shard because of its silence. The shard
// answers again and keeps the room, but is slow: each new try gives it more time.
func TestSlowShardIsJoinedAfterAFlight(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		if _, err := s.Send(t.Context(), "go", "before"); err != nil {
			t.Fatal(err)
		}
		c.mu.Lock()
		c.silent, c.guess = "s1", "s2"
		c.refuse = func(shard string, command comms.Command) comms.Event {
			if _, join := command.(comms.JoinRoom); join && shard == "s2" && c.silent != "" {
				c.silent, c.lag = "", 600*time.Millisecond
			}
			return nil // the room is s1's: a redirect
		}
		c.mu.Unlock()
		ctx, cancel := context.WithTimeout(t.Context(), 9*time.Second)
		defer cancel()
		if _, err := s.Send(ctx, "go", "after"); err != nil {
			t.Fatalf("a shard whose answers take 600 ms is never joined: %v", err)
		}
	}, "s1", "s2")
}
