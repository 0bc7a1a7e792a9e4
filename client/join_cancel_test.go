package client_test

import (
	"context"
	"errors"
	"slices"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// A shard is slow to respond to a Create and then to a Join, which is cancelled meanwhile. The rejection of Create is
// not the response to the join, so the client leaves the room when the join later succeeds. Otherwise the user would
// be listed in the room until the session ends.
func TestCancelledJoinBehindCreateLeavesRoom(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		asked := make(chan struct{}, 100)
		c.set(func() {
			c.intercept = func(server string, command comms.Command) comms.Event {
				switch command := command.(type) {
				case comms.CreateRoom:
					asked <- struct{}{}
					return comms.PongEvent{N: 1} // no response yet
				case comms.JoinRoom:
					if command.Room == "tea" {
						asked <- struct{}{}
						return comms.PongEvent{N: 1}
					}
				}
				return nil
			}
		})
		created, joined := make(chan error, 1), make(chan error, 1)
		go func() { created <- s.Create(t.Context(), "tea", "") }()
		<-asked
		ctx, cancel := context.WithCancel(t.Context())
		go func() { joined <- s.Join(ctx, "tea", nil) }()
		<-asked
		cancel()
		if err := <-joined; !errors.Is(err, context.Canceled) {
			t.Fatal(err)
		}
		c.shards["s1"].broadcast(comms.Error{Code: comms.CodeRoomExists, Message: "it exists", Room: "tea"})
		c.shards["s1"].broadcast(comms.UserJoinedRoom{Room: "tea", Users: []string{"ada"}, Count: 1, Epoch: 1})
		c.shards["s1"].broadcast(message("go", comms.Record{Seq: 1, Epoch: 1, User: "bob", ID: "x", Content: "x"}))
		next[client.Message](t, s) // all earlier events have been processed
		c.set(func() { c.records["go"] = []comms.Record{{Seq: 1, Epoch: 1, User: "bob", ID: "x"}} })
		acknowledged(t, s, 2, post(t, s, 1))
		if left := commands[comms.LeaveRoom](c); !slices.Contains(left, comms.LeaveRoom{Room: "tea"}) {
			t.Errorf("the client did not leave #tea after the cancelled join")
		}
		var refused *client.RefusedError
		select {
		case err := <-created:
			if !errors.As(err, &refused) || refused.Code != comms.CodeRoomExists {
				t.Errorf("Create: %v", err)
			}
		case <-asked:
			t.Error("Create missed its response and retried")
		}
	}, "s1")
}
