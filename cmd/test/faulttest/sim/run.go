package sim

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/cmd/internal/load/simuser"
)

// Options configures a run.
type Options struct {
	Defect Defect       // injected into storage; empty for none
	Logger *slog.Logger // shared by all processes and clients
}

// Result is the outcome of a run.
type Result struct {
	Seed     uint64
	Digest   uint64 // hash of the history; equal for identical runs
	Start    uint64 // fingerprint of the simulation process's initial heap layout, which a replay must match
	Breaches []string
	Schedule []string `json:",omitempty"`
	Lines    []string `json:",omitempty"`

	checker.Tally
	Moves, Redirects int
	Simulated        time.Duration

	// The parent test process sets the following fields after the simulation process has exited.
	Seeded    bool          `json:"-"` // the runtime's randomness came from the seed, so the run can be replayed
	Took, CPU time.Duration `json:"-"` // wall and CPU time of the child process
}

const (
	recoveryTimeout = 20 * time.Second       // time allowed for the cluster to recover from the last fault (invariant I12)
	afterFaults     = 500 * time.Millisecond // how long traffic continues after the faults
)

// Run performs one run. It must be called in a testing/synctest bubble.
func Run(seed uint64, opts Options) *Result {
	start := time.Now()
	c := newCluster(seed, opts)
	schedule := newSchedule(rand.New(rand.NewPCG(seed, 3)))
	res := &Result{Seed: seed}
	for _, f := range schedule {
		res.Schedule = append(res.Schedule, f.String())
	}
	ctx, cancel := context.WithCancel(context.Background())
	var background sync.WaitGroup
	background.Go(func() { c.views.Run(ctx) })
	trouble := c.runScenario(schedule)
	c.stop()
	cancel()
	background.Wait()
	report, _ := c.history.Finish() // The history is written to memory, which cannot fail.
	if trouble != nil {
		res.Breaches = append(res.Breaches, "I12 converges: "+trouble.Error())
	}
	for _, b := range report.Breaches {
		res.Breaches = append(res.Breaches, b.String())
	}
	res.Digest, res.Lines = checker.Hash(c.lines.String()), strings.Split(c.lines.String(), "\n")
	res.Tally, res.Moves, res.Redirects = report.Tally, report.Moves, report.Redirects
	res.Simulated = time.Since(start)
	return res
}

// runScenario starts the cluster, has users send and read during the faults, and returns an
// error if the cluster does not recover.
func (c *cluster) runScenario(schedule []fault) error {
	if err := c.boot(); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var users sync.WaitGroup
	defer func() {
		cancel()
		users.Wait()
		for _, u := range c.users {
			u.Leave()
		}
	}()
	writing, stopWriting := context.WithCancel(ctx)
	defer stopWriting()
	if err := c.startUsers(ctx, writing, &users); err != nil {
		return err
	}
	c.runFaults(schedule)
	c.heal()
	if err := c.waitFor("the end of what was told to end", recoveryTimeout, c.shutdownsComplete); err != nil {
		return err
	}
	c.restartMissing()
	time.Sleep(afterFaults)
	stopWriting()
	users.Wait()
	for i, u := range c.quiet {
		u.Post(fmt.Sprint("quiet-", i), "the last word", 0)
	}
	if err := c.waitFor("an answer to every message", recoveryTimeout, func() bool { return c.firstFailure() != nil || c.unanswered() == 0 }); err != nil {
		return fmt.Errorf("%w: %d are missing", err, c.unanswered())
	}
	if err := c.firstFailure(); err != nil {
		return err
	}
	if err := c.waitFor("one table", recoveryTimeout, c.tablesAgree); err != nil {
		return err
	}
	return c.readAll(ctx)
}

