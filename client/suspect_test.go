package client_test

import (
	"context"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// storedSince sends a message and returns the time from *back, when the client was redirected back, until the message
// was stored.
func storedSince(t *testing.T, c *fakeCluster, s *client.Session, back *time.Time) time.Duration {
	t.Helper()
	if _, err := s.Send(t.Context(), "go", "after"); err != nil {
		t.Fatal(err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	took := time.Since(*back)
	t.Logf("stored %s after the redirect", took)
	return took
}

// storedAfterPush makes the router announce that the room is on shard to, and fails if the next message is not stored
// promptly.
func storedAfterPush(t *testing.T, c *fakeCluster, s *client.Session, to string) {
	t.Helper()
	start := time.Now()
	c.router.broadcast(comms.RoomMoved{Rooms: []string{"go"}, Shard: to, Addr: c.shards[to].addr()})
	if _, err := s.Send(t.Context(), "go", "after"); err != nil {
		t.Fatal(err)
	}
	took := time.Since(start)
	t.Logf("stored %s after the router's announcement", took)
	if took > 1500*time.Millisecond {
		t.Error("the client waited for a shard that a router reported as failed")
	}
}

// The room's shard stops responding to clients. The next shard cannot know that and redirects the client back. The
// client already suspects the first shard, so it uses a short timeout.
func TestRedirectToUnresponsiveShardTimesOutQuickly(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		if _, err := s.Send(t.Context(), "go", "before"); err != nil {
			t.Fatal(err)
		}
		var back time.Time
		c.mu.Lock()
		c.silent, c.guess = "s1", "s2"
		c.intercept = func(shard string, command comms.Command) comms.Event {
			if join, ok := command.(comms.JoinRoom); ok && shard == "s2" && back.IsZero() {
				back = time.Now()
				c.owner["go"] = "s2" // s1 releases the room meanwhile
				return comms.Redirect{Room: join.Room, Shard: "s1", Addr: c.shards["s1"].addr()}
			}
			return nil
		}
		c.mu.Unlock()
		if took := storedSince(t, c, s, &back); took > 2*time.Second {
			t.Error("the client waited for a shard that it had just abandoned")
		}
		// The room moves back to s1 while the old connection still hangs.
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

// The room's shard has lost its storage: it accepts a hello but responds to nothing that needs storage. The client
// must not treat the welcome as a sign of recovery.
func TestWelcomeDoesNotClearSuspectShard(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		if _, err := s.Send(t.Context(), "go", "before"); err != nil {
			t.Fatal(err)
		}
		var back time.Time
		c.mu.Lock()
		c.guess = "s2"
		c.intercept = func(shard string, command comms.Command) comms.Event {
			join, joins := command.(comms.JoinRoom)
			_, greets := command.(comms.Hello)
			_, pong := command.(comms.Pong)
			switch {
			case pong:
				return comms.PongEvent{}
			case shard == "s1" && !greets:
				return comms.PingEvent{} // the shard is alive
			case shard == "s2" && joins && back.IsZero():
				back = time.Now()
				c.owner["go"] = "s2" // s2 takes over meanwhile
				return comms.Redirect{Room: join.Room, Shard: "s1", Addr: c.shards["s1"].addr()}
			}
			return nil
		}
		c.mu.Unlock()
		if took := storedSince(t, c, s, &back); took > 2*time.Second {
			t.Error("the welcome was treated as a sign of recovery")
		}
	}, "s1", "s2")
}

// A router announces that the room's shard has failed. The next shard does not know yet and redirects the client
// back.
func TestRedirectToFailedShardDoesNotStall(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		if _, err := s.Send(t.Context(), "go", "before"); err != nil {
			t.Fatal(err)
		}
		sent := false
		c.mu.Lock()
		c.silent, c.guess = "s1", "s2"
		c.intercept = func(shard string, command comms.Command) comms.Event {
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

// The room's shard is killed, and the second shard hangs during the failover. The third redirects the client to the
// second.
func TestRedirectToSecondFailedShardDoesNotStall(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		if _, err := s.Send(t.Context(), "go", "before"); err != nil {
			t.Fatal(err)
		}
		sent, joining := false, make(chan struct{})
		c.mu.Lock()
		c.guess = "s2"
		c.intercept = func(shard string, command comms.Command) comms.Event {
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
		c.router.broadcast(comms.RoomMoved{Rooms: []string{"go"}, Shard: "s2", Addr: c.shards["s2"].addr()})
		c.shards["s1"].kill()
		<-joining
		c.set(func() { c.guess = "s3" })
		storedAfterPush(t, c, s, "s3")
	}, "s1", "s2", "s3")
}

// The room's shard has lost its storage. It rejects a message after a delay and does not respond to the retry. The
// client locates the room as early as it would without the rejection.
func TestRejectionDoesNotDelayFailover(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		if _, err := s.Send(t.Context(), "go", "before"); err != nil {
			t.Fatal(err)
		}
		c.mu.Lock()
		c.intercept = func(shard string, command comms.Command) comms.Event {
			m, ok := command.(comms.SendMessage)
			if !ok || shard != "s1" || c.silent != "" {
				return nil
			}
			time.AfterFunc(time.Second, func() { // the shard's storage timeout
				c.shards["s1"].broadcast(comms.Error{Code: comms.CodeUnknownFate, Message: "the log did not answer", Room: m.Room, ID: m.ID, Retry: 100})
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
			t.Error("the rejection delayed locating the room")
		}
	}, "s1", "s2")
}

// The client has abandoned an unresponsive shard. The shard recovers and keeps the room but is slow, so each retry
// allows it more time.
func TestSlowSuspectShardIsEventuallyJoined(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		if _, err := s.Send(t.Context(), "go", "before"); err != nil {
			t.Fatal(err)
		}
		c.mu.Lock()
		c.silent, c.guess = "s1", "s2"
		c.intercept = func(shard string, command comms.Command) comms.Event {
			if _, join := command.(comms.JoinRoom); join && shard == "s2" && c.silent != "" {
				c.silent, c.lag = "", 600*time.Millisecond
			}
			return nil // s1 owns the room, so s2 redirects
		}
		c.mu.Unlock()
		ctx, cancel := context.WithTimeout(t.Context(), 9*time.Second)
		defer cancel()
		if _, err := s.Send(ctx, "go", "after"); err != nil {
			t.Fatalf("a shard whose answers take 600 ms is never joined: %v", err)
		}
	}, "s1", "s2")
}
