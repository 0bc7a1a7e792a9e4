package router

import (
	"bufio"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/limits"
)

// TestCommandsInHTTPRequestAreNotExecuted covers a web page that makes the browser send an HTTP request, with commands in its body, to
// a router on the same machine.
func TestCommandsInHTTPRequestAreNotExecuted(t *testing.T) {
	r := start(t)
	c := r.dial()
	c.send(
		"POST / HTTP/1.1\r", "Host: 127.0.0.1:8080\r", "Content-Type: text/plain\r", "\r",
		`{"_ct":"hello","v":1,"u":"eve"}`, `{"_ct":"ping","n":7}`,
	)
	rest, err := io.ReadAll(c.in)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("the connection was not closed")
	}
	if got := string(rest); strings.Contains(got, `"welcome"`) || strings.Contains(got, `"pong"`) {
		t.Errorf("the router executed the commands: %s", got)
	}
}

// TestInvalidLineKeepsConnectionOpen applies to connections that have sent hello or joined a room.
func TestInvalidLineKeepsConnectionOpen(t *testing.T) {
	r := start(t)
	for _, said := range []string{hello, `{"_ct":"join_room","r":"go"}`} {
		c := r.dial()
		c.send(said, "hello?", `{"_ct":"ping","n":7}`)
		c.expect(`"not_json"`)
		c.expect(`"pong"`)
	}
}

// TestPreLoginConnectionsAreLimited checks that the router closes the oldest unidentified connection when there are too
// many, and keeps the others.
func TestPreLoginConnectionsAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.preLogin = limits.NewPreLogin(3)
		connect := func() (*rawConn, <-chan struct{}) {
			ours, theirs := net.Pipe()
			ended := make(chan struct{})
			r.wg.Go(func() {
				defer close(ended)
				r.serve(theirs, false)
			})
			c := &rawConn{t, ours, bufio.NewReader(ours)}
			c.expect(`"login_successful"`)
			return c, ended
		}
		helloDone, _ := connect()
		helloDone.send(hello)
		helloDone.expect(`"welcome"`)
		legacy, _ := connect()
		legacy.send(`{"_ct":"join_room","r":"go"}`)
		legacy.expect(`"user_joined_room"`)
		first, ended := connect()
		defer first.nc.Close()
		for range 3 {
			c, _ := connect()
			defer c.nc.Close()
		}
		<-ended
		for _, c := range []*rawConn{helloDone, legacy} {
			c.send(`{"_ct":"ping","n":7}`)
			c.expect(`"pong"`)
			c.nc.Close()
		}
	})
}

// TestActivePreLoginConnectionTimesOut checks that commands other than hello do not extend the login timeout.
func TestActivePreLoginConnectionTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		ours, theirs := net.Pipe()
		defer ours.Close()
		r.wg.Go(func() { r.serve(theirs, false) })
		go io.Copy(io.Discard, ours)
		begun := time.Now()
		for time.Since(begun) < 3*comms.LobbyTimeout {
			if _, err := io.WriteString(ours, `{"_ct":"ping","n":1}`+"\n"); err != nil {
				break
			}
			<-time.After(time.Minute)
		}
		if took := time.Since(begun); took > comms.LobbyTimeout+time.Minute {
			t.Errorf("the connection stayed open for %s", took)
		}
	})
}
