package client_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// The cause appears once, however many errors wrap it.
func TestUnreachableErrorStatesCauseOnce(t *testing.T) {
	dial := func(err error) error { return &net.OpError{Op: "dial", Net: "tcp", Addr: &net.TCPAddr{}, Err: err} }
	for want, dialled := range map[string]error{
		"connection refused":               dial(os.NewSyscallError("connect", syscall.ECONNREFUSED)),
		"no such host":                     dial(&net.DNSError{Err: "no such host", Name: "a", IsNotFound: true}),
		"no response":                      dial(os.ErrDeadlineExceeded),
		"the server closed the connection": io.EOF,
		"invalid port":                     dial(errors.New("invalid port")),
		"something else":                   errors.New("something else"),
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			_, err := client.Connect(ctx, client.Options{Routers: []string{"a:1", "b:2"}, Dial: func(context.Context, string) (net.Conn, error) { return nil, dialled }})
			var unreachable *client.UnreachableError
			if !errors.As(err, &unreachable) || !slices.Equal(unreachable.Routers, []string{"a:1", "b:2"}) || !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, dialled) {
				t.Errorf("%s: %#v", want, err)
			}
			if err.Error() != "could not reach a:1,b:2: "+want {
				t.Errorf("got %q, want %q", err, want)
			}
		})
	}
}

// The error distinguishes a shard, whose address often resembles the router's, from other servers such as the admin
// HTTP server.
func TestConnectToNonRouterExplainsError(t *testing.T) {
	c := newCluster("s1")
	t.Cleanup(c.close)
	c.set(func() {
		c.intercept = func(string, comms.Command) comms.Event {
			return comms.Error{Code: comms.CodeBadTicket, Message: "ask a router for one"}
		}
	})
	shard := c.shards["s1"].addr()
	pages := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(pages.Close)
	page := pages.Listener.Addr().String()
	for addr, want := range map[string]string{
		shard: shard + " is a shard, not a router; use the client address that px router prints",
		page:  "could not reach " + page + ": the server is not a px router",
	} {
		synctest.Test(t, func(t *testing.T) { // virtual time stops during network I/O
			ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
			defer cancel()
			if _, err := client.Connect(ctx, client.Options{Routers: []string{addr}}); err == nil || err.Error() != want {
				t.Errorf("got %q, want %q", err, want)
			}
		})
	}
}

// errors.Is identifies the common rejections, even when they are wrapped.
func TestRefusedErrorMatchesSentinels(t *testing.T) {
	all := []error{client.ErrNoRoom, client.ErrRoomExists, client.ErrBadName, client.ErrNotAllowed}
	for code, want := range map[string]error{
		comms.CodeNoRoom:     client.ErrNoRoom,
		comms.CodeRoomExists: client.ErrRoomExists,
		comms.CodeBadUser:    client.ErrBadName,
		comms.CodeBadRoom:    client.ErrBadName,
		comms.CodeNotAllowed: client.ErrNotAllowed,
		comms.CodeTooLong:    nil,
		"":                   nil,
	} {
		err := fmt.Errorf("join: %w", &client.RefusedError{Code: code, Message: "no"})
		for _, other := range all {
			if is := errors.Is(err, other); is != (other == want) {
				t.Errorf("%q is %q: %t", code, other, is)
			}
		}
	}
}

// Sentinels match whether a server or the session itself rejects the call.
func TestCallsReturnSentinelErrors(t *testing.T) {
	inBubble(t, func(t *testing.T, c *fakeCluster, s *client.Session) {
		c.set(func() {
			c.created = []string{"go"}
			c.intercept = func(_ string, command comms.Command) comms.Event {
				switch command := command.(type) {
				case comms.JoinRoom:
					return comms.Error{Code: comms.CodeNoRoom, Message: "there is no such room", Room: command.Room}
				case comms.History:
					return comms.Error{Code: comms.CodeNotAllowed, Message: "members only", Room: command.Room, Tag: command.Tag}
				}
				return nil
			}
		})
		_, historyErr := s.History(t.Context(), comms.History{Room: "go", Limit: 1})
		_, connectErr := client.Connect(t.Context(), client.Options{Routers: []string{"a:1"}, User: "Ada"})
		for want, err := range map[error]error{
			client.ErrNoRoom:     s.Join(t.Context(), "tea", nil),
			client.ErrRoomExists: s.Create(t.Context(), "go", ""),
			client.ErrNotAllowed: historyErr,
			client.ErrBadName:    connectErr,
		} {
			if !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		}
		if err := s.Join(t.Context(), "Tea room", nil); !errors.Is(err, client.ErrBadName) {
			t.Errorf("a room's name: %v", err)
		}
	}, "s1")
}
