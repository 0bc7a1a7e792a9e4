package jetstreamlog

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// BenchmarkBeat measures one heartbeat that reads the registry.
func BenchmarkBeat(b *testing.B) {
	benchmarkHeartbeat(b, func(l *Log, boot string) error {
		_, err := l.Beat(b.Context(), boot, nil)
		return err
	})
}

// BenchmarkRenew measures one heartbeat that does not read the registry.
func BenchmarkRenew(b *testing.B) {
	benchmarkHeartbeat(b, func(l *Log, boot string) error {
		_, err := l.Renew(b.Context(), boot)
		return err
	})
}

// benchmarkHeartbeat measures beat on three servers, for several registry sizes. It reports the bytes received, and
// the CPU time of the node and of the servers.
func benchmarkHeartbeat(b *testing.B, beat func(l *Log, boot string) error) {
	servers := natstest.StartCluster(b, 3)
	used := func(b *testing.B) (own, ofServers time.Duration) {
		var u syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
			b.Fatal(err)
		}
		for _, s := range servers {
			ofServers += s.CPU(b)
		}
		return time.Duration(u.Utime.Nano() + u.Stime.Nano()), ofServers
	}
	boot := func(i int) string { return fmt.Sprintf("1700000000000-%08x", i) }
	for _, members := range []int{50, 200, 1000} {
		b.Run(fmt.Sprint(members), func(b *testing.B) {
			l, err := openUnsynced(Options{URL: natstest.URLs(servers), Cluster: fmt.Sprintf("b%d", clusterCount.Add(1)), Partitions: 1})
			if err != nil {
				b.Fatal(err)
			}
			defer l.Close()
			for i := range members {
				p := roomlog.Process{Name: fmt.Sprint("s", i), Boot: boot(i), Role: "shard", Client: "10.0.0.100:8081", OS: roomlog.ThisProcess(), Alone: true, Version: Schema}
				if err := l.Register(b.Context(), p); err != nil {
					b.Fatal(err)
				}
			}
			received := l.nc.Stats().InBytes
			ownBefore, serversBefore := used(b)
			for i := 0; b.Loop(); i++ {
				if err := beat(l, boot(i%members)); err != nil {
					b.Fatal(err)
				}
			}
			own, ofServers := used(b)
			b.ReportMetric(float64(l.nc.Stats().InBytes-received)/float64(b.N), "received-B/op")
			b.ReportMetric(float64((own-ownBefore).Microseconds())/float64(b.N), "member-cpu-us/op")
			b.ReportMetric(float64((ofServers-serversBefore).Microseconds())/float64(b.N), "servers-cpu-us/op")
		})
	}
}
