package client_test

import (
	"bytes"
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// slowUploadRouter receives one upload over a link that blocks writes for a time, and then delays the response.
type slowUploadRouter struct {
	blocked, buffered time.Duration
	keepAlives        bool
}

func (r slowUploadRouter) serve(conn *comms.Conn) {
	defer conn.Close()
	wait := func(d time.Duration) {
		for ; d > 0; d -= 5 * time.Second {
			time.Sleep(5 * time.Second)
			if r.keepAlives {
				conn.WriteEvent(comms.PongEvent{})
			}
		}
	}
	for {
		command, err := conn.ReadCommand()
		if err != nil {
			return
		}
		put, ok := command.(comms.PutFile)
		if !ok {
			conn.WriteEvent(comms.Welcome{Version: 1, User: "ada"})
			continue
		}
		conn.WriteEvent(comms.FileReady{})
		for buf := make([]byte, put.Size); put.Size > 0; {
			wait(r.blocked)
			n, err := conn.ReadRaw(buf)
			if err != nil {
				return
			}
			put.Size -= int64(n)
		}
		wait(r.buffered)
		conn.WriteEvent(comms.Done{})
	}
}

func TestUploadTimesOutOnlyWithoutProgress(t *testing.T) {
	for _, test := range []struct {
		router slowUploadRouter
		stalls bool
	}{
		{slowUploadRouter{buffered: 10 * time.Minute, keepAlives: true}, false},
		{slowUploadRouter{blocked: 10 * time.Minute, keepAlives: true}, false},
		{slowUploadRouter{blocked: 50 * time.Second, buffered: 50 * time.Second}, false},
		{slowUploadRouter{buffered: 10 * time.Minute}, true},
		{slowUploadRouter{blocked: 10 * time.Minute}, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			c, dial := newPipeCluster("s1")
			defer c.wg.Wait()
			c.intercept = func(_ string, command comms.Command) comms.Event {
				if ping, ok := command.(comms.Ping); ok {
					return comms.PongEvent(ping)
				}
				return nil
			}
			var connected atomic.Bool
			s, err := client.Connect(t.Context(), client.Options{Routers: []string{"router"}, User: "ada",
				Dial: func(ctx context.Context, addr string) (net.Conn, error) {
					if connected.Swap(true) {
						return c.pipe(test.router.serve), nil
					}
					return dial(ctx, addr)
				}})
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			_, err = s.Upload(t.Context(), client.Upload{Room: "go", Name: "a", Content: bytes.NewReader(make([]byte, 200<<10))})
			if (err != nil) != test.stalls || err != nil && !strings.Contains(err.Error(), "no progress") {
				t.Errorf("%+v: got %v, want a stall: %t", test.router, err, test.stalls)
			}
		})
	}
}
