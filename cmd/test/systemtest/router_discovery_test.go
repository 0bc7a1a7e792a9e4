package systemtest

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/client"
)

// awaitRouter reads events until the session uses a router whose address satisfies want.
func awaitRouter(ctx context.Context, s *client.Session, want func(addr string) bool) bool {
	for {
		select {
		case e := <-s.Events():
			if link, ok := e.(client.RouterLink); ok && link.Up && want(link.Addr) {
				return true
			}
		case <-ctx.Done():
			return false
		}
	}
}

// The sessions connect before the second router starts, as they do when a cluster grows.
func TestSessionsSpreadOverRoutersAndLeaveAFrozenOne(t *testing.T) {
	if testing.Short() {
		t.Skip("starts several processes")
	}
	t.Parallel()
	ctx, dir := testContext(t), t.TempDir()
	startShard(t, dir, "s1")
	first := startNamedRouter(t, dir, "r1", "127.0.0.1:0")
	const sessions = 24 // The chance that none moves is 2^-24.
	all, moved := []*client.Session{}, make(chan bool, sessions)
	watching, stopWatching := context.WithCancel(ctx)
	defer stopWatching()
	for i := range sessions {
		s, err := client.Connect(ctx, client.Options{Routers: []string{first.addr("client")}, User: fmt.Sprint("bot", i)})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		all = append(all, s)
		go func() {
			moved <- awaitRouter(watching, s, func(addr string) bool { return addr != first.addr("client") })
		}()
	}
	startNamedRouter(t, dir, "r2", "127.0.0.1:0")
	if !<-moved {
		t.Fatal("no session moved to the second router")
	}
	first.signal(syscall.SIGSTOP)
	awaitState(t, first, 'T')
	began, joined := time.Now(), make(chan error, sessions)
	for _, s := range all {
		go func() { joined <- s.Join(ctx, "general", nil) }()
	}
	for range all {
		if err := <-joined; err != nil {
			t.Error(err)
		}
	}
	t.Logf("all sessions joined a room %v after the freeze", time.Since(began))
}

func TestCommandsOutliveTheirOnlyRouter(t *testing.T) {
	if testing.Short() {
		t.Skip("starts several processes")
	}
	t.Parallel()
	dir, home, given := t.TempDir(), t.TempDir(), freeAddr(t)
	routerAt := func(dir string) *process {
		return startNamedRouter(t, dir, "r1", given)
	}
	startShard(t, dir, "s1")
	remembered := startNamedRouter(t, dir, "r2", "127.0.0.1:0")
	second := remembered.addr("client")
	first := routerAt(dir)
	awaitOutput(t, home, 0, second, "status", "--router", given)
	awaitOutput(t, home, 0, "", "user", "register", "--router", given, "ada")
	first.kill()

	awaitOutput(t, home, 0, "", "send", "--router", given, "--user", "ada", "--room", "general", "still here")
	if got := storedTexts(t, second, "general", 1); !slices.Equal(got, []string{"still here"}) {
		t.Errorf("stored %q", got)
	}

	// Another cluster at the given address is used only once no remembered router responds.
	other := t.TempDir()
	startShard(t, other, "other")
	routerAt(other)
	awaitOutput(t, home, 0, "served by s1", "where", "--router", given, "general")
	remembered.kill()
	awaitOutput(t, home, 0, "served by other", "where", "--router", given, "general")
}

func startNamedRouter(t *testing.T, dir, name, addr string) *process {
	return start(t, "router", "--name", name, "--data", dir, "--listen", addr, "--http", "127.0.0.1:0", "--gossip", "127.0.0.1:0")
}
