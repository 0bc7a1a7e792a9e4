package faulttest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

func restartNemeses() []Nemesis {
	return []Nemesis{
		{Name: "restart", MinLength: 2 * time.Second, MaxLength: 4 * time.Second, Limits: crashLimits, OtherRoomLimits: bystanderLimits, Run: restart},
		{Name: "restart-there", MinLength: 2 * time.Second, MaxLength: 4 * time.Second, Limits: crashLimits, OtherRoomLimits: bystanderLimits, Run: restartSameAddr},
		{Name: "restart-frozen", MinLength: time.Second, MaxLength: 3 * time.Second, Limits: silenceLimits, OtherRoomLimits: bystanderLimits, Run: restartFrozen},
		{Name: "twin", MinLength: time.Second, MaxLength: 2 * time.Second, Limits: bystanderLimits, OtherRoomLimits: bystanderLimits, NoMoves: true, Run: duplicateName},
	}
}

// maxRestartDelay is the longest time between a shard's exit and its restart. It is too short for gossip or heartbeats
// to detect the exit, so only processes that were connected to the shard can notice it.
const maxRestartDelay = 300 * time.Millisecond

// restart kills a shard and restarts it immediately at a different address.
func restart(ctx context.Context, e *Episode) error {
	return restartAt(ctx, e, func(*Process) []string { return nil })
}

// restartSameAddr kills a shard and restarts it immediately at the same address.
func restartSameAddr(ctx context.Context, e *Episode) error {
	return restartAt(ctx, e, func(p *Process) []string { return []string{"--listen", p.Client} })
}

func restartAt(ctx context.Context, e *Episode, args func(*Process) []string) error {
	p, err := e.ClaimShard()
	if err != nil {
		return err
	}
	e.RecordStart(p.Name)
	p.Kill()
	sleep(ctx, time.Duration(e.Rand.Int64N(int64(maxRestartDelay))))
	start := time.Now()
	if _, err := e.Cluster.StartShard(p.Name, args(p)...); err != nil {
		return err
	}
	e.Note("%s was ready again after %s", p.Name, time.Since(start).Round(time.Millisecond))
	sleep(ctx, e.Length)
	return nil
}

// restartFrozen starts a shard under the name of a frozen one. When the frozen shard resumes, it must detect that it
// has been superseded, and exit.
func restartFrozen(ctx context.Context, e *Episode) error {
	p, err := e.ClaimShard()
	if err != nil {
		return err
	}
	if err := p.Freeze(ctx); err != nil {
		p.Thaw()
		return err
	}
	e.RecordStart(p.Name)
	p.MayEnd()
	_, err = e.Cluster.StartShard(p.Name)
	sleep(ctx, e.Length)
	p.Thaw()
	select {
	case <-p.Ended():
		e.Note("the old %s ended with %v", p.Name, p.Exit())
	case <-time.After(5 * time.Second):
		err = errors.Join(err, fmt.Errorf("the old %s lives 5 s after it woke beside a newer one of its name", p.Name))
		p.Kill()
	}
	return err
}

// duplicateName starts a second shard under the name of a live one. The new shard must fail with an error that
// includes the name, and no room may be affected.
func duplicateName(ctx context.Context, e *Episode) error {
	p, err := e.ClaimShard()
	if err != nil {
		return err
	}
	e.RecordStart(p.Name)
	q, err := e.Cluster.StartShard(p.Name)
	if err == nil {
		q.Kill()
		return fmt.Errorf("a second %s was taken in beside the living one", p.Name)
	}
	if !strings.Contains(err.Error(), fmt.Sprintf("%q", p.Name)) {
		return fmt.Errorf("a second %s was refused without its name: %w", p.Name, err)
	}
	sleep(ctx, e.Length)
	return nil
}
