package faulttest

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"
)

// slowLogFile is the file in a process's failpoint directory that delays its storage writes while it exists.
const slowLogFile = "slow-log"

// slowLogFailpoints returns the settings of the failpoints that slowLogFile arms.
func slowLogFailpoints(folder string) string {
	file := filepath.Join(folder, slowLogFile)
	return "roomlog.append.beforeBegin=delay:50ms-500ms@" + file + ";roomlog.beat.inWrite=delay:50ms-500ms@" + file + ";"
}

func slowNemeses() []Nemesis {
	return []Nemesis{
		// The limits allow for several delayed storage writes: a message may wait for the previous append as well as
		// its own, and a joining client waits for the appends that its join requires.
		{Name: "slow-log", MinLength: 4 * time.Second, MaxLength: 8 * time.Second, Limits: Limits{Max: 2 * time.Second}, OtherRoomLimits: Limits{Max: 2 * time.Second}, NoMoves: true, Run: delayStorageWrites},
		// How long the slowed shard's rooms pause depends on their traffic, so their limit is generous. Rooms on other
		// shards must not be affected.
		{Name: "slow-link", SkipReason: needsNetwork, MinLength: 4 * time.Second, MaxLength: 8 * time.Second, Limits: Limits{Max: 20 * time.Second}, OtherRoomLimits: bystanderLimits, Run: slowLink},
	}
}

// delayStorageWrites delays every append and every heartbeat of all shards by 50 to 500 ms.
func delayStorageWrites(ctx context.Context, e *Episode) error {
	shards := e.Cluster.Live("shard")
	var errs []error
	e.RecordStart("all")
	for _, p := range shards {
		errs = append(errs, p.arm(slowLogFile))
	}
	sleep(ctx, e.Length)
	for _, p := range shards {
		p.disarm(slowLogFile)
	}
	return errors.Join(errs...)
}

// slowLink limits a shard's network link to 64 KiB/s. It never picks the owner of the hot room, whose traffic alone
// exceeds that.
func slowLink(ctx context.Context, e *Episode) error {
	list := e.Cluster.Live("shard")
	e.Rand.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	hot := e.Load.Owner(e.Load.HotRoom())
	list = slices.DeleteFunc(list, func(p *Process) bool { return p.Name == hot })
	p, err := e.claimFirst(list)
	if err != nil {
		return err
	}
	m, err := e.Cluster.opts.Site.Machine(p.Name)
	if err != nil {
		return err
	}
	before := e.Load.Moves()
	e.RecordStart(p.Name)
	net := e.Cluster.opts.Site.Net
	if err := net.Slow(m, 64<<10); err != nil {
		return err
	}
	sleep(ctx, e.Length)
	e.Note("%d rooms moved meanwhile", e.Load.Moves()-before)
	return errors.Join(net.Slow(m, 0), e.awaitAgreedTable(ctx))
}
