package main

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testwait"
)

// TestMain isolates the commands, which run in this process, from the developer's own PX_ variables. The tests that
// run the px binary are in cmd/test/systemtest.
func TestMain(m *testing.M) {
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "PX_") {
			os.Unsetenv(name)
		}
	}
	os.Setenv("PX_REQUEST_TIMEOUT", "1m") // The default timeout is too short for a busy machine.
	os.Exit(m.Run())
}

// startCluster runs a router and two shards in this process until the test ends. It returns the router's address and
// the data directory.
func startCluster(t *testing.T) (router, dir string) {
	t.Helper()
	return startClusterWith(t, app.Config{})
}

// startClusterWith is like startCluster, with additional settings.
func startClusterWith(t *testing.T, cfg app.Config) (router, dir string) {
	t.Helper()
	testlevel.System(t)
	dir = t.TempDir()
	cfg.Name, cfg.Data, cfg.Listen, cfg.Gossip = "r1", dir, "127.0.0.1:0", "127.0.0.1:0"
	up, err := app.NewUp(cfg, 2)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() {
		done <- up.Run(ctx)
		cancel() // Unblock Ready if Run fails.
	}()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil && !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
	if err := up.Ready(ctx); err != nil {
		t.Fatal(err)
	}
	return up.Router.Self().Client, dir
}

// mustRun runs a px command in this process. It retries, because on a busy machine a new cluster may
// briefly reject account changes.
func mustRun(t *testing.T, args ...string) {
	t.Helper()
	testwait.Until(t, "success of px "+strings.Join(args, " "), func() bool {
		err := cmdline.Run(t.Context(), newApp(), append([]string{"px"}, args...))
		if err != nil {
			t.Log(err)
		}
		return err == nil
	})
}
