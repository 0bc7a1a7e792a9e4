package jetstreamlog

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/roomlogtest"
)

// envInt returns the positive integer in an environment variable, or a default.
func envInt(name string, otherwise int) int {
	if n, err := strconv.Atoi(os.Getenv(name)); err == nil && n > 0 {
		return n
	}
	return otherwise
}

// leaderOf returns the server that leads a stream, or nil if there is no leader.
func leaderOf(ctx context.Context, l *Log, stream string, servers []*natstest.Server) *natstest.Server {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	s, err := l.js.Stream(ctx, stream)
	if err != nil || s.CachedInfo().Cluster == nil {
		return nil
	}
	i := slices.IndexFunc(servers, func(n *natstest.Server) bool { return n.Config.Name == s.CachedInfo().Cluster.Leader })
	if i < 0 {
		return nil
	}
	return servers[i]
}

// killLeaders kills and restarts a stream's leader n times, pausing for every before each kill. It returns the number
// of kills.
func killLeaders(ctx context.Context, t *testing.T, l *Log, stream string, servers []*natstest.Server, n int, every time.Duration) (killed int) {
	for killed < n && ctx.Err() == nil {
		if ctxtime.Sleep(ctx, every) != nil {
			break
		}
		leader := leaderOf(ctx, l, stream, servers)
		if leader == nil {
			continue
		}
		leader.Kill()
		if err := leader.Run(); err != nil {
			t.Error(err)
			break
		}
		killed++
	}
	return killed
}

// TestSoakConformanceOnThreeServers runs the suite on replicated streams. PX_NATS_KILL_EVERY=5 also kills the leader of
// the first partition's stream every 5 s, and PX_NATS_SHARE=1 runs the suite at full size.
func TestSoakConformanceOnThreeServers(t *testing.T) {
	testlevel.Soak(t)
	servers := natstest.StartCluster(t, 3)
	impl := implementationAt(natstest.URLs(servers))
	if every := envInt("PX_NATS_KILL_EVERY", 0); every > 0 {
		l := openOwned(t, natstest.URLs(servers))
		ctx, cancel := context.WithCancel(t.Context())
		var killer sync.WaitGroup
		killer.Go(func() {
			n := killLeaders(ctx, t, l.Log, l.partitions[0].stream, servers, 1<<30, time.Duration(every)*time.Second)
			t.Logf("%d leaders were killed", n)
		})
		defer killer.Wait()
		defer cancel()
	}
	roomlogtest.Test(t, impl)
}

// contest records the results of writers that compete for one partition.
type contest struct {
	pace time.Duration // delay between appends

	mu                                             sync.Mutex
	acked                                          map[uint64]string // sequence -> content
	rejected                                       map[string]bool   // content of records that must not be stored
	takeOvers, fenced, refused, unknown, staleHead int
	longestGap                                     time.Duration // longest gap between acknowledgements
	latest                                         time.Time
}

