package faulttest

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"
)

func releaseNemeses() []Nemesis {
	return []Nemesis{
		{Name: "kill-releasing", MinLength: 2 * time.Second, MaxLength: 4 * time.Second, Limits: crashLimits, Run: killReleasing},
		{Name: "zombie-releasing", MinLength: 5 * time.Second, MaxLength: 7 * time.Second, Limits: frozenLimits, Run: freezeAndResumeReleasing},
	}
}

// freezeReleasing sends SIGTERM to the hot room's owner and freezes it while it releases its first partition: just
// before or after it commits the owner record, and before it notifies any session.
func freezeReleasing(ctx context.Context, e *Episode) (p *Process, hit error, err error) {
	if p, err = e.ClaimOwnerOf(e.Load.HotRoom()); err != nil {
		return nil, nil, err
	}
	failpoint := "roomlog.release.afterCommit"
	if e.Rand.IntN(2) == 0 && e.Cluster.NATS() == nil {
		failpoint = "roomlog.release.inTx"
	}
	p.MayEnd()
	p.Signal(syscall.SIGTERM)
	hit = p.FreezeAt(ctx, failpoint, 4*time.Second)
	e.RecordStart(p.Name)
	e.Note("%s stood at %s", p.Name, failpoint)
	return p, e.ErrUnlessOverlapping(hit), nil
}

// killReleasing kills a shard while it releases a partition.
func killReleasing(ctx context.Context, e *Episode) error {
	p, hit, err := freezeReleasing(ctx, e)
	if err != nil {
		return err
	}
	p.Kill()
	sleep(ctx, e.Length)
	_, err = e.Cluster.StartShard(p.Name)
	return errors.Join(hit, err)
}

// freezeAndResumeReleasing freezes a shard while it releases a partition, and resumes it after other shards have taken
// over its rooms. The resumed shard must then shut down cleanly.
func freezeAndResumeReleasing(ctx context.Context, e *Episode) error {
	p, hit, err := freezeReleasing(ctx, e)
	if err != nil {
		return err
	}
	injected := time.Now()
	free := waitFor(ctx, e.takeoverTimeout(), "room that is writable again", func() bool { return len(e.Load.notWritable(injected)) == 0 })
	sleep(ctx, e.Length-time.Since(injected))
	p.Thaw()
	var left error
	select {
	case <-p.Ended(): // The shard shut down cleanly, or was killed earlier.
	case <-time.After(drainTimeout):
		left = fmt.Errorf("%s woke while it left and has not left after %s", p.Name, drainTimeout)
		p.Kill()
	}
	_, err = e.Cluster.StartShard(p.Name)
	return errors.Join(hit, free, left, err)
}
