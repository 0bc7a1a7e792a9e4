package client_test

import (
	"context"
	"errors"
	"reflect"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// Retrying would not change these rejections.
func TestJoinFailsOnPermanentRejection(t *testing.T) {
	for _, code := range []string{comms.CodeNoRoom, comms.CodeTooMany} {
		t.Run(code, func(t *testing.T) {
			c := newCluster("s1")
			t.Cleanup(c.close)
			s := login(t, "ada", c.router.addr())
			c.set(func() {
				c.intercept = func(_ string, command comms.Command) comms.Event {
					if join, ok := command.(comms.JoinRoom); ok && join.Room == "nowhere" {
						return comms.Error{Code: code, Message: "no", Room: join.Room}
					}
					return nil
				}
			})
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			var refused *client.RefusedError
			if err := s.Join(ctx, "nowhere", nil); !errors.As(err, &refused) || refused.Code != code {
				t.Errorf("got %v", err)
			}
			if _, err := s.Post("nowhere", "x"); !errors.Is(err, client.ErrNotJoined) {
				t.Errorf("a post after it: %v", err)
			}
			if err := s.Join(ctx, "go", nil); err != nil {
				t.Errorf("another room: %v", err)
			}
		})
	}
}

// A shard whose clock is far ahead of the router's rejects every ticket. Join returns the shard's message, which
// names the fix.
func TestJoinFailsWhenEveryTicketIsExpired(t *testing.T) {
	c := newCluster("s1")
	t.Cleanup(c.close)
	s := login(t, "ada", c.router.addr())
	c.set(func() {
		c.intercept = func(server string, command comms.Command) comms.Event {
			if _, ok := command.(comms.Hello); ok && server == "s1" {
				return comms.Error{Code: comms.CodeExpired, Message: "set the clocks"}
			}
			return nil
		}
	})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var refused *client.RefusedError
	if err := s.Join(ctx, "go", nil); !errors.As(err, &refused) || refused.Code != comms.CodeExpired || refused.Message != "set the clocks" {
		t.Errorf("got %v", err)
	}
	if _, err := s.History(ctx, comms.History{Room: "go", Limit: 1}); !errors.As(err, &refused) || refused.Code != comms.CodeExpired {
		t.Errorf("request: %v", err)
	}
}

// If one shard's clock is slow, the next shard rejects its tickets but accepts a router's.
func TestExpiredShardTicketIsRenewedAtRouter(t *testing.T) {
	c := newCluster("s1", "s2")
	t.Cleanup(c.close)
	s := login(t, "ada", c.router.addr())
	if err := s.Join(t.Context(), "go", nil); err != nil {
		t.Fatal(err)
	}
	c.set(func() {
		c.guess = "s2"
		c.intercept = func(server string, command comms.Command) comms.Event {
			switch command := command.(type) {
			case comms.Renew:
				go c.shards["s2"].reset() // a shard disconnects after rejecting a hello
				return comms.Ticket{Ticket: "a router's"}
			case comms.Hello:
				if server == "s2" && command.Ticket != "a router's" {
					return comms.Error{Code: comms.CodeExpired, Message: "expired"}
				}
			}
			return nil
		}
	})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := s.Join(ctx, "tea", nil); err != nil {
		t.Error(err)
	}
}

// Two shards reject the same ticket, the second after a router has already issued a new one. The second shard accepts
// the new ticket.
func TestLateTicketRejectionUsesRenewedTicket(t *testing.T) {
	c := newCluster("s1", "s2", "s3")
	t.Cleanup(c.close)
	s := login(t, "ada", c.router.addr())
	if err := s.Join(t.Context(), "go", nil); err != nil {
		t.Fatal(err)
	}
	expired := comms.Error{Code: comms.CodeExpired, Message: "expired"}
	asked := make(chan struct{})
	ask := sync.OnceFunc(func() { close(asked) })
	c.set(func() {
		c.guess = "s3"
		c.intercept = func(server string, command comms.Command) comms.Event {
			switch command := command.(type) {
			case comms.Renew:
				go c.shards["s2"].reset() // a shard disconnects after rejecting a hello
				return comms.Ticket{Ticket: "a router's"}
			case comms.Hello:
				switch {
				case server == "s2" && command.Ticket != "a router's":
					return expired
				case server == "s2":
					go func() {
						c.shards["s3"].broadcast(expired)
						c.shards["s3"].reset()
					}()
				case server == "s3" && command.Ticket != "a router's":
					ask()
					return comms.PingEvent{}
				}
			}
			return nil
		}
	})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	late := make(chan error, 1)
	go func() { late <- s.Join(ctx, "late", nil) }()
	<-asked
	c.set(func() { c.guess = "s2" })
	if err := s.Join(ctx, "tea", nil); err != nil {
		t.Error(err)
	}
	if err := <-late; err != nil {
		t.Errorf("where the second refusal came: %v", err)
	}
}

func TestLeaveAbortsPendingJoin(t *testing.T) {
	c := newCluster("s1")
	t.Cleanup(c.close)
	asked := make(chan struct{})
	ask := sync.OnceFunc(func() { close(asked) }) // the join may be sent more than once
	c.set(func() {
		c.intercept = func(shard string, command comms.Command) comms.Event {
			if _, joins := command.(comms.JoinRoom); joins {
				ask()
				return comms.PingEvent{}
			}
			return nil
		}
	})
	s := login(t, "ada", c.router.addr())
	joined := make(chan error, 1)
	go func() { joined <- s.Join(t.Context(), "go", nil) }()
	<-asked
	if err := s.Leave(t.Context(), "go"); err != nil {
		t.Fatal(err)
	}
	if err := <-joined; !errors.Is(err, client.ErrLeft) {
		t.Errorf("the join ended with %v", err)
	}
}

// The shard may complete a join that the program has abandoned. The client then leaves the room; otherwise the shard
// would send its records and reject the next join.
func TestAbandonedJoinIsUndone(t *testing.T) {
	here := comms.UserJoinedRoom{Room: "go", Users: []string{"ada"}, Count: 1, Epoch: 1}
	for name, c := range map[string]struct {
		leave  bool // call Leave instead of cancelling the context
		answer comms.Event
		want   []comms.Command
	}{
		"cancelled": {false, here, []comms.Command{comms.JoinRoom{Room: "go"}, comms.LeaveRoom{Room: "go", Back: true}, comms.JoinRoom{Room: "go"}}},
		"left":      {true, here, []comms.Command{comms.JoinRoom{Room: "go"}, comms.LeaveRoom{Room: "go", Back: true}, comms.JoinRoom{Room: "go"}}},
		"refused":   {false, comms.Error{Code: comms.CodeNoRoom, Room: "go"}, []comms.Command{comms.JoinRoom{Room: "go"}, comms.JoinRoom{Room: "go"}}},
		"sent away": {true, comms.Redirect{Room: "go"}, []comms.Command{comms.JoinRoom{Room: "go"}, comms.JoinRoom{Room: "go"}}},
	} {
		t.Run(name, func(t *testing.T) {
			inRoom(t, func(t *testing.T, cluster *fakeCluster, s *client.Session) {
				if err := s.Leave(t.Context(), "go"); err != nil {
					t.Fatal(err)
				}
				next[client.Left](t, s)
				cluster.mu.Lock()
				before := len(cluster.received)
				asked, there := make(chan struct{}), false
				cluster.intercept = func(_ string, command comms.Command) comms.Event {
					switch command.(type) {
					case comms.JoinRoom:
						select {
						case <-asked:
							if there {
								return comms.Error{Code: comms.CodeJoined, Room: "go"}
							}
						default:
							close(asked)
							_, there = c.answer.(comms.UserJoinedRoom)
							return comms.PingEvent{} // the response is sent below
						}
					case comms.LeaveRoom, comms.Hello: // a hello starts a new connection
						there = false
					}
					return nil
				}
				cluster.mu.Unlock()
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				joined := make(chan error, 1)
				go func() { joined <- s.Join(ctx, "go", nil) }()
				<-asked
				ids := post(t, s, 1)
				want := context.Canceled
				if c.leave {
					want = client.ErrLeft
					if err := s.Leave(t.Context(), "go"); err != nil {
						t.Fatal(err)
					}
				} else {
					cancel()
				}
				if err := <-joined; !errors.Is(err, want) {
					t.Errorf("the join ended with %v, want %v", err, want)
				}
				if failed := next[client.SendFailed](t, s); failed.ID != ids[0] {
					t.Errorf("failed: %+v, want %s", failed, ids[0])
				}
				go func() { joined <- s.Join(t.Context(), "go", nil) }()
				synctest.Wait() // so that the leave announces the rejoin
				cluster.shards["s1"].broadcast(c.answer)
				if err := <-joined; err != nil {
					t.Errorf("joined again: %v", err)
				}
				acknowledged(t, s, 1, post(t, s, 1))
				var got []comms.Command
				cluster.mu.Lock()
				for _, h := range cluster.received[before:] {
					switch h.command.(type) {
					case comms.Hello, comms.JoinRoom, comms.LeaveRoom:
						got = append(got, h.command)
					}
				}
				cluster.mu.Unlock()
				if !reflect.DeepEqual(got, c.want) {
					t.Errorf("received %+v, want %+v", got, c.want)
				}
			}, "s1")
		})
	}
}

// A router may name a shard with the wrong TLS setting until the cluster notices. If that persists, calls return the
// cause.
func TestShardTLSMismatchIsRetriedThenReported(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		refusals int
		want     string // code of the calls' errors
	}{"for a moment": {3, ""}, "for good": {1 << 30, comms.CodeTLS}} {
		cluster := newCluster("s1")
		cluster.set(func() {
			cluster.intercept = func(server string, command comms.Command) comms.Event {
				if _, ok := command.(comms.Hello); !ok || server == "router" || c.refusals == 0 {
					return nil
				}
				c.refusals--
				return comms.Error{Code: comms.CodeTLS, Message: "the shard speaks TLS"}
			}
		})
		s, err := client.Connect(t.Context(), client.Options{Routers: []string{cluster.router.addr()}, User: "ada"})
		if err != nil {
			t.Fatal(err)
		}
		_, asked := s.History(t.Context(), comms.History{Room: "go", Limit: 1})
		for call, err := range map[string]error{"Join": s.Join(t.Context(), "go", nil), "History": asked} {
			if (err == nil) != (c.want == "") || err != nil && comms.AsError(err).Code != c.want {
				t.Errorf("%s: %s ends with %v, want the code %q", name, call, err, c.want)
			}
		}
		s.Close()
		cluster.close()
	}
}
