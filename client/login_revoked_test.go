package client_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// refuseLogins makes the router reject every hello from now on, and closes its connections.
func (c *fakeCluster) refuseLogins(e comms.Error) {
	c.set(func() {
		c.intercept = func(server string, command comms.Command) comms.Event {
			if _, hello := command.(comms.Hello); hello && server == "router" {
				return e
			}
			return nil
		}
	})
	c.router.reset()
}

// The session leaves its rooms and stops retrying.
func TestRevokedLoginFailsAllCalls(t *testing.T) {
	for _, code := range []string{comms.CodeNameBlocked, comms.CodeNameTaken, comms.CodeVersion, comms.CodeBadKey} {
		inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
			wanted := func(what string, err error) {
				t.Helper()
				var refused *client.RefusedError
				if !errors.As(err, &refused) || refused.Code != code {
					t.Errorf("%s: %v, want a refusal of %s", what, err, code)
				}
			}
			c.set(func() { c.silent = "s1" })
			id, err := s.Post("go", "is anybody there?")
			if err != nil {
				t.Fatal(err)
			}
			joins := make(chan error, 1)
			go func() { joins <- s.Join(t.Context(), "tea", nil) }()
			asks := make(chan error, 1)
			go func() { asks <- s.Create(t.Context(), "milk", "") }()
			synctest.Wait()
			c.refuseLogins(comms.Error{Code: code, Message: "no"})
			for link := next[client.RouterLink](t, s); ; link = next[client.RouterLink](t, s) {
				if _, ok := errors.AsType[*client.RefusedError](link.Err); ok {
					wanted("the link", link.Err)
					break
				}
			}
			var failed *client.RefusedError
			if e := next[client.SendFailed](t, s); e.ID != id || !errors.As(e.Err, &failed) || failed.Code != comms.CodeUnknownFate {
				t.Errorf("the message that may be stored: %+v", e)
			}
			wanted("the room", next[client.Left](t, s).Err)
			wanted("a join that waited", <-joins)
			wanted("a question that waited", <-asks)
			wanted("a join", s.Join(t.Context(), "go", nil))
			_, err = s.Rooms(t.Context(), comms.ListRooms{})
			wanted("a question", err)
			if _, err := s.Post("go", "hello?"); !errors.Is(err, client.ErrNotJoined) {
				t.Errorf("a post: %v", err)
			}
			tries := len(commands[comms.Hello](c))
			time.Sleep(time.Minute)
			if more := len(commands[comms.Hello](c)) - tries; more != 0 {
				t.Errorf("%d more login attempts, want 0", more)
			}
		}, "s1")
	}
}

// Neither a different cluster at the router's address nor a retryable rejection ends the session. It waits for its
// own cluster.
func TestForeignOrTemporaryRejectionDoesNotEndSession(t *testing.T) {
	inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		for _, refusal := range []comms.Error{
			{Code: comms.CodeNameTaken, Message: "no", Cluster: "other"},
			{Code: comms.CodeTooMany, Message: "later", Retry: 1000},
		} {
			c.refuseLogins(refusal)
			time.Sleep(10 * time.Second)
			c.set(func() { c.intercept = nil })
			time.Sleep(10 * time.Second)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			if _, err := s.Send(ctx, "go", "hi"); err != nil {
				t.Errorf("after %+v: %v", refusal, err)
			}
			if _, err := s.Rooms(ctx, comms.ListRooms{}); errors.Is(err, client.ErrAnotherCluster) {
				t.Errorf("after %+v: %v", refusal, err)
			}
			cancel()
		}
	}, "s1")
}

// The shard may not yet have the account information that the router has.
func TestNameRejectionByShardIsRetried(t *testing.T) {
	inBubble(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		times := 0
		c.set(func() {
			c.intercept = func(server string, command comms.Command) comms.Event {
				if _, hello := command.(comms.Hello); hello && server == "s1" && times < 3 {
					times++
					return comms.Error{Code: comms.CodeNameTaken, Message: "no"}
				}
				return nil
			}
		})
		if err := s.Join(t.Context(), "go", nil); err != nil || times != 3 {
			t.Errorf("after %d refusals: %v", times, err)
		}
	}, "s1")
}

// Whichever server notices the expiry first, the session keeps its room and its message.
func TestExpiredSignOnResumes(t *testing.T) {
	expired := comms.Error{Code: comms.CodeNameBlocked, Message: "your sign-in has expired", Retry: 2000}
	for _, rejected := range []comms.Command{comms.Hello{}, comms.JoinRoom{}, comms.SendMessage{}} {
		inRoom(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
			expired.Cluster = s.Cluster()
			c.set(func() {
				c.intercept = func(_ string, command comms.Command) comms.Event {
					e := expired
					switch command := command.(type) {
					case comms.JoinRoom:
						e.Room = command.Room
					case comms.SendMessage:
						e.Room, e.ID = command.Room, command.ID
					}
					if command.CommandType() != rejected.CommandType() {
						return nil
					}
					return e
				}
			})
			c.router.reset()
			c.shards["s1"].reset()
			synctest.Wait()
			id, err := s.Post("go", "unsent")
			if err != nil {
				t.Fatalf("%T: %v", rejected, err)
			}
			time.Sleep(time.Minute)
			c.set(func() { c.intercept = nil })
			if m := next[client.Message](t, s); m.ID != id {
				t.Errorf("%T: got %+v", rejected, m)
			}
		}, "s1")
	}
}
