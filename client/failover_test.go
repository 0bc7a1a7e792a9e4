package client_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// TestRouterIsToldOfWhoDoesNotAnswer: a redirect leads to a shard that does not answer the join.
// The client has reported that shard, so that the router watches it and can say that it is gone.
func TestRouterIsToldOfWhoDoesNotAnswer(t *testing.T) {
	inBubble(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		told := make(chan struct{})
		tell := sync.OnceFunc(func() { close(told) }) // it may ask more than once
		c.set(func() {
			c.owner["go"] = "s2" // the router's guess is s1
			c.refuse = func(shard string, command comms.Command) comms.Event {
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
			t.Fatalf("it was joined, and the router was not told: %v", err)
		}
		c.set(func() { c.owner["go"], c.guess, c.refuse = "s1", "s1", nil })
		start := time.Now()
		c.router.tell(comms.RoomMoved{Rooms: []string{"go"}, Shard: "s1", Addr: c.shards["s1"].addr()})
		if err := <-joined; err != nil {
			t.Fatal(err)
		}
		if took := time.Since(start); took > 1500*time.Millisecond {
			t.Errorf("it took %s from the router's word to the join", took)
		}
	}, "s1", "s2")
}

// TestRouterWithoutShardsIsNotWaitedFor: the router refused a report since it knew of no shard.
// The client does not take its next answer for the answer to that report.
func TestRouterWithoutShardsIsNotWaitedFor(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		refused := make(chan struct{})
		c.set(func() {
			c.refuse = func(_ string, command comms.Command) comms.Event {
				if locate, ok := command.(comms.Locate); ok && locate.At != "" {
					close(refused)
					c.refuse = nil
					return comms.Error{Code: comms.CodeNoShard, Message: "no shard serves just now", Room: locate.Room}
				}
				return nil
			}
		})
		c.router.reset() // the client reports it over the next connection
		<-refused
		c.set(func() { c.guess, c.owner["go"] = "s2", "s2" })
		start := time.Now()
		c.shards["s1"].kill()
		if _, err := s.Send(t.Context(), "go", "after"); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(start); took > 1500*time.Millisecond {
			t.Errorf("the room was away for %s: an answer was taken for another", took)
		}
	}, "s1", "s2")
}

// TestRouterIsToldWhereARoomIs: after a redirect the client reports the room's shard, since the
// router would watch the one that it named.
func TestRouterIsToldWhereARoomIs(t *testing.T) {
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
		// When it turns there, and once more when it was joined if the router had named
		// s1 in its answer by then: it may not have known s2 yet.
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
