package faulttest

import (
	"context"
	"time"
)

func killNemeses() []Nemesis {
	return []Nemesis{
		{Name: "kill", MinLength: 2 * time.Second, MaxLength: 6 * time.Second, Limits: crashLimits, OtherRoomLimits: bystanderLimits, Run: kill},
		{Name: "kill-two", MinLength: 2 * time.Second, MaxLength: 6 * time.Second, Limits: crashLimits, OtherRoomLimits: bystanderLimits, SkipReason: needsThreeShards, Run: killTwo},
		{Name: "kill-again", MinLength: 2 * time.Second, MaxLength: 6 * time.Second, Limits: Limits{Max: 4 * time.Second}, SkipReason: needsThreeShards, Run: killDuringFailover},
		killAt("kill-before", "roomlog.append.beforeBegin"),
		killAt("kill-inside", "roomlog.append.inTx"),
		killAt("kill-after", "roomlog.append.afterCommit"),
		{Name: "kill-acquiring", MinLength: 2 * time.Second, MaxLength: 4 * time.Second, Limits: Limits{Max: 4 * time.Second}, SkipReason: needsThreeShards, Run: killAcquiring},
	}
}

func needsThreeShards(c *Cluster) string {
	if len(c.Live("shard")) < 3 {
		return "it needs three shards"
	}
	return ""
}

// kill kills a shard and restarts it later.
func kill(ctx context.Context, e *Episode) error {
	p, err := e.ClaimShard()
	if err != nil {
		return err
	}
	e.RecordStart(p.Name)
	p.Kill()
	sleep(ctx, e.Length)
	_, err = e.Cluster.StartShard(p.Name)
	return err
}

// killTwo kills two shards at once.
func killTwo(ctx context.Context, e *Episode) error {
	p, err := e.ClaimShard()
	if err != nil {
		return err
	}
	q, err := e.ClaimShard()
	if err != nil {
		return err
	}
	e.RecordStart(p.Name, q.Name)
	go p.Kill()
	q.Kill()
	<-p.Ended()
	sleep(ctx, e.Length)
	return e.restartShards(p, q)
}

// killDuringFailover kills the hot room's owner and then, during the failover, another shard, which may be the
// successor.
func killDuringFailover(ctx context.Context, e *Episode) error {
	p, q, err := e.claimHotOwnerAndAnother()
	if err != nil {
		return err
	}
	e.RecordStart(p.Name, q.Name)
	p.Kill()
	sleep(ctx, time.Duration(e.Rand.IntN(300))*time.Millisecond)
	q.Kill()
	sleep(ctx, e.Length)
	return e.restartShards(p, q)
}

// killAt returns a nemesis that kills the hot room's owner at an append failpoint.
func killAt(name, failpoint string) Nemesis {
	return Nemesis{Name: name, MinLength: 2 * time.Second, MaxLength: 4 * time.Second, Limits: crashLimits, OtherRoomLimits: bystanderLimits, Run: func(ctx context.Context, e *Episode) error {
		p, err := e.ClaimOwnerOf(e.Load.HotRoom())
		if err != nil {
			return err
		}
		if err := p.FreezeAt(ctx, failpoint, 5*time.Second); err != nil {
			return e.ErrUnlessOverlapping(err)
		}
		e.RecordStart(p.Name)
		p.Kill()
		sleep(ctx, e.Length)
		_, err = e.Cluster.StartShard(p.Name)
		return err
	}}
}

// killAcquiring kills a successor during a takeover, just before or after it commits its owner record and before any
// other process has read it.
func killAcquiring(ctx context.Context, e *Episode) error {
	p, q, err := e.claimHotOwnerAndAnother()
	if err != nil {
		return err
	}
	e.RecordStart(p.Name, q.Name)
	p.Kill()
	hit := q.FreezeAt(ctx, e.acquireFailpoint(), 4*time.Second)
	q.Kill()
	sleep(ctx, e.Length)
	if err := e.restartShards(p, q); err != nil {
		return err
	}
	return e.ErrUnlessOverlapping(hit)
}

// claimHotOwnerAndAnother claims the hot room's owner and one more shard.
func (e *Episode) claimHotOwnerAndAnother() (owner, other *Process, err error) {
	if owner, err = e.ClaimOwnerOf(e.Load.HotRoom()); err != nil {
		return nil, nil, err
	}
	other, err = e.ClaimShard()
	return owner, other, err
}

// restartShards restarts shards that have exited, under the same names.
func (e *Episode) restartShards(shards ...*Process) error {
	for _, p := range shards {
		if _, err := e.Cluster.StartShard(p.Name); err != nil {
			return err
		}
	}
	return nil
}

// acquireFailpoint picks a random failpoint within a takeover.
func (e *Episode) acquireFailpoint() string {
	if e.Rand.IntN(2) == 0 && e.Cluster.NATS() == nil {
		return "roomlog.acquire.inTx"
	}
	return "roomlog.acquire.afterCommit"
}
