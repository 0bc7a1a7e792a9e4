package sim

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"
)

// envUint reads a number from an environment variable.
func envUint(t *testing.T, name string, or uint64) uint64 {
	t.Helper()
	text := os.Getenv(name)
	if text == "" {
		return or
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

// TestSimulation runs seeds from PX_SIM_FROM (1) on, PX_SIM_SEEDS of them (20). The long test continues to 100.
// PX_SIM_SEED replays one, with its schedule and history in the log;
// PX_SIM_LOG=1 adds what all processes log.
func TestSimulation(t *testing.T) {
	testSimulation(t, 1, 20)
}

func TestLongSimulation(t *testing.T) {
	testlevel.Long(t)
	testSimulation(t, 21, 80)
}

func testSimulation(t *testing.T, first, seeds uint64) {
	skipIfShortOrRace(t)
	if os.Getenv("PX_SIM_SEED") != "" {
		seed := envUint(t, "PX_SIM_SEED", 0)
		res, err := runSeed(childSpec{Seed: seed, Start: envStart(t), Lines: true, Log: os.Getenv("PX_SIM_LOG") != ""})
		if err != nil {
			t.Fatal(err)
		}
		for _, line := range append(res.Schedule, res.Lines...) {
			t.Log(line)
		}
		reportResult(t, res)
		return
	}
	from, n := envUint(t, "PX_SIM_FROM", first), envUint(t, "PX_SIM_SEEDS", seeds)
	began := time.Now()
	var total Result
	runSeeds(childSpec{}, from, n, func(o childSpec, res *Result, err error) bool {
		if err != nil {
			t.Error(err)
			return true
		}
		if len(res.Breaches) > 0 {
			reportResult(t, res)
		}
		total.add(res)
		return true
	})
	t.Logf("%d seeds from %d on in %s (%s of processor time), %s simulated", n, from, time.Since(began).Round(time.Second), total.CPU.Round(time.Second), total.Simulated.Round(time.Second))
	t.Logf("%+v", total)
}

// envStart reads the start of the run to be replayed, see startFingerprint.
func envStart(t *testing.T) uint64 {
	t.Helper()
	text := os.Getenv("PX_SIM_START")
	if text == "" {
		return 0
	}
	n, err := strconv.ParseUint(text, 16, 64)
	if err != nil {
		t.Fatalf("PX_SIM_START: %v", err)
	}
	return n
}

// reportResult fails the test for each breach, and logs the command that replays the run.
func reportResult(t *testing.T, res *Result) {
	t.Helper()
	for _, b := range res.Breaches {
		t.Errorf("seed %d: %s", res.Seed, b)
	}
	replay := fmt.Sprintf("PX_SIM_SEED=%d PX_SIM_START=%016x go test -v -run TestSimulation ./cmd/test/faulttest/sim", res.Seed, res.Start)
	if !res.Seeded {
		replay = fmt.Sprintf("PX_SIM_SEED=%d (the runtime's randomness cannot be seeded here: the schedule is the same, the order of goroutines is not)", res.Seed)
	}
	t.Logf("seed %d: history %016x, %d sent, %d moves. Replay: %s", res.Seed, res.Digest, res.Sent, res.Moves, replay)
}

// runSeeds runs n seeds, as many at a time as there are processors, until took returns
// false. took gets each result, one at a time and in any order.
func runSeeds(o childSpec, from, n uint64, onResult func(childSpec, *Result, error) bool) {
	var mu sync.Mutex
	next, over := from, false
	var workers sync.WaitGroup
	for range runtime.NumCPU() {
		workers.Go(func() {
			for {
				mu.Lock()
				seed := next
				next++
				end := over || seed >= from+n
				mu.Unlock()
				if end {
					return
				}
				o := o
				o.Seed = seed
				res, err := runSeed(o)
				mu.Lock()
				if !over && !onResult(o, res, err) {
					over = true
				}
				mu.Unlock()
			}
		})
	}
	workers.Wait()
}

// TestReplay runs one seed until two processes produce the same history, to the byte and the nanosecond. Code that
// depends on the real clock or on unseeded randomness never does. PX_SIM_SEED selects the seed, and PX_SIM_TIMES limits
// the number of runs.
func TestReplay(t *testing.T) {
	skipIfShortOrRace(t)
	seed, times := envUint(t, "PX_SIM_SEED", 7), envUint(t, "PX_SIM_TIMES", 20)
	histories := map[uint64][]uint64{} // digests, by start
	for range times {
		res, err := runSeed(childSpec{Seed: seed})
		if err != nil {
			t.Fatal(err)
		}
		if !res.Seeded {
			t.Skip("the runtime's randomness cannot be seeded here")
		}
		if slices.Contains(histories[res.Start], res.Digest) {
			return
		}
		histories[res.Start] = append(histories[res.Start], res.Digest)
	}
	if uint64(len(histories)) > times/2 {
		t.Skip("too few processes have started equally")
	}
	t.Errorf("seed %d: no history was repeated; by start: %x", seed, histories)
}

// add adds the counts of another run.
func (r *Result) add(o *Result) {
	r.Sent += o.Sent
	r.Acknowledged += o.Acknowledged
	r.Delivered += o.Delivered
	r.Moves += o.Moves
	r.Redirects += o.Redirects
	r.Simulated += o.Simulated
	r.CPU += o.CPU
	r.Took += o.Took
}
