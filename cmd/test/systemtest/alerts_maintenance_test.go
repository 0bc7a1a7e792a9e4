package systemtest

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"syscall"
	"testing"
	"time"
)

// routine is a cluster with two routers under load, on which an operator performs routine maintenance. None of it is
// a fault.
type routine struct {
	t        *testing.T
	dir      string
	order    []string // shard names: running ones first, oldest first
	shards   map[string]*process
	rounds   int
	stopLoad func() // disconnects the current users

	mu      sync.Mutex
	routers map[string]*process
}

// routineShards is the number of shards between rounds.
const routineShards = 2

func startRoutine(t *testing.T) *routine {
	t.Helper()
	r := &routine{t: t, dir: t.TempDir(), order: []string{"s1", "s2", "s3", "s4", "s5"}, shards: map[string]*process{}, routers: map[string]*process{}}
	for _, name := range r.order[:routineShards] {
		r.startShard(name)
	}
	r.startRouter("r1")
	r.startRouter("r2")
	r.stopLoad = r.startLoad()
	t.Cleanup(func() { r.stopLoad() })
	return r
}

func (r *routine) startShard(name string) { r.shards[name] = startShard(r.t, r.dir, name) }

func (r *routine) startRouter(name string) {
	p := start(r.t, "router", "--name", name, "--data", r.dir, "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--gossip", "127.0.0.1:0")
	r.mu.Lock()
	defer r.mu.Unlock()
	r.routers[name] = p
}

// startLoad has two users each send five messages per second to several rooms, until leave is called.
func (r *routine) startLoad() (leave func()) {
	ctx, cancel := context.WithCancel(r.t.Context())
	var people sync.WaitGroup
	rooms := []string{"general", "go", "rust", "tea"}
	for _, user := range []string{"ada", "bob"} {
		s := connectTo(r.t, user, r.routers["r1"].addr("client"), r.routers["r2"].addr("client"))
		drainEvents(s)
		for _, room := range rooms {
			if err := s.Join(testContext(r.t), room, nil); err != nil {
				r.t.Fatal(err)
			}
		}
		people.Go(func() {
			defer s.Close()
			for i := 0; ctx.Err() == nil; i++ {
				if _, err := s.Send(ctx, rooms[i%len(rooms)], fmt.Sprint("message ", i)); err != nil && ctx.Err() == nil {
					r.t.Errorf("%s: %v", user, err)
				}
				sleep(ctx, 200*time.Millisecond)
			}
		})
	}
	return func() { cancel(); people.Wait() }
}

// round returns the next round's steps: a shard joins, the oldest is drained, and another shard and a router restart,
// as in an upgrade.
func (r *routine) round() []func() {
	oldest, restarted, added := r.order[0], r.order[1], r.order[routineShards]
	r.order = append(r.order[1:], oldest)
	r.rounds++
	router := fmt.Sprint("r", 1+r.rounds%2)
	stop := func(p *process) {
		p.signal(syscall.SIGTERM)
		<-p.exited
	}
	return []func(){
		func() { r.startShard(added) },
		func() {
			await(r.t, "drained shard", func() bool { // A busy router may briefly not know the shard.
				_, _, code := px("drain", oldest, "--data", r.dir, "--router", r.routers[router].addr("client"))
				return code == 0
			})
			<-r.shards[oldest].exited
			delete(r.shards, oldest)
		},
		func() {
			stop(r.shards[restarted])
			delete(r.shards, restarted)
		},
		func() { r.startShard(restarted) },
		func() { stop(r.routers[router]) },
		func() {
			r.startRouter(router)
			r.stopLoad() // Those users do not know the new port.
			r.stopLoad = r.startLoad()
		},
	}
}

// scrape scrapes both routers. It may be called during a step.
func (r *routine) scrape() scrape {
	r.mu.Lock()
	routers := maps.Clone(r.routers)
	r.mu.Unlock()
	s := scrape{}
	for name, router := range routers {
		s[name] = metricsOf(router)
	}
	return s
}

// settled returns a scrape in which the running routers know the state of every shard. That takes time on a busy
// machine, where a shard may briefly be declared dead.
func (r *routine) settled() scrape {
	s := scrape{}
	for name, router := range r.routers {
		s[name] = awaitMetrics(r.t, router, "a cluster that has settled", func(metrics string) bool {
			return metrics == "" || isHealthy(metrics, len(r.shards))
		})
	}
	return s
}

// record runs rounds for d, with one step every 20 s, and scrapes the routers in real time.
func (r *routine) record(d time.Duration) (scrapes recording) {
	ctx, cancel := context.WithTimeout(r.t.Context(), d)
	defer cancel()
	var scraping sync.WaitGroup
	scraping.Go(func() {
		for due := time.Now(); ctx.Err() == nil; sleep(ctx, time.Until(due)) {
			scrapes = append(scrapes, r.scrape())
			due = due.Add(scrapeEvery)
		}
	})
	for ctx.Err() == nil {
		for _, step := range r.round() {
			step()
			sleep(ctx, 20*time.Second)
		}
	}
	scraping.Wait()
	return scrapes
}
