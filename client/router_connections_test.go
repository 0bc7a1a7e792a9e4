package client_test

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// The router accepts the connection, as the kernel does for a stopped process, or accepts the hello, and then never
// responds.
func TestHungRouterIsSkipped(t *testing.T) {
	for name, greeting := range map[string][]comms.Event{
		"before it said anything": nil,
		"after the welcome":       {comms.Welcome{Version: comms.Version, Name: "still", User: "ada", Ticket: "x"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ln, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			var still sync.WaitGroup
			defer still.Wait()
			defer ln.Close()
			still.Go(func() {
				for {
					nc, err := ln.Accept()
					if err != nil {
						return
					}
					conn := comms.NewServerConn(nc, time.Minute)
					still.Go(func() {
						defer conn.Close()
						conn.WriteEvent(greeting...)
						for {
							if _, err := conn.ReadCommand(); err != nil {
								return
							}
						}
					})
				}
			})
			c := newCluster("s1")
			defer c.close()
			s := login(t, "ada", ln.Addr().String(), c.router.addr())
			defer s.Close()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if err := s.Join(ctx, "go", nil); err != nil {
				t.Error(err)
			}
		})
	}
}

// A powered-off host does not answer the dial, and a stopped process does not answer the hello. The client does not
// wait long for either.
func TestUnresponsiveRoutersAreSkippedQuickly(t *testing.T) {
	for name, c := range map[string]struct {
		live  time.Duration // dial latency of the working router
		tries time.Duration // maximum time to log in
	}{
		"the third lives":         {0, 2 * time.Second},
		"the third lives far off": {2 * time.Second, 4 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var servers sync.WaitGroup
				defer servers.Wait()
				live := &fakeServer{cluster: &fakeCluster{}, name: "live", conns: map[*comms.Conn]map[string]bool{}}
				dial := func(ctx context.Context, addr string) (net.Conn, error) {
					wait := comms.DialTimeout
					if addr == "live" {
						wait = c.live
					}
					if addr != "stopped" {
						select {
						case <-time.After(wait):
						case <-ctx.Done():
							return nil, ctx.Err()
						}
					}
					if addr == "dark" {
						return nil, errors.New("i/o timeout")
					}
					near, far := net.Pipe()
					if addr == "stopped" {
						servers.Go(func() { io.Copy(io.Discard, far) })
					} else {
						servers.Go(func() { live.serve(comms.NewServerConn(far, time.Minute)) })
					}
					return near, nil
				}
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				began := time.Now()
				s, err := client.Connect(ctx, client.Options{Routers: []string{"dark", "stopped", "live"}, User: "ada", Dial: dial})
				if err != nil {
					t.Fatal(err)
				}
				defer s.Close()
				if took := time.Since(began); took > c.tries {
					t.Errorf("the login took %v, want at most %v", took, c.tries)
				}
				// The late failure of the first dial must not be reported as a failure of the working router.
				for later := time.After(2 * comms.DialTimeout); ; {
					select {
					case e := <-s.Events():
						if link, ok := e.(client.RouterLink); ok && (!link.Up || link.Addr != "live") {
							t.Errorf("got %+v", link)
						}
						continue
					case <-later:
					}
					break
				}
			})
		})
	}
}

// Connect may retry for an hour, during which the program cannot read events.
func TestConnectRetriesWithoutFillingEventQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var server sync.WaitGroup
		defer server.Wait()
		live := &fakeServer{cluster: &fakeCluster{}, name: "live", conns: map[*comms.Conn]map[string]bool{}}
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Hour)
		defer cancel()
		began := time.Now()
		s, err := client.Connect(ctx, client.Options{Routers: []string{"r"}, User: "ada", EventBuffer: 4, Dial: func(context.Context, string) (net.Conn, error) {
			if time.Since(began) < time.Hour {
				return nil, errors.New("connection refused")
			}
			near, far := net.Pipe()
			server.Go(func() { live.serve(comms.NewServerConn(far, time.Minute)) })
			return near, nil
		}})
		if err != nil {
			t.Fatal(err)
		}
		s.Close()
	})
}

