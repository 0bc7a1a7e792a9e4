package jetstreamlog

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// A write that ends outside the narrow fence must still make its own delayed copy stale.
func TestEveryWriteAdvancesNarrowFence(t *testing.T) {
	t.Parallel()
	l, ctx := openOwned(t, natstest.Start(t, natstest.Config{}).URL()), t.Context()
	p := l.partitions[0]
	if err := l.Append(ctx, 0, 1, []roomlog.Record{record("go", 1)}); err != nil {
		t.Fatal(err)
	}
	before := p.newestSeq
	if err := l.publishAuxiliary(ctx, p, nats.NewMsg(topicSubject(p, "go"))); err != nil {
		t.Fatal(err)
	}
	p.newestSeq = before
	if err := l.publishAuxiliary(ctx, p, nats.NewMsg(topicSubject(p, "go"))); !errors.Is(err, errStale) {
		t.Errorf("the copy: got %v, want it rejected as stale", err)
	}
}

// Two nodes compete for a partition on three servers while the fence changes. Only one of them learns of the upgrade
// from the log's version.
func TestTakeoversAcrossFenceChangeLoseNothing(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("starts three servers")
	}
	url := natstest.URLs(natstest.StartCluster(t, 3))
	l := mustOpen(t, Options{URL: url, Cluster: fmt.Sprintf("f%d", clusterCount.Add(1)), Partitions: 2})
	err := l.SetVersion(t.Context(), roomlog.VersionFacts)
	if err == nil {
		_, err = l.Acquire(t.Context(), 0, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "b1"})
	}
	if err := errors.Join(err, l.Append(t.Context(), 0, 1, []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated}})); err != nil {
		t.Fatal(err)
	}
	other := mustOpen(t, Options{URL: url, Cluster: l.cluster, Partitions: 2})
	ctx, cancel := context.WithCancel(t.Context())
	c := &contest{pace: time.Millisecond, acked: map[uint64]string{}, rejected: map[string]bool{}}
	var writers sync.WaitGroup
	stop := func() { cancel(); writers.Wait() }
	defer stop()
	writers.Go(func() { c.contend(ctx, l.Log, 0, "ada") })
	writers.Go(func() { c.contend(ctx, other.Log, 0, "hopper") })
	awaitFenced := func(n int) {
		c.locked(func() { n += c.fenced })
		testwait.Within(t, fmt.Sprint(n, " fenced appends"), 2*time.Minute, func() (done bool) {
			c.locked(func() { done = c.fenced >= n })
			return done
		})
	}
	awaitFenced(2)
	if err := roomlog.RequireVersion(ctx, l, roomlog.Version4); err != nil {
		t.Fatal(err)
	}
	awaitFenced(6)
	stop()
	if owner, err := other.readOwner(t.Context(), other.partitions[0]); err != nil || !owner.narrow {
		t.Errorf("owner %+v, %v; want the narrow fence", owner, err)
	}
	c.check(t, mustOpen(t, Options{URL: url, Cluster: l.cluster, Partitions: 2}), 0)
}
