package faulttest

import (
	"context"
	"errors"
	"fmt"
	"time"

	"positivity-exchange/membership"
)

func suspendNemeses() []Nemesis {
	return []Nemesis{
		{Name: "suspend", MinLength: 3 * time.Second, MaxLength: 5 * time.Second, Limits: Limits{Max: 6 * time.Second}, SkipReason: needsUp(false), NoMoves: true, Run: suspend},
		{Name: "suspend-beside", MinLength: time.Second, MaxLength: 3 * time.Second, Limits: Limits{Max: suspendTakeoverLimit}, SkipReason: needsUp(true), Run: suspendWithSeparateShard},
		{Name: "suspend-inside", MinLength: 4 * time.Second, MaxLength: 6 * time.Second, SkipReason: needsUp(true), Run: suspendInTransaction},
	}
}

// suspendTakeoverLimit is how long the separate shard may take to serve all rooms after px up is suspended. Clients
// must also notice that a router is unresponsive, and gossip slows its failure detection while most nodes are silent.
const suspendTakeoverLimit = 14 * time.Second

func needsUp(beside bool) func(*Cluster) string {
	return func(c *Cluster) string {
		if len(c.Live("up")) == 0 || beside != c.opts.SeparateShard {
			return "it needs a px up, alone or with a shard beside it"
		}
		return ""
	}
}

// suspend stops a whole px up process, as Ctrl-Z does, and resumes it.
func suspend(ctx context.Context, e *Episode) error {
	return e.suspend(ctx, "", func(*Process) error { return nil })
}

// suspendWithSeparateShard suspends px up while a separate shard is running. That shard takes over all rooms, unless px
// up happens to be inside a transaction.
func suspendWithSeparateShard(ctx context.Context, e *Episode) error {
	return e.suspend(ctx, "", func(up *Process) error {
		injected := time.Now()
		err := waitFor(ctx, failThreshold(suspendTakeoverLimit), "room that the shard beside px up serves", func() bool {
			return len(e.Load.notWritable(injected)) == 0 || e.blockedBy(up)
		})
		e.Note("the shard beside px up had all rooms after %s; blocked by px up: %v", time.Since(injected).Round(time.Millisecond), e.blockedBy(up))
		return err
	})
}

// suspendInTransaction suspends px up inside a transaction. The separate shard takes over all rooms except those of the
// locked partition. It must wait for these, because it may not kill a process that also runs a router.
func suspendInTransaction(ctx context.Context, e *Episode) error {
	return e.suspend(ctx, "roomlog.append.inTx", func(up *Process) error {
		injected := time.Now()
		return waitFor(ctx, failThreshold(suspendTakeoverLimit), "cluster that waits for one partition", func() bool {
			partitions := map[int]bool{}
			for _, room := range e.Load.notWritable(injected) {
				partitions[membership.Partition(room)] = true
			}
			// Only the partition that px up has locked may remain unwritable. If it has no room with traffic, only the
			// separate shard's log shows that the partition is blocked.
			return len(partitions) == 1 || len(partitions) == 0 && e.blockedBy(up)
		})
	})
}

// blockedBy reports whether a shard has logged that it is waiting for the suspended px up.
func (e *Episode) blockedBy(up *Process) bool {
	return e.Cluster.countLogged(fmt.Sprint("pid=", up.PID())) > 0
}

// suspend stops px up, either immediately or at a failpoint, calls meanwhile, and resumes px up after the episode's
// length. It fails if anything else has killed or resumed the process.
func (e *Episode) suspend(ctx context.Context, failpoint string, meanwhile func(up *Process) error) error {
	p, err := e.claimFirst(e.Cluster.Live("up"))
	if err != nil {
		return err
	}
	defer p.Thaw()
	if err := p.FreezeAt(ctx, failpoint, 5*time.Second); err != nil {
		return err
	}
	var shards []string
	for i := range e.Cluster.opts.Shards {
		shards = append(shards, fmt.Sprint("s", i+1))
	}
	e.RecordStart(shards...)
	err = meanwhile(p)
	sleep(ctx, e.Length)
	if state := p.State(); state != 'T' {
		err = errors.Join(err, fmt.Errorf("px up is in state %c and not suspended any more", state))
	}
	return err
}
