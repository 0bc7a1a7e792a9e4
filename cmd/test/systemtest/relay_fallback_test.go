package systemtest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"positivity-exchange/client"
)

// startTwoRelays starts a cluster with two relaying routers, of which the second has the given public address. It
// returns both routers' own addresses, and a user who is assigned to the second.
func startTwoRelays(t *testing.T, public string) (first, second, user string) {
	dir := t.TempDir()
	startShard(t, dir, "s1")
	first, second = freeAddr(t), freeAddr(t)
	for listen, public := range map[string]string{first: first, second: public} {
		start(t, "router", "--data", dir, "--gossip", "127.0.0.1:0", "--http", "off", "--listen", listen, "--public", public)
	}
	awaitRouterList(t, first, public)
	for i := 0; ; i++ {
		user = fmt.Sprint("user", i)
		if assignedRouter(t, first, user) == public {
			return first, second, user
		}
	}
}

// assignedRouter returns the address that a new session of a user dials for a room.
func assignedRouter(t *testing.T, router, user string) string {
	ctx, cancel := context.WithCancel(testContext(t))
	defer cancel()
	var dials atomic.Int32
	assigned := make(chan string, 1)
	dial := func(ctx context.Context, addr string) (net.Conn, error) {
		if dials.Add(1) == 2 {
			assigned <- addr
			cancel()
		}
		return new(net.Dialer).DialContext(ctx, "tcp", addr)
	}
	s, err := client.Connect(ctx, client.Options{Routers: []string{router}, FixedRouters: true, User: user, Dial: dial})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	s.Join(ctx, "general", nil) //nolint:errcheck // the dial cancels the join
	return <-assigned
}

func TestCommandsAvoidAnUnreachableRelay(t *testing.T) {
	t.Parallel()
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { silent.Close() })
	for name, public := range map[string]string{"closed": freeAddr(t), "silent": silent.Addr().String()} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			router, _, user := startTwoRelays(t, public)
			for _, line := range []string{"send --room general hello", "tail --no-follow general", "search general hello"} {
				command, args, _ := strings.Cut(line, " ")
				out, errs, status := px(append([]string{command, "--router", router, "--user", user}, strings.Fields(args)...)...)
				if status != 0 || (command != "send" && !strings.Contains(out, "hello")) {
					t.Fatalf("px %s: got status %d, output %q and errors %q, want the message", line, status, out, errs)
				}
			}
		})
	}
}

func TestSessionAvoidsAnUnreachableRelayUntilItReconnects(t *testing.T) {
	t.Parallel()
	ctx, public := testContext(t), freeAddr(t)
	first, second, user := startTwoRelays(t, public)
	var newest atomic.Pointer[net.Conn]
	dial := func(ctx context.Context, addr string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
		if err == nil {
			newest.Store(&conn)
		}
		return conn, err
	}
	s, err := client.Connect(ctx, client.Options{Routers: []string{first}, FixedRouters: true, User: user, Dial: dial})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := s.Join(ctx, "general", nil); err != nil {
		t.Fatal(err)
	}
	outage := awaitEvent(t, s, func(e client.RoomLink) bool { return e.Err != nil })
	if _, isShown := errors.AsType[*client.RefusedError](outage.Err); !isShown || !strings.Contains(outage.Err.Error(), public) {
		t.Errorf("got the reason %#v, want a RefusedError that names %s", outage.Err, public)
	}

	isUp := func(e client.RoomLink) bool { return e.State == client.LinkUp }
	awaitEvent(t, s, isUp)

	// reconnect cuts the room's connection while a message is on its way.
	reconnect := func(text, want string) {
		t.Helper()
		if _, err := s.Post("general", text); err != nil {
			t.Fatal(err)
		}
		(*newest.Load()).Close()
		if got := awaitEvent(t, s, isUp).Addr; got != want {
			t.Errorf("the room was rejoined at %s, want %s", got, want)
		}
	}
	reconnect("one", first)
	proxy, err := net.Listen("tcp", public)
	if err != nil {
		t.Fatal(err)
	}
	defer proxy.Close()
	go forwardConns(proxy, func() (net.Conn, error) { return net.Dial("tcp", second) })
	reconnect("two", public)
	if _, err := s.Send(ctx, "general", "three"); err != nil {
		t.Fatal(err)
	}
	if got, want := storedTexts(t, first, "general", 3), []string{"one", "two", "three"}; !slices.Equal(got, want) {
		t.Errorf("got the messages %q, want %q", got, want)
	}
}
