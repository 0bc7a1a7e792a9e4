package client_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// The network drops the connection to the room's shard without notifying either end. The shard is healthy, so no
// router names another.
func TestSilentlyDroppedConnectionIsReplaced(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		c.set(func() { c.silent = "s1" })
		go func() {
			synctest.Wait()
			c.set(func() { c.silent = "" }) // for new connections
		}()
		ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
		defer cancel()
		if _, err := s.Send(ctx, "go", "x"); err != nil {
			t.Error(err)
		}
	}, "s1")
}

// A shard rejects messages while its disk is full. It keeps responding, so the client keeps the connection.
func TestConnectionIsKeptWhileShardRejectsMessages(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		began := time.Now()
		simulateFullDisk[comms.SendMessage](c, "go", func() bool { return time.Since(began) < time.Minute })
		ids := post(t, s, 1)
		<-time.After(time.Minute)
		acknowledged(t, s, 1, ids)
		if joins := len(commands[comms.JoinRoom](c)); joins != 1 {
			t.Errorf("the room was joined %d times", joins)
		}
	}, "s1")
}
