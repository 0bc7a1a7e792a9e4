package systemtest

import (
	"encoding/json"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/load/stress"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// BenchmarkStorage puts the same load on one shard with SQLite, one NATS server and three. It reports the CPU time of
// the shard and the servers, per delivery and per message. Run it with -benchtime 1x.
func BenchmarkStorage(b *testing.B) {
	for _, log := range []struct {
		name    string
		servers int
	}{{"SQLite", 0}, {"JetStream", 1}, {"JetStreamOfThree", 3}} {
		for _, profile := range []string{"rooms", "small"} {
			b.Run(log.name+"/"+profile, func(b *testing.B) {
				var servers []*natstest.Server
				if log.servers > 0 {
					servers = natstest.StartCluster(b, log.servers)
					b.Setenv("PX_STORE", natstest.URLs(servers))
				}
				dir := b.TempDir()
				startShard(b, dir, "s1")
				router := startRouter(b, dir).addr("client")
				theirs := func() (used time.Duration) {
					for _, s := range servers {
						used += s.CPU(b)
					}
					return used
				}
				before := theirs()
				out, errs, code := px("stress", profile, "--router", router, "--warmup", "1s", "--duration", "5s", "--json")
				nats := theirs() - before
				var r stress.Result
				if err := json.Unmarshal([]byte(out), &r); err != nil || code != 0 {
					b.Fatalf("exit code %d, %v: %s", code, err, errs)
				}
				us := float64(nats.Microseconds())
				b.ReportMetric(r.CPU, "px-us/delivery")
				b.ReportMetric(us/float64(r.Delivered), "nats-us/delivery")
				b.ReportMetric(r.CPU*float64(r.Delivered)/float64(r.Sent), "px-us/message")
				b.ReportMetric(us/float64(r.Sent), "nats-us/message")
				b.ReportMetric(r.PerSecond, "deliveries/s")
				b.ReportMetric(0, "ns/op")
			})
		}
	}
}
