package client_test

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// setClusterID makes the router report name as its cluster.
func (c *fakeCluster) setClusterID(name string) {
	c.set(func() {
		c.intercept = func(server string, command comms.Command) comms.Event {
			if hello, ok := command.(comms.Hello); ok && server == "router" {
				return comms.Welcome{Version: comms.Version, Session: "s", User: hello.User, Role: "router", Name: "router", Boot: "b", Ticket: "ticket", Cluster: name}
			}
			return nil
		}
	})
}

// twoClusters holds two clusters that take turns at one router address.
type twoClusters struct {
	first, second *fakeCluster
	session       *client.Session // joined to #go in the first cluster
	isReplaced    atomic.Bool     // the router address leads to the second cluster
}

// replace kills the first cluster and gives its address to the second.
func (c *twoClusters) replace() {
	c.first.router.kill()
	c.first.shards["s1"].kill()
	c.isReplaced.Store(true)
}

// restore undoes replace.
func (c *twoClusters) restore() {
	c.second.router.kill()
	c.isReplaced.Store(false)
	c.first.router.revive()
	c.first.shards["s1"].revive()
}

// withTwoClusters runs f in a synctest bubble with two clusters of the given names and a session in the first.
func withTwoClusters(t *testing.T, first, then string, opts client.Options, f func(t *testing.T, c *twoClusters)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &twoClusters{}
		var dialFirst, dialThen func(context.Context, string) (net.Conn, error)
		c.first, dialFirst = newPipeCluster("s1")
		defer c.first.wg.Wait()
		c.second, dialThen = newPipeCluster("s1")
		defer c.second.wg.Wait()
		c.first.setClusterID(first)
		c.second.setClusterID(then)
		opts.Routers, opts.User = []string{"router"}, "ada"
		opts.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
			if addr == "router" && c.isReplaced.Load() {
				return dialThen(ctx, addr)
			}
			return dialFirst(ctx, addr)
		}
		var err error
		if c.session, err = client.Connect(t.Context(), opts); err != nil {
			t.Fatal(err)
		}
		defer c.session.Close()
		if err := c.session.Join(t.Context(), "go", nil); err != nil {
			t.Fatal(err)
		}
		f(t, c)
	})
}

// A different cluster at the router's address is reported, and receives neither joins nor pending messages. The
// original cluster receives them when it returns.
func TestSessionStaysWithItsCluster(t *testing.T) {
	for name, names := range map[string]struct{ first, then string }{
		"another":                              {"A", "B"},
		"one that has no name":                 {"A", ""},
		"one that has, where the first had no": {"", "B"},
	} {
		t.Run(name, func(t *testing.T) {
			withTwoClusters(t, names.first, names.then, client.Options{}, func(t *testing.T, c *twoClusters) {
				s := c.session
				next[client.Joined](t, s)
				c.replace()
				if _, err := s.Post("go", "meant for the first"); err != nil {
					t.Fatal(err)
				}
				for tries := 0; tries < 2; {
					link := next[client.RouterLink](t, s)
					if errors.Is(link.Err, client.ErrAnotherCluster) {
						tries++
					}
					if link.Up && tries > 0 || tries > 0 && link.Addr != "router" {
						t.Fatalf("got %+v", link)
					}
				}
				if heard := len(commands[comms.JoinRoom](c.second)) + len(commands[comms.Locate](c.second)) + len(commands[comms.SendMessage](c.second)); heard > 0 {
					t.Errorf("the second cluster received %+v", commands[comms.Command](c.second))
				}
				c.restore()
				if m := next[client.Message](t, s); m.Content != "meant for the first" || !m.Mine {
					t.Errorf("got %+v", m)
				}
				if sent := commands[comms.SendMessage](c.first); len(sent) == 0 {
					t.Error("the first cluster received no message")
				}
			})
		})
	}
}

func TestCallsReportAnotherClusterWhenEventsAreDisabled(t *testing.T) {
	withTwoClusters(t, "A", "B", client.Options{EventBuffer: -1}, func(t *testing.T, c *twoClusters) {
		c.replace()
		var err error
		for tries := 0; !errors.Is(err, client.ErrAnotherCluster); tries++ {
			if tries == 100 {
				t.Fatalf("got %v", err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
			_, err = c.session.Send(ctx, "go", "x")
			cancel()
		}
	})
}
