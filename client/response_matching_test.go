package client_test

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// A history request for a joined room follows the room to its new shard.
func TestHistoryOfJoinedRoomNeedsNoRouter(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		c.set(func() { c.guess = "s2" })
		if err := s.Join(t.Context(), "tea", nil); err != nil { // so that the session learns of s2
			t.Fatal(err)
		}
		asked := make(chan struct{}, 100)
		c.set(func() {
			c.intercept = func(server string, command comms.Command) comms.Event {
				if q, ok := command.(comms.History); ok && server == "s1" {
					asked <- struct{}{}
					return comms.Error{Code: comms.CodeStorage, Message: "not now", Room: q.Room, Tag: q.Tag}
				}
				return nil
			}
		})
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		page := make(chan error, 1)
		go func() {
			_, err := s.History(ctx, comms.History{Room: "go", Limit: 10})
			page <- err
		}()
		<-asked
		c.router.kill()
		c.shards["s1"].kill()
		c.move("go", "s2", false)
		for _, want := range []string{client.LinkReconnecting, client.LinkUp} {
			for link := (client.RoomLink{}); link.Room != "go" || link.State != want; {
				link = next[client.RoomLink](t, s)
			}
		}
		for {
			select {
			case <-s.Events():
			case err := <-page:
				if err != nil {
					t.Error(err)
				}
				return
			}
		}
	}, "s1", "s2")
}

// The request is sent as soon as the connection that it needs is open.
func TestFirstRequestToShardIsNotDelayed(t *testing.T) {
	inBubble(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		c.owner["go"] = "s2"
		start := time.Now()
		if _, err := s.History(t.Context(), comms.History{Room: "go", From: 1, Limit: 1}); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(start); took > 0 {
			t.Errorf("an answer after %s, through two shards that answer at once", took)
		}
	}, "s1", "s2")
}

// A room is not created after the caller has stopped waiting for it.
func TestCancelledRequestIsNotSentLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, dial := newPipeCluster("s1")
		defer c.wg.Wait()
		s, err := client.Connect(t.Context(), client.Options{Routers: []string{"router"}, User: "ada", Dial: func(ctx context.Context, addr string) (net.Conn, error) {
			if addr == "s1" {
				<-time.After(time.Second)
			}
			return dial(ctx, addr)
		}})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
		defer cancel()
		if err := s.Create(ctx, "go", ""); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("create, given up: %v", err)
		}
		<-time.After(10 * time.Second)
		if made := commands[comms.CreateRoom](c); len(made) > 0 {
			t.Errorf("asked for all the same: %+v", made)
		}
	})
}
