package jetstreamlog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/roomlogtest"
)

func TestConformanceWithNarrowFence(t *testing.T) {
	t.Parallel()
	impl := implementationAt(natstest.Start(t, natstest.Config{}).URL())
	open := impl.Open
	impl.Processes = false
	impl.Open = func(spec string) (roomlog.Log, error) {
		l, err := open(spec)
		if err == nil {
			l.(retryLog).hasVersion4.Store(true) // the suite expects a new log to report version 2
		}
		return l, err
	}
	roomlogtest.Test(t, impl)
}

// editMessages posts and edits n messages in the empty room "go" of partition 0, and returns the room's newest
// sequence.
func editMessages(t testing.TB, l *Log, n int) (head uint64) {
	t.Helper()
	for ; n > 0; n -= 500 {
		var posted, edited []roomlog.Record
		for range min(n, 500) {
			head++
			r := record("go", head)
			posted = append(posted, r)
			r.Epoch = 1
			edited = append(edited, r.WithText("edited"))
		}
		head++
		err := errors.Join(l.Append(t.Context(), 0, 1, posted), l.Append(t.Context(), 0, 1, append(edited, record("go", head))))
		if err == nil { // empty the erasure list, as Erase would after several minutes
			list, _ := l.erasureListMessage(l.partitions[0], erasureList{}, message{})
			err = l.publishAuxiliary(t.Context(), l.partitions[0], list)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return head
}

func TestAgedPartitionUpgradesOnceAllNodesSupportIt(t *testing.T) {
	t.Parallel()
	url := natstest.Start(t, natstest.Config{}).URL()
	for name, c := range map[string]struct{ edits, node, want int }{
		"few edits":     {agedPartitionSingles - 1, roomlog.Version4, roomlog.VersionFacts},
		"an older node": {agedPartitionSingles, roomlog.VersionCuts, roomlog.VersionFacts},
		"many edits":    {agedPartitionSingles, roomlog.Version4, roomlog.Version4},
	} {
		l, ctx := openOwned(t, url), t.Context()
		if err := l.Register(ctx, roomlog.Process{Name: "s2", Boot: "b2", Version: c.node}); err != nil {
			t.Fatal(err)
		}
		head := editMessages(t, l.Log, c.edits)
		for range ageCheckRecords {
			head++
			if err := l.Append(ctx, 0, 1, []roomlog.Record{record("go", head)}); err != nil {
				t.Fatal(err)
			}
		}
		version, err := l.Version(ctx)
		owner, ownerErr := l.readOwner(ctx, l.partitions[0])
		if err != nil || ownerErr != nil || version != c.want || owner.narrow != (c.want == roomlog.Version4) || owner.Epoch != 1 {
			t.Errorf("%s: version %d, %v; owner %+v, %v; want version %d", name, version, err, owner, ownerErr, c.want)
		}
	}
}

// olderNode writes to partition 0 as release ff2c34e2 does, which knows only the wide fence.
type olderNode struct {
	*Log
	ownerSeq, newest uint64 // stream sequences that it saw last
}

// readOwner fails if ff2c34e2 would refuse to use the owner record.
func (n *olderNode) readOwner(ctx context.Context) error {
	p := n.partitions[0]
	m, err := n.getFromLeader(ctx, p.stream, getMessageRequest{LastFor: p.ownerSubject})
	if err == nil {
		err = json.Unmarshal(m.data, &ownerRecord{})
	}
	if err == nil {
		n.ownerSeq = m.streamSeq
		n.newest, err = n.newestSeq(ctx, p, false)
	}
	return err
}

// setTopic makes a write that ends outside the narrow fence.
func (n *olderNode) setTopic(ctx context.Context) error {
	p := n.partitions[0]
	m := nats.NewMsg(topicSubject(p, "go"))
	expectNewest(m, p.filter, n.newest)
	at, err := n.publish(ctx, write{stream: p.stream, msgs: []*nats.Msg{m}, findOutcome: func(context.Context, uint64) (uint64, bool, error) {
		return 0, false, roomlog.ErrNoAnswer
	}})
	if err == nil {
		n.newest = at
	}
	return err
}

// takeOver replaces the owner record that the node read last.
func (n *olderNode) takeOver(ctx context.Context) error {
	_, err := n.overwriteOwner(ctx, n.partitions[0], &ownerAt{streamSeq: n.ownerSeq}, roomlog.Owner{Epoch: 99, Name: "old", Boot: "old"}, false)
	return err
}

// A node of an earlier release may still have the log open after the upgrade, for example because it was frozen.
func TestMixedVersionsStayFenced(t *testing.T) {
	t.Parallel()
	url := natstest.Start(t, natstest.Config{}).URL()
	for name, narrow := range map[string]func(context.Context, retryLog) error{
		"by a takeover": func(ctx context.Context, l retryLog) error {
			_, err := l.Acquire(ctx, 0, roomlog.Owner{Epoch: 1, Boot: "b1"}, roomlog.Owner{Name: "s2", Boot: "b2"})
			return err
		},
		"by the owner": func(ctx context.Context, l retryLog) error {
			return l.Append(ctx, 0, 1, []roomlog.Record{record("go", 1)})
		},
	} {
		l, ctx := openOwned(t, url), t.Context()
		old := &olderNode{Log: mustOpen(t, Options{URL: url, Cluster: l.cluster, Partitions: 2}).Log}
		if err := errors.Join(old.readOwner(ctx), old.setTopic(ctx), roomlog.RequireVersion(ctx, l, roomlog.Version4), old.setTopic(ctx), narrow(ctx, l)); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if err := old.setTopic(ctx); !errors.Is(err, errStale) {
			t.Errorf("%s: the older node's write: got %v, want it rejected as stale", name, err)
		}
		if err := old.takeOver(ctx); !errors.Is(err, errStale) {
			t.Errorf("%s: the older node's takeover: got %v, want it rejected as stale", name, err)
		}
		if err := old.readOwner(ctx); err == nil {
			t.Errorf("%s: the older node can read the owner record, and so could write with the wide fence", name)
		}
		owner, err := l.Owner(ctx, 0)
		if err := errors.Join(err, l.Release(ctx, 0, owner.Epoch, roomlog.Release{})); err != nil || old.readOwner(ctx) == nil {
			t.Errorf("%s: release: %v, or the older node can read the released record", name, err)
		}
	}
}

// A write that ends outside the narrow fence must still make its own delayed copy stale.
func TestEveryWriteAdvancesNarrowFence(t *testing.T) {
	t.Parallel()
	l, ctx := openOwned(t, natstest.Start(t, natstest.Config{}).URL()), t.Context()
	p := l.partitions[0]
	if err := errors.Join(roomlog.RequireVersion(ctx, l, roomlog.Version4), l.Append(ctx, 0, 1, []roomlog.Record{record("go", 1)})); err != nil {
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
	l := openOwned(t, url)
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
