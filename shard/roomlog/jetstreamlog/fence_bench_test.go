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

// BenchmarkAppendAfterEdits compares the median time of an append after 50,000 edited messages with that in a new
// partition, for either fence. The two partitions share a stream, and so a leader, and take turns, so that other load
// affects them equally.
func BenchmarkAppendAfterEdits(b *testing.B) {
	for _, n := range []int{1, 3} {
		b.Run(fmt.Sprintf("servers=%d", n), func(b *testing.B) {
			url := natstest.URLs(natstest.StartCluster(b, n))
			fresh, aged := newTimedPartitions(b, url, roomlog.Version4)
			freshWide, agedWide := newTimedPartitions(b, url, roomlog.VersionCuts)
			for b.Loop() {
				for _, p := range []*timedPartition{fresh, aged, freshWide, agedWide} {
					p.appendSome(b)
				}
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(fresh.median()/1e3, "new-us")
			b.ReportMetric(aged.median()/fresh.median(), "aged/new")
			b.ReportMetric(agedWide.median()/freshWide.median(), "wide-aged/new")
		})
	}
}

// timedPartition records the duration of the appends to a partition.
type timedPartition struct {
	log    *Log
	number int
	head   uint64
	took   []time.Duration
}

// newTimedPartitions returns a new and an aged partition of a log in which a node that supports nodeVersion is
// registered.
func newTimedPartitions(b *testing.B, url string, nodeVersion int) (fresh, aged *timedPartition) {
	l, ctx := mustOpen(b, Options{URL: url, Cluster: fmt.Sprintf("b%d", clusterCount.Add(1)), Partitions: recordStreams + 1}), b.Context()
	err := l.Register(ctx, roomlog.Process{Name: "s2", Boot: "b2", Version: nodeVersion})
	for _, p := range []int{0, recordStreams} {
		_, acquireErr := l.Acquire(ctx, p, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "b1"})
		err = errors.Join(err, acquireErr, l.Append(ctx, p, 1, []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated}}))
	}
	if err != nil {
		b.Fatal(err)
	}
	return &timedPartition{log: l.Log, number: recordStreams}, &timedPartition{log: l.Log, head: editMessages(b, l.Log, 50_000)}
}

// appendSome times a few consecutive appends.
func (l *timedPartition) appendSome(b *testing.B) {
	for range 10 {
		l.head++
		start := time.Now()
		if err := l.log.Append(b.Context(), l.number, 1, []roomlog.Record{record("go", l.head)}); err != nil {
			b.Fatal(err)
		}
		l.took = append(l.took, time.Since(start))
	}
}

// median returns the median duration of an append in nanoseconds.
func (l *timedPartition) median() float64 {
	slices.Sort(l.took)
	return float64(l.took[len(l.took)/2])
}