// startUsers starts the readers, and the writers, which send until writing is done.
func (c *cluster) startUsers(ctx, writing context.Context, wg *sync.WaitGroup) error {
	rng := rand.New(rand.NewPCG(c.seed, 4))
	entering, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	var busy []string
	for i := range busyRooms {
		busy = append(busy, c.rooms[i].Name)
	}
	for i, room := range busy {
		for n := range 2 {
			u := c.addUser(fmt.Sprintf("w%d-%d", i, n), false)
			rooms := []string{room}
			if n == 0 {
				rooms = append(rooms, busy[(i+1)%busyRooms])
			}
			if err := u.Enter(entering, rooms...); err != nil {
				return err
			}
			for _, r := range rooms {
				every := 100*time.Millisecond + time.Duration(rng.Int64N(int64(600*time.Millisecond)))
				beat, words := simuser.Schedule{Every: every, Offset: time.Duration(rng.Int64N(int64(every)))}, c.rng(rng.Uint64())
				wg.Go(func() { u.PostLoop(writing, r, beat, words) })
			}
		}
	}
	for i := range quietRooms {
		u := c.addUser(fmt.Sprint("q", i), false)
		c.quiet = append(c.quiet, u)
		room := fmt.Sprint("quiet-", i)
		if err := u.Enter(entering, room); err != nil {
			return err
		}
		u.Post(room, "the first word", 0)
	}
	all := c.addUser("reader", true)
	if err := all.Enter(entering, append(busy, "quiet-0", "quiet-1", "quiet-2")...); err != nil {
		return err
	}
	guest := c.addUser("guest", true)
	if err := guest.Enter(entering, busy[:3]...); err != nil {
		return err
	}
	wg.Go(func() {
		c.rejoinErr = guest.ReconnectLoop(writing, simuser.Stay{Least: time.Second, More: 3 * time.Second, Away: time.Second}, c.rng(0), func() error {
			trying, cancel := context.WithTimeout(context.Background(), 30*time.Second)
			defer cancel()
			return guest.Enter(trying, busy[:3]...)
		})
	})
	return nil
}

// runFaults injects each fault of the schedule at its time, and heals it after its length.
func (c *cluster) runFaults(schedule []fault) {
	type step struct {
		at time.Duration
		do func()
	}
	var steps []step
	for _, f := range schedule {
		var end func()
		steps = append(steps, step{f.at, func() { end = c.inject(f) }}, step{f.at + f.length, func() {
			if end != nil {
				end()
				c.history.Add(checker.Event{Kind: checker.Heal, Who: f.kind})
			}
		}})
	}
	slices.SortStableFunc(steps, func(a, b step) int { return cmp.Compare(a.at, b.at) })
	start := time.Now()
	for _, s := range steps {
		time.Sleep(time.Until(start.Add(s.at)))
		s.do()
	}
}

// unanswered counts the messages that are neither acknowledged nor rejected.
func (c *cluster) unanswered() int {
	n := 0
	for _, u := range c.users {
		n += u.Unanswered()
	}
	return n
}

// firstFailure returns the first unexpected error of any user, or nil.
func (c *cluster) firstFailure() error {
	for _, u := range c.users {
		if err := u.Err(); err != nil {
			return err
		}
	}
	return c.rejoinErr
}

// readAll reads all rooms back with a new client, and waits until the readers have received all their messages.
func (c *cluster) readAll(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	fresh, err := c.addUser("fresh", true).Connect(ctx, "fresh")
	if err != nil {
		return err
	}
	defer fresh.Close()
	for _, room := range c.rooms {
		head, err := simuser.ReadBack(ctx, fresh, room.Name, c.history)
		if err != nil {
			return err
		}
		for _, u := range c.users {
			if !u.Reads || !u.In(room.Name) {
				continue
			}
			var has uint64
			err := c.waitFor(u.Name+" has all of "+room.Name, recoveryTimeout, func() bool {
				c.history.Query(func(checked *checker.Checker) { has = checked.LastReceived(room.Name, u.Name) })
				return has >= head
			})
			if err != nil {
				return err
			}
			c.history.Add(checker.Event{Kind: checker.End, Room: room.Name, Who: u.Name})
		}
	}
	return nil
}