func (c *contest) locked(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

// contend repeatedly acquires the partition and appends until it is fenced.
func (c *contest) contend(ctx context.Context, l *Log, partition int, name string) {
	rng := rand.New(rand.NewPCG(uint64(len(name)), 7))
	for n := 0; ctx.Err() == nil; {
		from, err := l.Owner(ctx, partition)
		if err != nil {
			continue
		}
		own, err := l.Acquire(ctx, partition, from, roomlog.Owner{Name: name, Boot: name})
		if err != nil {
			continue
		}
		c.locked(func() { c.takeOvers++ })
		head, _, err := l.Head(ctx, partition, "go")
		if err != nil {
			continue
		}
		for seq := head.Seq; ctxtime.Sleep(ctx, c.pace) == nil; {
			batch := make([]roomlog.Record, 1+rng.IntN(8))
			for i := range batch {
				n++
				batch[i] = record("go", seq+uint64(i)+1)
				batch[i].Content = fmt.Sprintf("%s-%d", name, n)
			}
			err := l.Append(ctx, partition, own.Epoch, batch)
			c.locked(func() { c.recordResult(batch, err) })
			if err != nil && !errors.Is(err, roomlog.ErrRefused) {
				break // fenced or unknown outcome: acquire again and reread the head
			}
			if err == nil {
				seq += uint64(len(batch))
			}
		}
		if ctxtime.Sleep(ctx, time.Duration(100+rng.IntN(400))*time.Millisecond) != nil {
			return
		}
	}
}

func (c *contest) recordResult(batch []roomlog.Record, err error) {
	switch {
	case err == nil:
		if now := time.Now(); !c.latest.IsZero() {
			c.longestGap = max(c.longestGap, now.Sub(c.latest))
		}
		c.latest = time.Now()
		for _, r := range batch {
			c.acked[r.Seq] = r.Content
		}
		return
	case errors.Is(err, roomlog.ErrUnknown):
		c.unknown++
		return
	case errors.Is(err, roomlog.ErrFenced):
		c.fenced++
	case !errors.Is(err, roomlog.ErrNoAnswer):
		c.staleHead++ // sequences were based on a stale head
	default:
		c.refused++
	}
	for _, r := range batch {
		c.rejected[r.Content] = true
	}
}

// check reads the room from l and compares it with the recorded results.
func (c *contest) check(t *testing.T, l roomlog.Log, partition int) {
	t.Helper()
	seen := map[string]bool{}
	var next, epoch uint64 = 1, 0
	lost, doubled := 0, 0
	for {
		page, err := l.Read(t.Context(), partition, "go", next, 1000, 1<<30)
		if err != nil {
			t.Fatal(err)
		}
		if len(page) == 0 {
			break
		}
		for _, r := range page {
			if r.Seq != next || r.Epoch < epoch {
				t.Fatalf("sequence %d of epoch %d follows %d of %d", r.Seq, r.Epoch, next-1, epoch)
			}
			if want, ok := c.acked[r.Seq]; ok && want != r.Content {
				lost++
			}
			if seen[r.Content] {
				doubled++
			}
			if c.rejected[r.Content] {
				t.Errorf("sequence %d: %s was refused and is in", r.Seq, r.Content)
			}
			seen[r.Content] = true
			delete(c.acked, r.Seq)
			next, epoch = r.Seq+1, r.Epoch
		}
	}
	lost += len(c.acked)
	t.Logf("partition %d: %d records, %d take-overs, %d appends fenced, %d refused, %d unknown, %d lost, %d doubled; the longest pause is %s",
		partition, next-1, c.takeOvers, c.fenced, c.refused, c.unknown, lost, doubled, c.longestGap.Round(time.Millisecond))
	if c.staleHead > 0 {
		t.Errorf("partition %d: %d appends were numbered from a head that was not the newest", partition, c.staleHead)
	}
	if lost > 0 || doubled > 0 || next == 1 || c.takeOvers < 2 || c.fenced == 0 {
		t.Errorf("partition %d lost or duplicated records, or saw no contention", partition)
	}
}

// checkIsolatedLeaderIsDistrusted suspends all servers except the leader of partition 0. The log must soon stop
// trusting that leader's owner record, because the others might have a newer one.
func checkIsolatedLeaderIsDistrusted(t *testing.T, l *Log, servers []*natstest.Server) {
	t.Helper()
	var leader *natstest.Server
	for leader == nil {
		leader = leaderOf(t.Context(), l, l.partitions[0].stream, servers)
	}
	near := mustOpen(t, Options{URL: leader.URL(), Cluster: l.cluster, Partitions: len(l.partitions), Replicas: 3})
	for _, s := range servers {
		if s != leader {
			s.Freeze(t)
			defer s.Thaw()
		}
	}
	start := time.Now()
	var err error
	for err == nil {
		alone := time.Since(start) // measured before the call, during which this process may stall
		attempt, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		_, err = near.Log.Owner(attempt, 0)
		cancel()
		if err == nil && alone > ownerTimeout {
			t.Fatalf("the leader is still trusted after %s without a quorum", alone)
		}
		ctxtime.Sleep(t.Context(), 10*time.Millisecond) //nolint:errcheck // the next attempt returns the error, too
	}
	if !errors.Is(err, errNoMajority) && !errors.Is(err, roomlog.ErrNoAnswer) {
		t.Errorf("got %v", err)
	}
	t.Logf("the isolated leader was distrusted after %s", time.Since(start))
}

// In TestLongLeaderFailureDuringTakeoversLosesNothing, two writers compete for each of two partitions while a stream
// leader is killed. PX_NATS_KILLS sets the number of kills, PX_NATS_KILL_EVERY the seconds between them, and
// PX_NATS_PACE the milliseconds between appends.
func TestLongLeaderFailureDuringTakeoversLosesNothing(t *testing.T) {
	t.Parallel()
	testlevel.Long(t)
	servers := natstest.StartCluster(t, 3)
	url := natstest.URLs(servers)
	l := openOwned(t, url)
	other := mustOpen(t, Options{URL: url, Cluster: l.cluster, Partitions: len(l.partitions)})
	if _, err := l.Acquire(t.Context(), 1, roomlog.Owner{}, roomlog.Owner{Boot: "b"}); err != nil {
		t.Fatal(err)
	}
	if err := l.Append(t.Context(), 1, 1, []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated}}); err != nil {
		t.Fatal(err)
	}
	checkIsolatedLeaderIsDistrusted(t, l.Log, servers)
	ctx, cancel := context.WithCancel(t.Context())
	var writers sync.WaitGroup
	contests := make([]*contest, 2)
	for p := range contests {
		contests[p] = &contest{pace: time.Duration(envInt("PX_NATS_PACE", 4)) * time.Millisecond, acked: map[uint64]string{}, rejected: map[string]bool{}}
		writers.Go(func() { contests[p].contend(ctx, l.Log, p, "ada") })
		writers.Go(func() { contests[p].contend(ctx, other.Log, p, "hopper") })
	}
	for p, c := range contests { // wait for a fenced append in each partition
		for fought := false; !fought; c.locked(func() { fought = c.fenced > 0 }) {
			if ctxtime.Sleep(ctx, 10*time.Millisecond) != nil {
				t.Fatalf("no append to partition %d was fenced", p)
			}
		}
	}
	every := time.Duration(envInt("PX_NATS_KILL_EVERY", 1)) * time.Second
	kills := killLeaders(ctx, t, l.Log, l.partitions[0].stream, servers, envInt("PX_NATS_KILLS", 1), every)
	// Both partitions must become writable again.
	for p, c := range contests {
		var before int
		c.locked(func() { before = len(c.acked) })
		deadline := time.Now().Add(2 * time.Minute)
		for after := before; after == before; c.locked(func() { after = len(c.acked) }) {
			if time.Now().After(deadline) || ctxtime.Sleep(ctx, 10*time.Millisecond) != nil {
				t.Fatalf("partition %d is not writable 2 minutes after the last kill", p)
			}
		}
	}
	cancel()
	writers.Wait()
	t.Logf("%d leaders were killed", kills)
	fresh := mustOpen(t, Options{URL: url, Cluster: l.cluster, Partitions: len(l.partitions)})
	for p, c := range contests {
		c.check(t, fresh, p)
	}
}
