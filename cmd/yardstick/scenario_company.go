package main

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/stress"
	"positivity-exchange/comms"
	"positivity-exchange/comms/wordsearch"
	"positivity-exchange/resources/ctxtime"
)

const (
	wantedMatches = 30
	absentWord    = "zyzzogeton"
	searchTimeout = 10 * time.Second // for one request, including its retries
	indexingBegun = 36 * time.Second // after the start
)

// searchCompany measures searches in a company's history, and compares them with those of the --against build.
func searchCompany(b *bench, f *metrics) (err error) {
	if b.Bool("growth") {
		return measureCompanyGrowth(b)
	}
	own := b.pxCluster(3, filepath.Join(b.dir, "company"))
	if b.company == nil {
		if b.company, err = newCompany(b.String("size")); err != nil {
			return err
		}
		if err := b.company.fill(b.Context.Context, own.store); err != nil {
			return err
		}
	}
	targets := []pxTarget{own}
	if path := b.String("against"); path != "" {
		other := own
		other.label, other.path = "against", path
		targets = alternate(b, own, other)
	}
	results := map[string]metrics{}
	for _, t := range targets {
		run := companyRun{bench: b, ctx: b.Context.Context}
		if err := run.measure(t); err != nil {
			return fmt.Errorf("%s: %w", t.label, err)
		}
		results[t.label] = run.results
	}
	for i, m := range results["px"] {
		_, value, _ := minMedianMax(m.values)
		f.add(m.name, value)
		if other := results["against"]; other != nil {
			_, theirs, _ := minMedianMax(other[i].values)
			f.add("  against: "+m.name, theirs)
			if theirs > 0 {
				f.add("  px / against: "+m.name, value/theirs)
			}
		}
	}
	return nil
}

// companyRun measures one build once.
type companyRun struct {
	*bench
	ctx       context.Context
	cluster   runningTarget
	user      *client.Session
	idleCores float64
	results   metrics
}

func (r *companyRun) measure(t pxTarget) (err error) {
	if r.cluster, err = t.start(r.ctx); err != nil {
		return err
	}
	defer r.cluster.stop()
	if r.user, err = r.connectUser(); err != nil {
		return err
	}
	defer r.user.Close()
	for _, step := range []func() error{r.afterStart, r.queries, r.crowd, r.throughput, r.afterKill} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

func (r *companyRun) connectUser() (*client.Session, error) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	opts := client.Options{Routers: []string{r.cluster.addr}, User: companyUser, Key: key, Claim: true, EventBuffer: -1}
	return client.Connect(r.ctx, opts)
}

// afterStart measures message latency while the shards index by themselves, and then the first search. It compares that
// latency with the one once the index is complete.
func (r *companyRun) afterStart() error {
	began, wait := time.Now(), r.Duration("wait")
	profile := mustProfile("latency", r.Duration("duration"))
	if err := ctxtime.Sleep(r.ctx, min(indexingBegun, wait)); err != nil {
		return err
	}
	building, err := r.load(r.cluster, profile)
	unindexed, _, statusErr := r.indexStatus()
	if err := errors.Join(err, statusErr); err != nil {
		return err
	}
	r.results.add("1 if indexing outlasted the latency measurement", min(unindexed, 1))
	if err := ctxtime.Sleep(r.ctx, time.Until(began.Add(wait))-r.Duration("duration")); err != nil {
		return err
	}
	if err := errors.Join(r.idle(), r.firstSearch()); err != nil {
		return err
	}
	var memory float64
	for unindexed = 1; unindexed > 0; {
		if err := ctxtime.Sleep(r.ctx, 200*time.Millisecond); err != nil {
			return err
		}
		if unindexed, memory, err = r.indexStatus(); err != nil {
			return err
		}
	}
	normal, err := r.load(r.cluster, profile)
	r.results.add("p99 message latency, while indexing / afterwards", float64(building.Latency.P99)/float64(normal.Latency.P99))
	r.results.add("index memory / size of all text", memory/float64(r.company.textBytes))
	return err
}

