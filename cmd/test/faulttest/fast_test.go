package faulttest

import (
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	"positivity-exchange/resources/contain/containtest"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// buildDir is where px is built on first use: once as released, and once with failpoints, which requires recompiling
// most of it.
var (
	buildDir         string
	px               = sync.OnceValues(func() (string, error) { return Build(buildDir) })
	pxWithClock      = sync.OnceValues(func() (string, error) { return BuildWithClock(buildDir) })
	pxWithFailpoints = sync.OnceValues(func() (string, error) { return Build(buildDir, "failpoint") })
)

func TestMain(m *testing.M) {
	natstest.Main()
	os.Exit(testMain(m))
}

func testMain(m *testing.M) int {
	var err error
	if buildDir, err = os.MkdirTemp("", "px-faulttest-"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(buildDir)
	return containtest.ExitCode(buildDir, m.Run())
}

// smallLoad is a load that two CPUs handle easily.
var smallLoad = LoadOptions{Rooms: 8, HotWriters: 8, Every: 150 * time.Millisecond}

// fast runs the named nemeses one after another in one cluster.
func fast(t *testing.T, plan Plan, nemeses ...string) {
	t.Helper()
	if plan.Load == (LoadOptions{}) {
		plan.Load = smallLoad
	}
	plan.Between = 2 * time.Second
	plan.SkipLimits = raceEnabled // the race detector slows the writers, not the cluster
	plan.Build, plan.Phases = pxWithFailpoints, SequentialSchedule(plan.Seed, nemeses...)
	if brief() {
		plan.Build = px
	}
	plan.Replay = fmt.Sprintf("PX_FAULTS=1 go test ./cmd/test/faulttest -run %s -v", t.Name())
	Execute(t, plan)
}

// brief reports whether to run at most one nemesis. The whole tier takes minutes and needs the CPUs to itself, so it
// runs only on request (PX_FAULTS=1), as in .ci/run.
func brief() bool { return testing.Short() || os.Getenv("PX_FAULTS") == "" }

// minimalLoad is a smaller load, which leaves CPU time for network and disk faults.
var minimalLoad = LoadOptions{Rooms: 6, HotWriters: 6, Every: 150 * time.Millisecond}

// TestFast runs most nemeses once, with fixed seeds, and skips those that this machine or user cannot run. With
// -parallel 3 it takes about four minutes on two CPUs. Under the race detector it runs one nemesis, to check the
// test's own code.
func TestFast(t *testing.T) {
	if brief() && !raceEnabled {
		t.Skip("takes long: set PX_FAULTS=1")
	}
	t.Run("beside", func(t *testing.T) {
		t.Run("kills", func(t *testing.T) {
			t.Parallel()
			kills := []string{"kill", "kill-before", "kill-inside", "kill-after", "kill-acquiring", "kill-releasing", "kill-again", "kill-two", "restart", "restart-there"}
			if brief() {
				kills = kills[:1]
			}
			fast(t, Plan{Seed: 1}, kills...)
		})
		if brief() {
			return
		}
		// The longest subtests come first.
		t.Run("zombies", func(t *testing.T) {
			t.Parallel()
			fast(t, Plan{Seed: 2}, "zombie", "zombie-before", "zombie-inside", "zombie-acquiring", "zombie-releasing", "zombie-quiet", "restart-frozen")
		})
		t.Run("hand-overs", func(t *testing.T) {
			t.Parallel()
			var names []string
			for _, n := range handOverNemeses() {
				names = append(names, n.Name)
			}
			fast(t, Plan{Seed: 9}, names...)
		})
		t.Run("nats", func(t *testing.T) {
			t.Parallel()
			fast(t, Plan{Seed: 4, NATS: 3}, "drain", "kill-before", "zombie-before", "nats", "nats-and-shard")
		})
		t.Run("moves", func(t *testing.T) {
			t.Parallel()
			fast(t, Plan{Seed: 8}, "rolling", "join", "drain-command", "twin", "secret")
		})
		t.Run("disk", func(t *testing.T) {
			t.Parallel()
			// On a busy machine, the nodes may wait out both network faults. The drain always moves rooms.
			plan := Plan{Seed: 6, Load: minimalLoad, Cluster: Options{Site: newSite(t), DiskSize: diskSize}}
			fast(t, plan, "disk-full", "disk-stall", "alone", "gossip-cut", "drain")
		})
		t.Run("log", func(t *testing.T) {
			t.Parallel()
			fast(t, Plan{Seed: 7, Load: minimalLoad, NATS: 1, Cluster: Options{Site: newSite(t)}}, "log-cut", "slow-link", "slow-log", "swizzle")
		})
		t.Run("up", func(t *testing.T) {
			t.Parallel()
			fast(t, Plan{Seed: 5, MinMoves: -1, Cluster: Options{Up: true}}, "suspend")
		})
		t.Run("up-and-shard", func(t *testing.T) {
			t.Parallel()
			fast(t, Plan{Seed: 10, Cluster: Options{Up: true, SeparateShard: true}}, "suspend-beside", "suspend-inside")
		})
	})
	if brief() {
		return
	}
	// This subtest fails if a briefly unresponsive shard is declared dead, so it must not run in parallel with
	// another cluster's load.
	t.Run("calm", func(t *testing.T) {
		plan := Plan{Seed: 3}
		if site, err := NewSite(); err == nil {
			plan.Cluster.Site = site
		}
		fast(t, plan, "stops", "slow", "loss-20", "router", "routers", "drain")
	})
}
