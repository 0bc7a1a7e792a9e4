package client_test

import (
	"errors"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// The shard cannot read the room's next records. The client reports the cause and rejoins after a delay, without
// disturbing the connection or its other rooms.
func TestRejoinAfterUnreadableRecords(t *testing.T) { checkRejoinAfterError(t, comms.CodeUnreadable) }

// A delayed join on an earlier connection has removed this connection from the room.
func TestRejoinAfterBeingReplaced(t *testing.T) { checkRejoinAfterError(t, comms.CodeReplaced) }

// checkRejoinAfterError makes a shard remove the client from a room with the given error code, and checks that the
// client rejoins on the same connection.
func checkRejoinAfterError(t *testing.T, code string) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		for next[client.RoomLink](t, s).State != client.LinkUp {
		}
		before := len(commands[comms.Hello](c))
		shard := c.shards["s1"]
		shard.mu.Lock()
		for _, rooms := range shard.conns {
			delete(rooms, "go")
		}
		shard.mu.Unlock()
		shard.broadcast(comms.Error{Code: code, Message: "no", Room: "go", Retry: 10})
		var refused *client.RefusedError
		if link := next[client.RoomLink](t, s); link.State != client.LinkReconnecting || !errors.As(link.Err, &refused) || refused.Code != code {
			t.Errorf("got %+v", link)
		}
		for next[client.RoomLink](t, s).State != client.LinkUp {
		}
		joins := commands[comms.JoinRoom](c)
		if len(joins) != 2 || joins[1].After == nil {
			t.Errorf("joined by %+v", joins)
		}
		if n := len(commands[comms.Hello](c)); n != before {
			t.Errorf("%d new connections, want 0", n-before)
		}
	}, "s1")
}
