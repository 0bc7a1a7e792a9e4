package faulttest

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/load/child"
)

func freezeNemeses() []Nemesis {
	return []Nemesis{
		{Name: "zombie", MinLength: time.Second, MaxLength: 3 * time.Second, Limits: silenceLimits, OtherRoomLimits: bystanderLimits, Run: freezeOwnerUntilReplaced("")},
		{Name: "zombie-before", MinLength: time.Second, MaxLength: 3 * time.Second, Limits: silenceLimits, OtherRoomLimits: bystanderLimits, Run: freezeOwnerUntilReplaced("roomlog.append.beforeBegin")},
		{Name: "zombie-inside", MinLength: time.Second, MaxLength: 3 * time.Second, Limits: frozenLimits, OtherRoomLimits: bystanderLimits, Run: freezeOwnerUntilReplaced("roomlog.append.inTx")},
		{Name: "zombie-after", MinLength: time.Second, MaxLength: 3 * time.Second, Limits: silenceLimits, OtherRoomLimits: bystanderLimits, Run: freezeOwnerUntilReplaced("roomlog.append.afterCommit")},
		{Name: "zombie-quiet", MinLength: time.Second, MaxLength: 3 * time.Second, Limits: silenceLimits, OtherRoomLimits: bystanderLimits, Run: freezeQuietRoomOwner},
		{Name: "zombie-acquiring", MinLength: 5 * time.Second, MaxLength: 7 * time.Second, Limits: frozenLimits, SkipReason: needsThreeShards, Run: freezeWhileAcquiring},
		{Name: "stops", MinLength: 4 * time.Second, MaxLength: 8 * time.Second, Limits: Limits{Max: longestStop + bystanderLimits.Max}, OtherRoomLimits: bystanderLimits, NoMoves: true, Run: briefFreezes},
		{Name: "slow", MinLength: 4 * time.Second, MaxLength: 10 * time.Second, Limits: bystanderLimits, OtherRoomLimits: bystanderLimits, NoMoves: true, Run: burnCPU},
	}
}

const (
	successorAcks = 100         // messages that the new owner must acknowledge before the frozen shard resumes
	redirectLimit = time.Second // time allowed for a resumed former owner to redirect its sessions
	longestStop   = time.Second // longest freeze of a shard that must not affect the others
)

// freezeOwnerUntilReplaced freezes the hot room's owner, either immediately or at the given append failpoint, waits
// until its successor has acknowledged successorAcks messages, and resumes it.
func freezeOwnerUntilReplaced(failpoint string) func(context.Context, *Episode) error {
	return func(ctx context.Context, e *Episode) error {
		hot := e.Load.HotRoom()
		p, err := e.ClaimOwnerOf(hot)
		if err != nil {
			return err
		}
		w, err := openPinned(ctx, e.Load, hot, "witness-"+e.ID)
		if err != nil {
			return e.ErrUnlessOverlapping(fmt.Errorf("the witness: %w", err))
		}
		defer w.leave()
		if err := p.FreezeAt(ctx, failpoint, 5*time.Second); err != nil {
			p.Thaw()
			return e.ErrUnlessOverlapping(err)
		}
		e.RecordStart(p.Name)
		refused := strings.Count(p.Logged(), "append refused")
		p.MayEnd() // The shard that takes over kills p if p holds a file lock.
		defer p.MustLive()
		before := e.Load.Acked(hot)
		taken := waitFor(ctx, e.takeoverTimeout(), "successor that has acknowledged a hundred messages", func() bool {
			return e.Load.Owner(hot) != p.Name && e.Load.Acked(hot) >= before+successorAcks
		})
		sleep(ctx, e.Length)
		p.Thaw()
		if taken != nil {
			return taken
		}
		return e.checkResumed(ctx, p, w, failpoint, refused)
	}
}

// checkResumed checks that a former owner, once resumed, redirects its sessions and stores nothing.
func (e *Episode) checkResumed(ctx context.Context, p *Process, w *shardPinnedSession, failpoint string, refused int) error {
	start := time.Now()
	if !w.endedWithin(failThreshold(redirectLimit)+e.slack()) && p.Alive() {
		return fmt.Errorf("I7 honest owner: %s woke and its session in #%s was not sent elsewhere within %s", p.Name, w.room, redirectLimit)
	}
	e.Note("%s woke, its session was gone after %s (%v)", p.Name, time.Since(start).Round(time.Millisecond), w.err)
	switch {
	case !p.Alive():
		e.Note("%s had been ended by force", p.Name)
		_, err := e.Cluster.StartShard(p.Name)
		return err
	case failpoint == "roomlog.append.beforeBegin":
		err := waitFor(ctx, failThreshold(2*redirectLimit), "refused append of "+p.Name+", which stood before it", func() bool {
			return strings.Count(p.Logged(), "append refused") > refused
		})
		if err != nil {
			return fmt.Errorf("I6 one writer: %w", err)
		}
	}
	return nil
}