// indexStatus returns the sums of all shards. Both are 0 for a build without an index.
func (r *companyRun) indexStatus() (unindexed, memory float64, err error) {
	router := r.cluster
	router.shardAddr = router.addr
	conn, err := connectReader(r.bench, router)
	if err != nil {
		return 0, 0, err
	}
	defer conn.Close()
	report, err := request[comms.StatusReport](conn, comms.Status{})
	for _, m := range report.Members {
		unindexed += float64(m.Unindexed)
		memory += float64(m.IndexMemory)
	}
	return unindexed, memory, err
}

// cost runs action, and returns its duration and the nodes' CPU time less their idle CPU time, in milliseconds.
func (r *companyRun) cost(action func() error) (cpu, wall float64, err error) {
	pids := slices.Concat(r.cluster.pids, r.cluster.others)
	before, beforeErr := stress.UsageOf(pids)
	began := time.Now()
	err = action()
	wall = ms(time.Since(began))
	after, afterErr := stress.UsageOf(pids)
	return ms(after.CPU-before.CPU) - r.idleCores*wall, wall, errors.Join(err, beforeErr, afterErr)
}

func (r *companyRun) idle() error {
	cpu, wall, err := r.cost(func() error { return ctxtime.Sleep(r.ctx, r.Duration("duration")) })
	r.idleCores = cpu / wall
	usage, usageErr := stress.UsageOf(r.cluster.pids)
	var descriptors int
	for _, pid := range r.cluster.pids {
		open, _ := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid)) // UsageOf reports a missing process.
		descriptors += len(open)
	}
	r.results.add("idle, cores", r.idleCores)
	r.results.add("idle, MiB in the shards", float64(usage.Memory)/(1<<20))
	r.results.add("idle, descriptors in the shards", float64(descriptors))
	return errors.Join(err, usageErr)
}

// firstSearch compares the first search with the next, as px search --all runs them: each with a new session.
func (r *companyRun) firstSearch() error {
	var took [2]float64
	for i := range took {
		began := time.Now()
		user, err := r.connectUser()
		if err != nil {
			return err
		}
		_, err = r.search(user, companyRare, r.company.searched)
		took[i] = ms(time.Since(began))
		if err := errors.Join(err, user.Close()); err != nil {
			return err
		}
	}
	r.results.add("first search, ms", took[0])
	r.results.add("first search / next search", took[0]/took[1])
	return nil
}

// record measures an action that returns its number of requests.
func (r *companyRun) record(name string, action func() (int, error)) error {
	var requests int
	cpu, wall, err := r.cost(func() (err error) {
		requests, err = action()
		return err
	})
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	r.results.add(name+", CPU ms", cpu)
	r.results.add(name+", ms", wall)
	r.results.add(name+", requests", float64(requests))
	return nil
}

func (r *companyRun) recordSearch(name, typed string, atLeast int) error {
	return r.record(name, func() (int, error) {
		result, err := r.search(r.user, typed, r.company.searched)
		if err == nil && result.matches < atLeast {
			err = fmt.Errorf("found %d matches for %q instead of %d", result.matches, typed, atLeast)
		}
		r.results.add(name+", matches", float64(min(result.matches, wantedMatches)))
		return result.requests, err
	})
}

