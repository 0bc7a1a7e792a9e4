package systemtest

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// probeAsStranger keeps asking a router for its rooms until stop is called, which returns the number of connections
// that it greeted. A response with anything confidential, or a login, fails the test.
func probeAsStranger(t *testing.T, addr string) (stop func() int64) {
	ctx, cancel := context.WithCancel(t.Context())
	var greetings atomic.Int64
	var prober sync.WaitGroup
	prober.Go(func() {
		for ; ctx.Err() == nil; sleep(ctx, 2*time.Millisecond) {
			nc, err := net.Dial("tcp", addr)
			if err != nil {
				continue
			}
			conn := comms.NewClientConn(nc)
			err = conn.WriteCommand(comms.ListRooms{}, comms.Hello{Version: comms.Version, User: "gus"}, comms.ListRooms{}, comms.Quit{})
			for err == nil {
				var e comms.Event
				e, err = conn.ReadEvent()
				if _, greeted := e.(comms.LoginSuccessful); greeted {
					greetings.Add(1)
				}
				if _, admitted := e.(comms.Welcome); admitted || confidential.MatchString(fmt.Sprint(e)) {
					t.Errorf("a stranger got %+v", e)
				}
			}
			conn.Close()
		}
	})
	return func() int64 {
		cancel()
		prober.Wait()
		return greetings.Load()
	}
}

func TestLongPrivateServerStaysClosedDuringRestartAndRotation(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	dir, home, addr := t.TempDir(), t.TempDir(), freeAddr(t)
	startShard(t, dir, "s1")
	routerArgs := []string{"router", "--data", dir, "--gossip", "127.0.0.1:0", "--listen", addr, "--http", "off"}
	router := start(t, routerArgs...)
	drainEvents(connectWithKey(t, "zelda", newKey(t), addr))
	run := func(want string, args ...string) {
		t.Helper()
		awaitOutput(t, home, 0, want, append(args, "--router", addr, "--data", dir)...)
	}
	awaitOutput(t, home, 0, "", "create", "--router", addr, "--topic", "takeover", "merger")
	guest := connectTo(t, "gus", addr)
	run("", "access", "private")
	began := time.Now()
	awaitRevocation(t, guest)
	t.Logf("the guest was disconnected after %v", time.Since(began))

	stop := probeAsStranger(t, addr)
	for range 2 {
		router.kill()
		router = start(t, routerArgs...)
		run("merger", "rooms")
	}
	run("", "secret", "rotate")
	run("access: private", "access")
	if stop() == 0 {
		t.Error("the stranger never reached the router")
	}
}
