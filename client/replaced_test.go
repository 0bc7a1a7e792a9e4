package client_test

import (
	"context"
	"errors"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// A delayed join has removed this connection from one room, so the shard rejects the messages in flight. The client
// keeps the connection, which other rooms use.
func TestReplacedWithMessagesInFlightKeepsConnection(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		if err := s.Join(t.Context(), "tea", nil); err != nil {
			t.Fatal(err)
		}
		said := make(chan string, 100)
		c.set(func() {
			c.intercept = func(_ string, command comms.Command) comms.Event {
				if m, ok := command.(comms.SendMessage); ok && !m.Again {
					said <- m.ID
					return comms.PongEvent{N: 1} // no response yet
				}
				return nil
			}
		})
		ids := post(t, s, 1)
		id := <-said
		c.shards["s1"].broadcast(
			comms.Error{Code: comms.CodeReplaced, Message: "no", Room: "go"},
			comms.Error{Code: comms.CodeNotJoined, Message: "no", Room: "go", ID: id},
		)
		for {
			switch e := (<-s.Events()).(type) {
			case client.RoomLink:
				if e.Room == "tea" && e.State == client.LinkReconnecting {
					t.Fatalf("#tea was disconnected too: %v", e.Err)
				}
			case client.Message:
				if e.ID == ids[0] {
					return
				}
			}
		}
	}, "s1")
}

// An abandoned join has succeeded, so the client leaves the room. Before the shard reads the leave, a delayed join on
// an earlier connection removes this one from the room. That error is not the response to the leave: a join sent now
// would be rejected.
func TestReplacedErrorIsNotTakenForLeaveResponse(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		joins, leaves := make(chan struct{}, 100), make(chan struct{}, 100)
		c.set(func() {
			c.intercept = func(server string, command comms.Command) comms.Event {
				switch command := command.(type) {
				case comms.LeaveRoom:
					leaves <- struct{}{}
					return comms.PongEvent{N: 1} // no response yet
				case comms.JoinRoom:
					if command.Room == "tea" {
						joins <- struct{}{}
						return comms.PongEvent{N: 1}
					}
				}
				return nil
			}
		})
		join := func(ctx context.Context) <-chan error {
			joined := make(chan error, 1)
			go func() { joined <- s.Join(ctx, "tea", nil) }()
			return joined
		}
		ctx, cancel := context.WithCancel(t.Context())
		first := join(ctx)
		<-joins
		cancel()
		if err := <-first; !errors.Is(err, context.Canceled) {
			t.Fatal(err)
		}
		shard := c.shards["s1"]
		shard.broadcast(comms.UserJoinedRoom{Room: "tea", Users: []string{"ada"}, Count: 1, Epoch: 1})
		<-leaves
		shard.broadcast(comms.Error{Code: comms.CodeReplaced, Message: "replaced", Room: "tea"})
		second := join(t.Context())
		acknowledged(t, s, 1, post(t, s, 1)) // the error has been processed and the room located
		acknowledged(t, s, 2, post(t, s, 1))
		shard.broadcast(comms.Error{Code: comms.CodeNotJoined, Message: "you are not in the room", Room: "tea"})
		select {
		case err := <-second:
			t.Fatalf("the next join is refused: %v", err)
		case <-joins:
		}
		shard.broadcast(comms.UserJoinedRoom{Room: "tea", Users: []string{"ada"}, Count: 1, Epoch: 1})
		if err := <-second; err != nil {
			t.Fatal(err)
		}
	}, "s1")
}
