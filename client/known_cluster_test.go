package client_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/routercache"
	"positivity-exchange/comms"
)

// scriptedRouters answers hellos. The host of each address names the router's behaviour.
type scriptedRouters struct {
	began      time.Time
	running    sync.WaitGroup
	registered atomic.Bool // the new cluster has accepted a registration
}

func (r *scriptedRouters) dial(ctx context.Context, addr string) (net.Conn, error) {
	switch addr {
	case "down:1":
		return nil, syscall.ECONNREFUSED
	case "off:1":
		<-ctx.Done()
		return nil, ctx.Err()
	case "slow:1":
		time.Sleep(2 * time.Second)
	}
	near, far := net.Pipe()
	r.running.Go(func() {
		conn := comms.NewServerConn(far, time.Hour)
		defer conn.Close()
		command, _ := conn.ReadCommand()
		if hello, ok := command.(comms.Hello); ok {
			conn.WriteEvent(r.answer(addr, hello))
			io.Copy(io.Discard, far)
		}
	})
	return near, nil
}

func (r *scriptedRouters) answer(addr string, hello comms.Hello) comms.Event {
	cluster := "known"
	if strings.HasPrefix(addr, "new") {
		cluster = "new"
	}
	switch {
	case hello.Cluster != "" && hello.Cluster != cluster, addr == "new-closed:1":
		return comms.Error{Code: comms.CodeNotAllowed, Message: "not allowed", Cluster: cluster}
	case addr == "busy:1" && time.Since(r.began) < 45*time.Second:
		return comms.Error{Code: comms.CodeTooMany, Message: "too many connections"}
	case cluster == "new" && hello.Claim:
		r.registered.Store(true)
	}
	return comms.Welcome{Version: comms.Version, User: hello.User, Role: "router", Name: addr, Ticket: "ticket", Cluster: cluster}
}

func TestLoginPrefersTheKnownCluster(t *testing.T) {
	for _, test := range []struct {
		given, saved string
		timeout      time.Duration
		want         string
	}{
		{"new:1 up:1", "new:1 up:1", time.Minute, "known"},
		{"new:1", "new:1 up:1", time.Minute, "known"},
		{"new-closed:1", "new-closed:1 up:1", time.Minute, "known"},
		{"down:1 new:1 new:2", "down:1 off:1 up:1", time.Minute, "known"},
		{"new:1", "off:1 slow:1", time.Minute, "known"},
		{"new:1", "busy:1 down:1", time.Hour, "known"},
		{"new:1", "new:1 new:2 down:1", time.Minute, "new"},
		{"new:1 off:1", "new:1 off:1", time.Minute, "new"},
		{"new:1", "off:1", 2 * time.Second, "new"},
		{"new:1", "", time.Minute, "new"},
	} {
		for _, claim := range []bool{false, true} {
			t.Run(fmt.Sprint(test, claim), func(t *testing.T) {
				cache := filepath.Join(t.TempDir(), "routers.json")
				if err := (routercache.File{Cluster: "known", Routers: strings.Fields(test.saved)}).Write(cache); err != nil {
					t.Fatal(err)
				}
				synctest.Test(t, func(t *testing.T) {
					routers := &scriptedRouters{began: time.Now()}
					ctx, cancel := context.WithTimeout(t.Context(), test.timeout)
					defer cancel()
					var log strings.Builder
					s, err := client.Connect(ctx, client.Options{
						Routers: strings.Fields(test.given), RouterCache: cache, User: "ada", Claim: claim,
						Dial: routers.dial, Logger: slog.New(slog.NewTextHandler(&log, nil)),
					})
					if err != nil {
						t.Fatal(err)
					}
					got := s.Cluster()
					s.Close()
					routers.running.Wait()
					if got != test.want {
						t.Errorf("logged in to the %s cluster, want the %s one", got, test.want)
					}
					if warned := strings.Contains(log.String(), "known cluster"); warned != (test.want == "new") {
						t.Errorf("the log is %q", log.String())
					}
					if got, want := routers.registered.Load(), claim && test.want == "new"; got != want {
						t.Errorf("registered in the new cluster: %v, want %v", got, want)
					}
				})
				saved := routercache.Read(cache)
				if saved.Cluster != test.want || !slices.Equal(saved.Given, strings.Fields(test.given)) {
					t.Errorf("the cache is %+v", saved)
				}
			})
		}
	}
}
