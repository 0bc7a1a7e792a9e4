package client_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// A redirect leads to a shard that does not respond to the join. The client reports that shard, so that the router
// watches it and can announce its failure.
func TestUnresponsiveShardIsReportedToRouter(t *testing.T) {
	inBubble(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		told := make(chan struct{})
		tell := sync.OnceFunc(func() { close(told) }) // the client may ask more than once
		c.set(func() {
			c.owner["go"] = "s2" // the router's guess is s1
			c.intercept = func(shard string, command comms.Command) comms.Event {
				switch command := command.(type) {
				case comms.JoinRoom:
					if shard == "s2" {
						c.silent = "s2"
						return comms.PingEvent{}
					}
				case comms.Locate:
					if command.At == c.shards["s2"].addr() {
						tell()
						return comms.Error{Code: comms.CodeNoShard, Message: "no shard serves just now", Room: command.Room}
					}
				}
				return nil
			}
		})
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		joined := make(chan error, 1)
		go func() { joined <- s.Join(ctx, "go", nil) }()
		select {
		case <-told:
		case err := <-joined:
			t.Fatalf("Join returned before the shard was reported to the router: %v", err)
		}
		c.set(func() { c.owner["go"], c.guess, c.intercept = "s1", "s1", nil })
		start := time.Now()
		c.router.broadcast(comms.RoomMoved{Rooms: []string{"go"}, Shard: "s1", Addr: c.shards["s1"].addr()})
		if err := <-joined; err != nil {
			t.Fatal(err)
		}
		if took := time.Since(start); took > 1500*time.Millisecond {
			t.Errorf("the join finished %s after the router's announcement", took)
		}
	}, "s1", "s2")
}

// The router rejects a location report because it has no shards. The client must not mistake the router's next
// response for the response to that report.
func TestRejectedReportDoesNotConsumeNextResponse(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		refused := make(chan struct{})
		c.set(func() {
			c.intercept = func(_ string, command comms.Command) comms.Event {
				if locate, ok := command.(comms.Locate); ok && locate.At != "" {
					close(refused)
					c.intercept = nil
					return comms.Error{Code: comms.CodeNoShard, Message: "no shard serves just now", Room: locate.Room}
				}
				return nil
			}
		})
		c.router.reset() // the client reports the room on the next connection
		<-refused
		c.set(func() { c.guess, c.owner["go"] = "s2", "s2" })
		start := time.Now()
		c.shards["s1"].kill()
		if _, err := s.Send(t.Context(), "go", "after"); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(start); took > 1500*time.Millisecond {
			t.Errorf("the room was unavailable for %s: responses were mismatched", took)
		}
	}, "s1", "s2")
}

// After a redirect the client reports the room's shard. Otherwise the router would keep watching the shard that it
// named.
func TestRedirectIsReportedToRouter(t *testing.T) {
	inBubble(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		c.set(func() { c.owner["go"] = "s2" }) // the router's guess is s1
		if err := s.Join(t.Context(), "go", nil); err != nil {
			t.Fatal(err)
		}
		acknowledged(t, s, 1, post(t, s, 1))
		told := func() []comms.Locate {
			time.Sleep(time.Second) // the report may come a little later
			return commands[comms.Locate](c)
		}
		// The client reports s2 when it is redirected, and again after the join if the router has responded with s1
		// by then: the router may not have known of s2 yet.
		locates := told()
		if len(locates) < 2 {
			t.Fatalf("asked %+v", locates)
		}
		if last := locates[len(locates)-1]; len(locates) > 3 || locates[1].At != c.shards["s2"].addr() || last.At != c.shards["s2"].addr() {
			t.Errorf("asked %+v", locates)
		}
		before := len(locates)
		c.router.reset()
		for !next[client.RouterLink](t, s).Up {
		}
		locates = told()
		if len(locates) <= before || locates[before].At != c.shards["s2"].addr() {
			t.Errorf("after the router came back: %+v", locates)
		}
	}, "s1", "s2")
}
