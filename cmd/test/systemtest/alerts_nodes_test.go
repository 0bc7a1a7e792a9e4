package systemtest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"
)

// shardCountRule returns the example rule from the monitoring README, adapted to n shards.
func shardCountRule(t *testing.T, n int) string {
	t.Helper()
	_, wanted := monitoringExamples(t)
	return strings.Replace(wanted, `"3"`, fmt.Sprintf(`"%d"`, n), 1)
}

// TestLongAlertsOfNodesThatFailToRestart simulates a failed upgrade: nodes shut down cleanly, then refuse to start.
func TestLongAlertsOfNodesThatFailToRestart(t *testing.T) {
	testlevel.Long(t)
	requirePromtool(t)
	t.Parallel()
	dir := t.TempDir()
	s1, s2, r1, r2 := startShard(t, dir, "s1"), startShard(t, dir, "s2"), startRouter(t, dir), startRouter(t, dir)
	newer := t.TempDir()
	if err := os.WriteFile(filepath.Join(newer, "cluster.json"), []byte(`{"identity":"x","schema":99}`), 0o600); err != nil {
		t.Fatal(err)
	}
	refuses := func(p *process, args ...string) {
		t.Helper()
		p.signal(syscall.SIGTERM)
		<-p.exited
		if _, errs, code := px(append(args, "--data", newer, "--gossip", "127.0.0.1:0", "--listen", "127.0.0.1:0")...); code != exitFailed {
			t.Fatalf("px %s exited with %d: %s", args, code, errs)
		}
	}
	now := func() replay {
		r := replayOf(repeatScrape(longestWait, scrape{"r1": metricsOf(r1), "r2": metricsOf(r2)}))
		r.moreRules = shardCountRule(t, 2)
		return r
	}
	awaitHealthyMetrics(t, r1, 2)
	awaitAlerts(t, func() replay { // With another job name, no rule would see its routers.
		return replay{jobs: map[string]recording{"chat": now().jobs["px"]}, every: time.Minute}
	}, "PxAllRoutersDown")
	refuses(s2, "shard", "--name", "s2")
	awaitHealthyMetrics(t, r1, 1)
	awaitAlerts(t, now, "PxTooFewShards")
	refuses(r2, "router", "--http", "")
	awaitAlerts(t, now, "PxTooFewShards", "PxRouterDown")
	refuses(s1, "shard", "--name", "s1")
	awaitAlerts(t, now, "PxTooFewShards", "PxRouterDown", "PxNotReady")
	refuses(r1, "router", "--http", "")
	awaitAlerts(t, now, "PxAllRoutersDown")
}

// TestLongAlertsOfRestartLoop checks that five restarts fire the alert even though the node is up at
// every scrape, and that four do not.
func TestLongAlertsOfRestartLoop(t *testing.T) {
	testlevel.Long(t)
	requirePromtool(t)
	t.Parallel()
	for _, role := range []string{"shard", "router"} {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			members := map[string]*process{"shard": startShard(t, dir, "s1"), "router": startRouter(t, dir)}
			var scrapes recording
			for starts := 0; ; starts++ {
				scrapes = append(scrapes, repeatScrape(time.Minute, scrape{"r1": awaitHealthyMetrics(t, members["router"], 1)})...)
				if starts == 4 {
					checkNoAlerts(t, scrapes)
				} else if starts == 5 {
					break
				}
				members[role].kill()
				if role == "shard" {
					members[role] = startShard(t, dir, "s1")
				} else {
					members[role] = startRouter(t, dir)
				}
			}
			r := replayOf(scrapes)
			r.queries = firing("PxMemberRestarts")
			if err := r.run(t); err != nil {
				t.Error(err)
			}
		})
	}
}
