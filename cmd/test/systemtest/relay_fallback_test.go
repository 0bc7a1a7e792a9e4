package systemtest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/refusal"
	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// startTwoRelays starts a cluster with two relaying routers, of which the second has the given public address. It
// returns both routers' own addresses, a user who is assigned to the second, and the first one's process.
func startTwoRelays(t *testing.T, public string) (first, second, user string, firstRouter *process) {
	dir := t.TempDir()
	startShard(t, dir, "s1")
	first, second = freeAddr(t), freeAddr(t)
	startRelay := func(listen, public string) *process {
		return start(t, "router", "--data", dir, "--gossip", "127.0.0.1:0", "--http", "off", "--listen", listen, "--public", public)
	}
	firstRouter = startRelay(first, first)
	startRelay(second, public)
	awaitRouterList(t, first, public)
	for i := 0; ; i++ {
		user = fmt.Sprint("user", i)
		if assignedRouter(t, first, user) == public {
			return first, second, user, firstRouter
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
			router, _, user, _ := startTwoRelays(t, public)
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
	first, second, user, _ := startTwoRelays(t, public)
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
		if want != public {
			awaitEvent(t, s, func(e client.RoomLink) bool { return e.Err != nil && strings.Contains(e.Err.Error(), public) })
		}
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

func TestSessionReturnsToItsRelayWhenTheSubstituteFreezes(t *testing.T) {
	t.Parallel()
	for name, use := range map[string]func(context.Context, *client.Session) error{
		"a joined room": func(ctx context.Context, s *client.Session) error {
			if err := s.Join(ctx, "general", nil); err != nil && refusal.Code(err) != comms.CodeJoined {
				return err
			}
			_, err := s.Send(ctx, "general", "hello")
			return err
		},
		"only queries": func(ctx context.Context, s *client.Session) error {
			_, err := s.History(ctx, comms.History{Room: "general", Before: comms.MaxSeq, Limit: 1})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, public := testContext(t), freeAddr(t)
			first, second, user, firstRouter := startTwoRelays(t, public)
			s, err := client.Connect(ctx, client.Options{Routers: []string{first, public}, FixedRouters: true, User: user, EventBuffer: -1})
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			if err := use(ctx, s); err != nil {
				t.Fatal(err)
			}

			proxy, err := net.Listen("tcp", public)
			if err != nil {
				t.Fatal(err)
			}
			defer proxy.Close()
			go forwardConns(proxy, func() (net.Conn, error) { return net.Dial("tcp", second) })
			firstRouter.signal(syscall.SIGSTOP)
			defer firstRouter.signal(syscall.SIGCONT)
			await(t, "the router's stop", func() bool {
				state, _, err := roomlog.ProcessStat(firstRouter.child.PID())
				return err != nil || state == 'T'
			})
			ctx, cancel := context.WithTimeout(ctx, time.Minute) // After 75 s, the session closes any silent connection.
			defer cancel()
			if err := use(ctx, s); err != nil {
				t.Errorf("after the freeze: %v", err)
			}
		})
	}
}
