package jetstreamlog

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/roomlogtest"
)

// holderTrial is a cacheTrial whose logs have no caches, and read from machines that fail. The last of its five servers has
// no machine that could fail, and serves these logs.
type holderTrial struct {
	*cacheTrial
	servers  map[string]*natstest.Server
	machines map[string]retryLog
	stream   string // the one whose holders fail
}

func newHolderTrial(t *testing.T, seed int) *holderTrial {
	servers := natstest.StartCluster(t, 5)
	opts := Options{URL: servers[4].URL(), Cluster: "px", Partitions: roomlogtest.WorkloadPartitions, Replicas: 3}
	h := &holderTrial{cacheTrial: newTrialWithoutCaches(t, opts, seed), stream: recordStream("px", 0)}
	h.servers, h.machines = map[string]*natstest.Server{}, map[string]retryLog{}
	for _, s := range servers {
		h.servers[s.Config.Name] = s
		h.startMachine(s.Config.Name, t.TempDir())
	}
	for range 2 { // The first one also writes.
		h.cached = append(h.cached, openWithoutReplica(t, opts, t.TempDir()))
	}
	return h
}

func (h *holderTrial) startMachine(name, dir string) {
	caching := CacheOptions{KeptDir: dir, TempDir: dir, IsIntact: func(string) bool { return true }}
	h.machines[name] = openOnServer(h.t, h.opts, h.servers[name], caching)
}

// settle waits until all replicas and their caches work, and no other cache is left.
func (h *holderTrial) settle() {
	for k, p := range h.plain.partitions[:min(recordStreams, len(h.plain.partitions))] {
		var info streamInfo
		testwait.Until(h.t, "all replicas", func() bool {
			var err error
			info, err = h.plain.leaderInfo(h.t.Context(), p.stream)
			return err == nil && len(info.servers()) == 3 && info.checkReplicas(0) == nil
		})
		for _, name := range info.servers() {
			awaitCache(h.t, h.machines[name], k)
		}
		for _, l := range h.cached {
			awaitRemoteRead(h.t, l, k)
		}
	}
}

// chooseVictim returns a random holder, which all logs will ask first.
func (h *holderTrial) chooseVictim() string {
	info, err := h.plain.leaderInfo(h.t.Context(), h.stream)
	mustSucceed(h.t, err)
	names := slices.DeleteFunc(info.servers(), func(name string) bool { return name == "n5" })
	slices.Sort(names)
	victim := names[h.random.IntN(len(names))]
	for _, l := range h.cached {
		l.caches.remote.setHolders(h.stream, info)
		l.caches.remote.prefer(h.stream, victim)
	}
	return victim
}

// compareThroughHolders compares the reads, and requires that holders answer them. A read that an election or a busy host
// delays uses the stream instead, so the comparison is repeated until one has needed no stream.
func (h *holderTrial) compareThroughHolders(fault string) {
	testwait.Until(h.t, "answers from the holders while one "+fault, func() bool {
		for _, l := range h.cached {
			l.caches.remote.misses.Store(0)
			l.caches.remote.hits.Store(0)
		}
		h.compare()
		for i, l := range h.cached {
			hits, misses := l.caches.remote.hits.Load(), l.caches.remote.misses.Load()
			h.t.Logf("while a holder %s, holders have answered %d queries of log %d, and left %d unanswered", fault, hits, i, misses)
			if hits == 0 || misses > 0 {
				return false
			}
		}
		return true
	})
}

// lag keeps a holder's cache from fetching, while its stream changes.
func (h *holderTrial) lag(victim string) {
	f := awaitCache(h.t, h.machines[victim], 0)
	for hasRun := false; !hasRun; { // Do may share another caller's step instead.
		f.steps.Do(h.t.Context(), func() (uint64, error) { //nolint:errcheck // the error makes other callers retry
			hasRun = true
			h.write(30)
			h.cached[0].caches.remote.prefer(h.stream, victim)
			h.compareThroughHolders("lags")
			return 0, errCacheBehind
		})
	}
}

// freeze reads once before the streams do, because those may wait until the servers have dropped the victim's connections.
func (h *holderTrial) freeze(victim string) {
	want, err := h.plain.Rooms(h.t.Context(), 0, "", 1000)
	mustSucceed(h.t, err)
	h.servers[victim].Freeze(h.t)
	defer h.servers[victim].Thaw()
	if got, err := h.cached[1].Rooms(h.t.Context(), 0, "", 1000); err != nil || !reflect.DeepEqual(got, want) {
		h.t.Errorf("Rooms right after the freeze:\n got %+v, %v\nwant %+v", got, err, want)
	}
	h.compareThroughHolders("is frozen")
}

func (h *holderTrial) die(victim string) {
	h.servers[victim].Kill()
	h.machines[victim].Close()
	h.compareThroughHolders("is dead")
	h.servers[victim].Start(h.t)
	h.startMachine(victim, h.machines[victim].caches.opts.KeptDir)
}

// loseReplica also checks that the victim deletes its cache, and that the remaining holders keep theirs.
func (h *holderTrial) loseReplica(victim string) {
	kept := map[string]*follower{}
	for _, name := range h.cached[0].caches.remote.holdersOf(h.stream) {
		kept[name] = awaitCache(h.t, h.machines[name], 0)
	}
	delete(kept, victim)
	testwait.Until(h.t, "the move of a replica", func() bool {
		info, err := h.plain.leaderInfo(h.t.Context(), h.stream)
		if err == nil && slices.Contains(info.servers(), victim) {
			request := fmt.Appendf(nil, `{"peer":%q}`, victim)
			h.plain.nc.Request(h.plain.apiPrefix+"STREAM.PEER.REMOVE."+h.stream, request, 5*time.Second) //nolint:errcheck // retried
			return false
		}
		return err == nil
	})
	h.compareThroughHolders("is losing its replica")
	testwait.Until(h.t, "the deletion of the cache", func() bool {
		files, err := filepath.Glob(filepath.Join(h.machines[victim].caches.opts.KeptDir, h.stream+"*"))
		return err == nil && len(files) == 0 && h.machines[victim].caches.followers[0].Load() == nil
	})
	h.settle()
	for name, f := range kept {
		testwait.Until(h.t, "the poll of "+name, func() bool {
			f.mu.RLock()
			defer f.mu.RUnlock()
			return !slices.Contains(f.replicas, victim) || f.err() != nil
		})
		if _, err := os.Stat(f.file.Name()); err != nil || f.err() != nil {
			h.t.Errorf("a planned move has ended the cache of %s: %v, %v", name, err, f.err())
		}
	}
}

func TestLongReadsFromFailingHoldersEqualThoseFromStreams(t *testing.T) {
	testlevel.Long(t)
	eachSeed(t, func(t *testing.T, seed int) {
		h := newHolderTrial(t, seed)
		faults := []func(victim string){h.lag, h.freeze, h.die, h.loseReplica}
		for _, i := range h.random.Perm(len(faults)) {
			h.settle()
			h.write(30)
			faults[i](h.chooseVictim())
		}
		h.settle()
		h.write(30)
		h.compareThroughHolders("has returned")
	})
}