// freezeWhileAcquiring freezes a successor while it takes over. The next successor must not
// wait for it.
func freezeWhileAcquiring(ctx context.Context, e *Episode) error {
	p, q, err := e.claimHotOwnerAndAnother()
	if err != nil {
		return err
	}
	failpoint := e.acquireFailpoint()
	q.MayEnd() // The shard that takes over kills q if q holds a file lock.
	defer q.MustLive()
	e.RecordStart(p.Name, q.Name)
	p.Kill()
	hit := q.FreezeAt(ctx, failpoint, 4*time.Second)
	injected := time.Now()
	free := waitFor(ctx, e.takeoverTimeout(), "room that is writable again", func() bool { return len(e.Load.notWritable(injected)) == 0 })
	e.Note("%s stood at %s; all rooms were writable %s later", q.Name, failpoint, time.Since(injected).Round(time.Millisecond))
	sleep(ctx, e.Length-time.Since(injected))
	q.Thaw()
	_, again := e.Cluster.StartShard(p.Name)
	sleep(ctx, time.Second)
	if !q.Alive() {
		e.Note("%s had been ended by force", q.Name)
		_, err = e.Cluster.StartShard(q.Name)
	}
	return errors.Join(e.ErrUnlessOverlapping(hit), free, again, err)
}

// briefFreezes freezes a shard several times, so briefly that no partition table may change.
func briefFreezes(ctx context.Context, e *Episode) error {
	p, err := e.ClaimShard()
	if err != nil {
		return err
	}
	watched := e.watchTables(ctx, p)
	e.RecordStart(p.Name)
	for end := time.Now().Add(e.Length); time.Now().Before(end) && ctx.Err() == nil; {
		d := 200*time.Millisecond + time.Duration(e.Rand.Int64N(int64(longestStop-200*time.Millisecond)))
		start := time.Now()
		if err := p.Freeze(ctx); err != nil {
			p.Thaw()
			return err
		}
		sleep(ctx, d)
		p.Thaw()
		e.Note("stopped for %s", time.Since(start).Round(time.Millisecond))
		sleep(ctx, 500*time.Millisecond+time.Duration(e.Rand.Int64N(int64(time.Second))))
	}
	return watched()
}

// burnCPU starts processes that saturate all CPUs.
func burnCPU(ctx context.Context, e *Episode) error {
	watched := e.watchTables(ctx)
	e.RecordStart("all")
	var burners []*exec.Cmd
	defer func() {
		for _, b := range burners {
			b.Process.Kill()
			b.Wait() //nolint:errcheck // the process was just killed
		}
	}()
	for range runtime.NumCPU() {
		b := exec.Command("sh", "-c", "while :; do :; done")
		child.EndWithParent(b)
		if err := b.Start(); err != nil {
			return err
		}
		burners = append(burners, b)
	}
	sleep(ctx, e.Length)
	return watched()
}

// watchTables polls the partition tables of all shards except the given ones. The returned function stops polling and
// returns an error if a table has changed.
func (e *Episode) watchTables(ctx context.Context, but ...*Process) func() error {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	var mu sync.Mutex
	var changes []string
	for _, p := range e.Cluster.Live("shard") {
		if slices.Contains(but, p) {
			continue
		}
		wg.Go(func() {
			last := ""
			for ; ctx.Err() == nil; sleep(ctx, 50*time.Millisecond) {
				now, err := e.Cluster.partitionTableVersion(ctx, p.Client)
				if err != nil {
					continue // The shard is slow, or an overlapping fault has killed it.
				}
				if last != "" && now != last {
					mu.Lock()
					changes = append(changes, p.Name)
					mu.Unlock()
				}
				last = now
			}
		})
	}
	return func() error {
		cancel()
		wg.Wait()
		if len(changes) > 0 && e.expectsSteadyTable() {
			return fmt.Errorf("tables changed (at %v): somebody was taken for dead", changes)
		}
		return nil
	}
}