func (r *companyRun) queries() error {
	err := errors.Join(r.recordSearch("rare word", companyRare, 3), r.recordSearch("absent word", absentWord, 0))
	for _, typed := range []string{"invoice", "from:user7 deploy", "the"} {
		err = errors.Join(err, r.recordSearch(typed, typed, 0))
	}
	for _, typed := range r.company.recalled {
		err = errors.Join(err, r.recordSearch("two random words", typed, 1))
	}
	room := r.company.searched[0]
	return errors.Join(err, r.record("oldest thread", func() (requests int, err error) {
		q := comms.SearchRoom{Room: room, Text: " #1: ", Thread: 1, Limit: 100}
		for ; err == nil && q.Before != 1; requests++ {
			var page comms.SearchPage
			page, err = r.user.Search(r.ctx, q)
			q.Before = max(page.From, 1)
		}
		return requests, err
	}), r.record("opening a room", func() (int, error) {
		_, err := r.user.History(r.ctx, comms.History{Room: room, Before: comms.MaxSeq, Limit: 100})
		return 1, err
	}))
}

// crowd lets 15 guests search the public rooms at the same time.
func (r *companyRun) crowd() error {
	var guests []*client.Session
	for range 15 {
		guest, err := client.Connect(r.ctx, client.Options{Routers: []string{r.cluster.addr}, EventBuffer: -1})
		if err != nil {
			return err
		}
		defer guest.Close()
		guests = append(guests, guest)
	}
	return r.record("15 searchers", func() (int, error) {
		var searching sync.WaitGroup
		var requests, lost atomic.Int64
		for _, guest := range guests {
			searching.Go(func() {
				result, _ := r.search(guest, companyRare, r.company.searched[:r.company.userRooms]) // errors count as lost rooms
				requests.Add(int64(result.requests))
				lost.Add(int64(result.lostRooms))
			})
		}
		searching.Wait()
		r.results.add("15 searchers, rooms lost", float64(lost.Load()))
		return int(requests.Load()), r.ctx.Err()
	})
}

func (r *companyRun) throughput() error {
	result, err := r.load(r.cluster, mustProfile("small", r.Duration("duration")))
	r.results.add("deliveries per second in the profile small", result.PerSecond)
	return err
}

func (r *companyRun) afterKill() error {
	shard, err := os.FindProcess(r.cluster.pids[0])
	if err != nil {
		return err
	}
	if err := shard.Kill(); err != nil {
		return err
	}
	r.cluster.pids = r.cluster.pids[1:]
	return r.recordSearch("rare word after killing a shard", companyRare, 3)
}

type searchResult struct{ matches, requests, lostRooms int }

// search searches rooms until the newest wantedMatches are final. It continues without a room whose request fails. A
// build that ignores SearchRoom.Also needs at least one request for each room.
func (r *companyRun) search(s *client.Session, typed string, rooms []string) (result searchResult, failures error) {
	var open []comms.SearchCursor
	newest := map[string]int64{} // the records that remain to be searched in a room are no newer than this time
	for _, room := range rooms {
		open = append(open, comms.SearchCursor{Room: room})
		newest[room] = math.MaxInt64
	}
	var times []int64 // of the matches, ascending
	q := wordsearch.Parse(typed, time.Now()).Request()
	q.Limit = wantedMatches
	for len(open) > 0 {
		q.Room, q.Before, q.Also = open[0].Room, open[0].Before, comms.JoinSearchCursors(open[1:])
		ctx, cancel := context.WithTimeout(r.ctx, searchTimeout)
		response, err := s.Search(ctx, q)
		cancel()
		result.requests++
		if err != nil {
			failures = errors.Join(failures, fmt.Errorf("search #%s: %w", q.Room, err))
			result.lostRooms++
			open = open[1:]
			continue
		}
		for _, page := range append(response.Also, response) {
			i := slices.IndexFunc(open, func(c comms.SearchCursor) bool { return c.Room == page.Room })
			open[i].Before, newest[page.Room] = max(page.From, 1), page.Time
			for _, match := range page.Records {
				times = append(times, match.Time)
			}
		}
		slices.Sort(times)
		open = slices.DeleteFunc(open, func(c comms.SearchCursor) bool {
			isTooOld := len(times) >= wantedMatches && newest[c.Room] <= times[len(times)-wantedMatches]
			return c.Before == 1 || isTooOld
		})
	}
	result.matches = len(times)
	return result, failures
}
