package faulttest

import (
	"context"
	"fmt"
	"time"
)

// maxShards is the maximum number of shards in a run.
const maxShards = 5

func moveNemeses() []Nemesis {
	return []Nemesis{
		{Name: "join", MinLength: 2 * time.Second, MaxLength: 6 * time.Second, Limits: plannedLimits, Run: join},
		{Name: "drain", MinLength: 2 * time.Second, MaxLength: 6 * time.Second, Limits: plannedLimits, Run: drain},
		{Name: "drain-command", MinLength: 2 * time.Second, MaxLength: 6 * time.Second, Limits: plannedLimits, Run: drainByCommand},
		{Name: "rolling", MinLength: time.Second, MaxLength: 3 * time.Second, Limits: plannedLimits, Run: rollingRestart},
	}
}

// join adds a shard. If there are maxShards already, the newest leaves first.
func join(ctx context.Context, e *Episode) error {
	if live := e.Cluster.Live("shard"); len(live) >= maxShards {
		p := live[len(live)-1]
		if !e.Claim(p) {
			return errNoFreeTarget
		}
		if err := p.Terminate(drainTimeout); err != nil {
			return err
		}
	}
	name := e.Cluster.freeName(func(string) bool { return true })
	e.RecordStart(name)
	_, err := e.Cluster.StartShard(name)
	sleep(ctx, e.Length)
	return err
}

// drain shuts a shard down with SIGTERM and restarts it later.
func drain(ctx context.Context, e *Episode) error {
	p, err := e.ClaimShard()
	if err != nil {
		return err
	}
	e.RecordStart(p.Name)
	start := time.Now()
	if err := p.Terminate(drainTimeout); err != nil {
		return err
	}
	e.Note("%s had left after %s", p.Name, time.Since(start).Round(time.Millisecond))
	sleep(ctx, e.Length)
	_, err = e.Cluster.StartShard(p.Name)
	return err
}

// drainByCommand shuts a shard down with px drain, as an operator would, and restarts it later.
func drainByCommand(ctx context.Context, e *Episode) error {
	if len(e.Cluster.Live("router")) == 0 {
		return errNoFreeTarget
	}
	p, err := e.ClaimShard()
	if err != nil {
		return err
	}
	e.RecordStart(p.Name)
	p.MayEnd()
	if err := e.Cluster.command(ctx, "drain", e.Cluster.operatorFlags(), p.Name); err != nil && e.alone { // on a full disk, px drain reports partitions that were not released
		return err
	}
	sleep(ctx, e.Length)
	_, err = e.Cluster.StartShard(p.Name)
	return err
}

// rollingRestart performs two rolling restarts of all shards.
func rollingRestart(ctx context.Context, e *Episode) error {
	for range 2 {
		for _, p := range e.Cluster.Live("shard") {
			if !e.Claim(p) {
				continue
			}
			e.RecordStart("all")
			if err := p.Terminate(drainTimeout); err != nil {
				return err
			}
			if _, err := e.Cluster.StartShard(p.Name); err != nil {
				return err
			}
			e.unclaim()
			sleep(ctx, e.Length)
		}
	}
	return nil
}

// freeName returns the first shard name for which fits returns true and that no shard has ever used. The names of
// exited shards are excluded too, because those shards may be about to restart.
func (c *Cluster) freeName(fits func(name string) bool) string {
	had := map[string]bool{}
	for _, p := range c.All() {
		had[p.Name] = true
	}
	for i := 1; ; i++ {
		if name := fmt.Sprint("s", i); !had[name] && fits(name) {
			return name
		}
	}
}