func TestFailoverToNextRouter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first, dialFirst := newPipeCluster("s1")
		defer first.wg.Wait()
		second, dialSecond := newPipeCluster("s1")
		defer second.wg.Wait()
		dial := func(ctx context.Context, addr string) (net.Conn, error) {
			if addr == "second" {
				return dialSecond(ctx, "router")
			}
			return dialFirst(ctx, "router")
		}
		s, err := client.Connect(t.Context(), client.Options{Routers: []string{"first", "second"}, User: "ada", Dial: dial})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		if link := next[client.RouterLink](t, s); !link.Up || link.Addr != "first" {
			t.Errorf("at first: %+v", link)
		}
		first.router.kill()
		if link := next[client.RouterLink](t, s); link.Up {
			t.Errorf("after the kill: %+v", link)
		}
		link := next[client.RouterLink](t, s)
		for !link.Up { // the first router may be retried first
			link = next[client.RouterLink](t, s)
		}
		if link.Addr != "second" {
			t.Errorf("then: %+v", link)
		}
	})
}

func TestConnectFailsClearly(t *testing.T) {
	const addr = "127.0.0.1:1"            // nothing listens here
	synctest.Test(t, func(t *testing.T) { // virtual time stops during the dial
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		defer cancel()
		if _, err := client.Connect(ctx, client.Options{Routers: []string{addr}}); err == nil || !strings.Contains(err.Error(), "refused") {
			t.Errorf("nobody listens: %v", err)
		}
	})
	for what, opts := range map[string]client.Options{
		"no router":               {},
		"a router without a port": {Routers: []string{addr, "localhost"}},
		"a router with two ports": {Routers: []string{"localhost:1:2"}},
		"a router of no name":     {Routers: []string{""}},
	} {
		// These fail before dialling, which would retry until the context ends.
		if _, err := client.Connect(t.Context(), opts); err == nil {
			t.Errorf("%s: Connect succeeded, want an error", what)
		}
	}
	var refused *client.RefusedError
	if _, err := client.Connect(t.Context(), client.Options{Routers: []string{addr}, User: "A B"}); !errors.As(err, &refused) || refused.Code != comms.CodeBadUser {
		t.Errorf("a bad name: %v", err)
	}
	c := newCluster("s1")
	defer c.close()
	c.set(func() {
		c.intercept = func(string, comms.Command) comms.Event {
			return comms.Error{Code: comms.CodeVersion, Message: "too old"}
		}
	})
	if _, err := client.Connect(t.Context(), client.Options{Routers: []string{c.router.addr()}}); !errors.As(err, &refused) || refused.Code != comms.CodeVersion {
		t.Errorf("a refused login: %v", err)
	}
}

// The shard that served the room cannot locate it, and no router is reachable.
func TestShardsLocateRoomWhenRoutersAreDown(t *testing.T) {
	for name, elsewhere := range map[string]bool{"the same shard answers later": false, "another one has the room": true} {
		t.Run(name, func(t *testing.T) {
			c, s := connected(t, "s1", "s2")
			if elsewhere { // let the session learn of the other shard
				c.move("go", "s2", true)
				awaitUp(t, s, "s2")
				c.move("go", "s1", true)
				awaitUp(t, s, "s1")
			}
			c.router.kill()
			next[client.RouterLink](t, s)
			joins := 0
			c.mu.Lock()
			c.intercept = func(shard string, command comms.Command) comms.Event {
				join, ok := command.(comms.JoinRoom)
				if !ok || shard != "s1" {
					return nil
				}
				if joins++; joins > 3 && !elsewhere {
					return nil
				}
				return comms.Redirect{Room: join.Room, Retry: 1}
			}
			if elsewhere {
				c.owner["go"] = "s2"
			}
			c.mu.Unlock()
			c.shards["s1"].reset()
			want := "s1"
			if elsewhere {
				want = "s2"
			}
			awaitUp(t, s, want)
		})
	}
}

// awaitUp reads events until the room is served by shard.
func awaitUp(t *testing.T, s *client.Session, shard string) {
	t.Helper()
	for {
		if at := next[client.RoomLink](t, s); at.State == client.LinkUp && at.Shard == shard {
			return
		}
	}
}
