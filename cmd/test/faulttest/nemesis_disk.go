package faulttest

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// diskRecoveryLimit is how long messages may still be rejected after a full disk is freed.
const diskRecoveryLimit = time.Second

// rejectLimit is how long an "immediate" error response may take. It allows for the second that a shard waits for an
// unavailable partition before it rejects a command.
const rejectLimit = 1500 * time.Millisecond

func diskNemeses() []Nemesis {
	// A message sent just before the fault may be delayed for as long as the fault lasts, plus two seconds.
	lasts := func(most time.Duration) Limits { return Limits{Max: most + 2*time.Second} }
	return []Nemesis{
		{Name: "disk-full", SkipReason: needsDisk, MinLength: 3 * time.Second, MaxLength: 8 * time.Second, Limits: lasts(8 * time.Second), OtherRoomLimits: lasts(8 * time.Second), NoMoves: true, Run: diskFull},
		{Name: "disk-stall", SkipReason: needsDisk, MinLength: 3 * time.Second, MaxLength: 6 * time.Second, Limits: lasts(7 * time.Second), OtherRoomLimits: lasts(7 * time.Second), Run: freezeDiskAndCutTwoShards},
	}
}

func needsDisk(c *Cluster) string {
	if c.opts.Site == nil || c.opts.Site.Disk == nil {
		return "its data is on no disk of its own"
	}
	if len(c.opts.NATS) > 0 {
		return "its rooms are on its log's servers' disks"
	}
	return needsNetwork(c)
}

// diskFull fills the disk completely and then frees it. Meanwhile every message must get a prompt response,
// acknowledged messages must survive, and no process may need a restart.
func diskFull(ctx context.Context, e *Episode) error {
	d := e.Cluster.opts.Site.Disk
	room := e.Load.Rooms()[1]
	e.RecordStart("all")
	if err := d.Fill(); err != nil {
		return err
	}
	// The storage files have some spare space, so the first messages are stored. All later ones must be rejected
	// promptly.
	acked, unanswered, refused := 0, 0, map[string]int{}
	var worst time.Duration
	var err error
	full := time.Now()
	// Keep the disk full until a message has been rejected, for up to MaxLength. On a busy machine, so few messages
	// arrive that they may fit into the storage files' preallocated space for a while.
	lasts := func() bool {
		since := time.Since(full)
		return since < e.Length || len(refused) == 0 && since < e.Nemesis.MaxLength
	}
	for ; lasts() && ctx.Err() == nil; sleep(ctx, 50*time.Millisecond) {
		start := time.Now()
		code, failed := e.Load.sendOnce(ctx, room, failThreshold(5*time.Second))
		worst = max(worst, time.Since(start))
		switch {
		case failed != nil && !e.alone: // another nemesis may have stopped the shard
			unanswered++
		case failed != nil:
			err = fmt.Errorf("a message while the disk is full: %w", failed)
		case code == "":
			acked++
		default:
			refused[code]++
		}
	}
	e.Note("while it is full: refused %v, taken %d", refused, acked)
	e.RecordTiming("the slowest answer on the full disk came", worst, rejectLimit)
	if err == nil && len(refused) == 0 && unanswered == 0 {
		err = fmt.Errorf("nothing was refused by a full disk, %d messages were taken", acked)
	}
	if freed := d.Free(); freed != nil {
		return errors.Join(err, freed)
	}
	start := time.Now()
	why := ""
	wait := waitFor(ctx, failThreshold(5*time.Second), "acknowledgement after the disk was freed", func() bool {
		code, sent := e.Load.sendOnce(ctx, room, time.Second)
		why = fmt.Sprint(code, sent)
		return sent == nil && code == ""
	})
	e.RecordTiming("the freed disk was writable", time.Since(start), diskRecoveryLimit)
	if wait != nil {
		wait = fmt.Errorf("%w: %s", wait, why)
	}
	return errors.Join(err, wait)
}

// freezeDiskAndCutTwoShards freezes the file system that all shards share while two of them are cut off from each other
// by the network. Gossip tells each of the two that the other is dead, and neither sees a new heartbeat from any shard.
func freezeDiskAndCutTwoShards(ctx context.Context, e *Episode) error {
	site := e.Cluster.opts.Site
	c, _, err := e.cutBetweenTwo()
	if err != nil {
		return err
	}
	before := e.Cluster.movesPerPartition()
	e.RecordStart("all")
	heal, err := site.Net.Cut(c)
	if err != nil {
		return err
	}
	froze := site.Disk.Freeze()
	sleep(ctx, e.Length)
	thawed := site.Disk.Thaw()
	// Wait a second, so that a shard that wrongly takes partitions from live shards has time to do so.
	sleep(ctx, time.Second)
	most := 0
	for p, n := range e.Cluster.movesPerPartition() {
		most = max(most, n-before[p])
	}
	e.Note("partitions changed their owner at most %d times", most)
	return errors.Join(froze, thawed, err, heal(), e.awaitAgreedTable(ctx))
}
