package app

import (
	"cmp"
	"context"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"positivity-exchange/client/tui/top"
	"positivity-exchange/cmd/internal/load/stress"
	"positivity-exchange/comms"
)

// BenchmarkCostOfTop reports how much extra CPU time an idle cluster of PX_SIM_MEMBERS nodes (default 20) uses while
// px top runs, including that of px top.
//
// With PX_SIM_MEMBERS=208, which takes 5 minutes, px top adds 1%. One refresh takes 76 ms, or 10 ms with 18 shards.
func BenchmarkCostOfTop(b *testing.B) {
	b.Setenv("PX_SIM_MEMBERS", cmp.Or(os.Getenv("PX_SIM_MEMBERS"), "20"))
	// The simulated clock requires a *testing.T, which a benchmark gets only from RunTests.
	simulation := []testing.InternalTest{{Name: "Simulation", F: func(t *testing.T) { measureTop(t, b) }}}
	matchAll := func(_, _ string) (bool, error) { return true, nil }
	for b.Loop() {
		if !testing.RunTests(matchAll, simulation) {
			b.FailNow()
		}
	}
}

// measureTop reports its results to b. One refresh costs less than the noise, so every second interval has many
// refreshes and the difference is divided by their number.
func measureTop(t *testing.T, b *testing.B) {
	const turns, refreshes = 5, 50
	simulateLarge(t, func(l *largeCluster) {
		l.connectUsers(200)
		host, router := l.network.Host(), l.members[l.routers[0]].client
		dial := func(ctx context.Context, addr string) (net.Conn, error) { return host.Dial(ctx, addr) }
		var report comms.StatusReport
		opts := top.Options{Fetch: func(ctx context.Context, focus comms.Focus) (comms.StatusReport, error) {
			answer, err := AskAsOperator(ctx, dial, router, make([]byte, 32), comms.Status{Focus: &focus})
			report, _ = answer.(comms.StatusReport)
			return report, err
		}}
		refresh := func() {
			if err := top.Print(context.Background(), opts, io.Discard, 160); err != nil || len(report.Activity.Shards) != len(l.shards) {
				l.t.Fatalf("not all shards are shown: %v", err)
			}
		}
		refresh()
		pause := top.RefreshInterval(report)
		spend := func(refreshes int) time.Duration {
			end := time.Now().Add(pause)
			before, _ := stress.UsageOf([]int{os.Getpid()})
			for range refreshes {
				refresh()
			}
			if time.Now().After(end) {
				l.t.Fatal("the refreshes do not fit into one interval")
			}
			time.Sleep(time.Until(end))
			after, err := stress.UsageOf([]int{os.Getpid()})
			if err != nil {
				l.t.Skip(err)
			}
			return after.CPU - before.CPU
		}
		var without, with time.Duration // sums, because a garbage collection doubles an interval's cost
		for range turns {
			closed, open := spend(0), spend(refreshes)
			without, with = without+closed, with+open
			l.t.Logf("%s of the cluster take %s, and with %d looks %s", pause, closed, refreshes, open)
		}
		extra := (with - without) / refreshes
		b.ReportMetric(float64(extra/turns), "ns/op")
		b.ReportMetric(100*float64(extra)/float64(without), "%-more-CPU")
	})
}
