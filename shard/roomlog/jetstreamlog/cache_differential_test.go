package jetstreamlog

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"reflect"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/roomlogtest"
)

// cacheTrial makes random writes, and compares all reads through caches with those from the streams alone.
type cacheTrial struct {
	t        *testing.T
	random   *rand.Rand
	workload *roomlogtest.Workload
	cached   []retryLog // the first also writes; the second is kept, and falls behind; a third reads from the second
	plain    retryLog   // has no cache, and always uses rollups, like a release that the operator has rolled back to
	boots    int
	opts     Options
	keptDirs []string // the kept caches of cached[1], as its stops and crashes have left them
}

func newTrialWithoutCaches(t *testing.T, opts Options, seed int) *cacheTrial {
	c := &cacheTrial{t: t, random: rand.New(rand.NewPCG(uint64(seed), 1)), plain: mustOpen(t, opts), opts: opts}
	mustSucceed(t, c.plain.SetVersion(t.Context(), roomlog.NewestVersion))
	c.plain.rollupRange = math.MaxUint32
	c.workload = &roomlogtest.Workload{T: t, Rand: c.random}
	return c
}

func newCacheTrial(t *testing.T, url string, seed int) *cacheTrial {
	c := newTrialWithoutCaches(t, Options{URL: url, Cluster: "px", Partitions: roomlogtest.WorkloadPartitions}, seed)
	writer := mustOpen(t, c.opts)
	writer.rollupRange = 20
	<-writer.CacheReads(CacheOptions{TempDir: t.TempDir()})
	c.keptDirs = []string{t.TempDir()}
	c.cached = []retryLog{writer, openAsMachine(t, c.opts, c.keptDirs[0])}
	return c
}

// write lets a new owner make random changes.
func (c *cacheTrial) write(steps int) {
	for p := range roomlogtest.WorkloadPartitions {
		c.plain.CloseIdle(p)
		c.cached[0].CloseIdle(p)
	}
	c.boots++
	c.workload.Log, c.workload.Boot = c.cached[0], fmt.Sprint("boot", c.boots)
	if c.random.IntN(3) == 0 {
		c.workload.Log = c.plain
	}
	c.workload.Reload()
	for range steps {
		c.workload.Step()
	}
}

// restart starts the second process again, with the files of any earlier stop or crash.
func (c *cacheTrial) restart() {
	crashed := c.t.TempDir()
	os.CopyFS(crashed, os.DirFS(c.cached[1].caches.opts.KeptDir)) //nolint:errcheck // a partial copy must be harmless too
	c.cached[1].Close()
	c.keptDirs = append(c.keptDirs, crashed)
	c.cached[1] = openAsMachine(c.t, c.opts, c.keptDirs[c.random.IntN(len(c.keptDirs))])
}

func sameResult[T any](c *cacheTrial, call string, read func(roomlog.Log) (T, error)) T {
	c.t.Helper()
	want, err := read(c.plain)
	mustSucceed(c.t, err)
	for i, log := range c.cached {
		if c.random.IntN(2) == 0 {
			makeCold(c.t, log)
		}
		if got, err := read(log); err != nil || !reflect.DeepEqual(got, want) {
			c.t.Fatalf("%s through cache %d:\n got %+v, %v\nwant %+v", call, i, got, err, want)
		}
	}
	return want
}

func (c *cacheTrial) compare() {
	ctx := c.t.Context()
	for p := range roomlogtest.WorkloadPartitions {
		rooms := sameResult(c, "Rooms", func(l roomlog.Log) ([]roomlog.RoomInfo, error) { return l.Rooms(ctx, p, "", 1000) })
		for _, room := range rooms {
			c.compareRoom(p, room.Name)
		}
	}
}

