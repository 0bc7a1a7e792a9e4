package jetstreamlog

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// BenchmarkAppendAfterEdits compares the median time of an append in a new partition with that after 50,000 edited
// messages, with either fence. The three logs take turns on the same servers, so that other load affects them equally.
func BenchmarkAppendAfterEdits(b *testing.B) {
	for _, n := range []int{1, 3} {
		b.Run(fmt.Sprintf("servers=%d", n), func(b *testing.B) {
			url := natstest.URLs(natstest.StartCluster(b, n))
			fresh, aged, wide := newTimedLog(b, url, 0, roomlog.Version4), newTimedLog(b, url, 50_000, roomlog.Version4), newTimedLog(b, url, 50_000, roomlog.VersionCuts)
			for b.Loop() {
				for _, l := range []*timedLog{fresh, aged, wide} {
					l.appendSome(b)
				}
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(fresh.median()/1e3, "new-us")
			b.ReportMetric(aged.median()/fresh.median(), "aged/new")
			b.ReportMetric(wide.median()/fresh.median(), "aged-wide/new")
		})
	}
}

// timedLog is a log that records the duration of its appends.
type timedLog struct {
	log  *Log
	head uint64
	took []time.Duration
}

// newTimedLog returns a log with the given number of edited messages, in which a node that supports nodeVersion is
// registered.
func newTimedLog(b *testing.B, url string, edits, nodeVersion int) *timedLog {
	l, ctx := mustOpen(b, Options{URL: url, Cluster: fmt.Sprintf("b%d", clusterCount.Add(1)), Partitions: 1}), b.Context()
	_, err := l.Acquire(ctx, 0, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "b1"})
	err = errors.Join(err, l.Register(ctx, roomlog.Process{Name: "s2", Boot: "b2", Version: nodeVersion}),
		l.Append(ctx, 0, 1, []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated}}))
	if err != nil {
		b.Fatal(err)
	}
	return &timedLog{log: l.Log, head: editMessages(b, l.Log, edits)}
}

// appendSome times a few consecutive appends.
func (l *timedLog) appendSome(b *testing.B) {
	for range 10 {
		l.head++
		start := time.Now()
		if err := l.log.Append(b.Context(), 0, 1, []roomlog.Record{record("go", l.head)}); err != nil {
			b.Fatal(err)
		}
		l.took = append(l.took, time.Since(start))
	}
}

// median returns the median duration of an append in nanoseconds.
func (l *timedLog) median() float64 {
	slices.Sort(l.took)
	return float64(l.took[len(l.took)/2])
}