func (c *cacheTrial) compareRoom(p int, room string) {
	ctx := c.t.Context()
	type head struct {
		roomlog.Position
		roomlog.RoomInfo
	}
	newest := sameResult(c, "Head", func(l roomlog.Log) (h head, err error) {
		h.Position, h.RoomInfo, err = l.Head(ctx, p, room)
		return h, err
	})
	sameResult(c, "Rooms", func(l roomlog.Log) ([]roomlog.RoomInfo, error) { return l.Rooms(ctx, p, room, 2) })
	sameResult(c, "Creation", func(l roomlog.Log) (r roomlog.Record, err error) {
		retryNoAnswer(func() error {
			r, err = l.Creation(ctx, p, room)
			return err
		})
		return r, err
	})
	seq, limit, bytes := c.random.Uint64N(newest.Seq+3), c.random.IntN(30), c.random.IntN(300)
	page := fmt.Sprintf("(%s, %d, %d, %d)", room, seq, limit, bytes)
	sameResult(c, "Read", func(l roomlog.Log) ([]roomlog.Record, error) { return l.Read(ctx, p, room, 0, 1<<20, 1<<24) })
	sameResult(c, "Read"+page, func(l roomlog.Log) ([]roomlog.Record, error) { return l.Read(ctx, p, room, seq, limit, bytes) })
	sameResult(c, "ReadBack"+page, func(l roomlog.Log) ([]roomlog.Record, error) { return l.ReadBack(ctx, p, room, seq, limit, bytes) })
}

// compareRebuilt also compares once all caches work again, because reads from the streams would agree in any case.
func (c *cacheTrial) compareRebuilt() {
	c.compare()
	for p := range roomlogtest.WorkloadPartitions {
		awaitCache(c.t, c.cached[0], p)
		awaitCache(c.t, c.cached[1], p)
		for _, l := range c.cached[2:] {
			awaitRemoteRead(c.t, l, p)
		}
	}
	c.compare()
}

// eachSeed runs one seed, or as many as PX_SEEDS asks for.
func eachSeed(t *testing.T, run func(t *testing.T, seed int)) {
	t.Parallel()
	for seed := range envInt("PX_SEEDS", 1) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { run(t, seed) })
	}
}

func TestCachedReadsEqualThoseFromStreams(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed int) {
		s := natstest.Start(t, natstest.Config{})
		c := newCacheTrial(t, s.URL(), seed)
		c.cached = append(c.cached, openWithoutReplica(t, c.opts, t.TempDir()))
		first := awaitCache(t, c.cached[0], 0)
		for round := range 8 {
			c.write(c.random.IntN(50))
			if round%2 == 1 {
				c.restart()
			}
			c.compare()
		}
		if err := first.err(); errors.Is(err, errCacheDiverged) {
			t.Errorf("ordinary writes have ended a cache: %v", err)
		}
		if hits := c.cached[2].caches.remote.hits.Load(); hits < 100 {
			t.Errorf("the holder has answered only %d queries", hits)
		}
		for _, lost := range []int{1 + c.random.IntN(4), 40} { // a lost tail, and a restored snapshot
			loseWrites(t, s, func() {
				c.write(lost)
				c.restart()
				c.compare()
			})
			c.write(c.random.IntN(3 * lost)) // The new history is shorter or longer than the lost one.
			c.compareRebuilt()
			c.restart()
			c.compare()
		}
	})
}

func TestLongCachedReadsEqualThoseFromRepairedStreams(t *testing.T) {
	testlevel.Long(t)
	eachSeed(t, func(t *testing.T, seed int) {
		servers := natstest.StartCluster(t, 3)
		c := newCacheTrial(t, natstest.URLs(servers), seed)
		awaitReplicas := func() {
			for _, p := range c.plain.partitions {
				testwait.Until(t, "all replicas", func() bool { return c.plain.awaitReplicas(t.Context(), p.stream, 0) == nil })
			}
		}
		for range 2 {
			c.write(60)
			// Until the next write, a leader reports no lag for an emptied replica. Stopping another server before that
			// replica has caught up would leave the stream without a leader.
			awaitReplicas()
			repaired := servers[c.random.IntN(len(servers))]
			repaired.Stop()
			c.compare()
			repaired.Config.Dir = t.TempDir()
			repaired.Start(t)
			c.compareRebuilt()
			awaitReplicas() // The next writes erase text, which requires all replicas.
		}
	})
}
