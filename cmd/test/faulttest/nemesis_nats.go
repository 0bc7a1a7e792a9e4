package faulttest

import (
	"context"
	"errors"
	"slices"

	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

func needsNATS(c *Cluster) string {
	if len(c.NATS()) < 3 {
		return "it needs a room log on three NATS servers"
	}
	return ""
}

// killNATS kills one of the NATS servers, which leads some of the streams, and restarts it.
func killNATS(ctx context.Context, e *Episode) error { return e.killNATS(ctx, nil) }

// killNATSAndShard kills a shard together with the NATS server that leads the most streams, as when a machine loses
// power.
func killNATSAndShard(ctx context.Context, e *Episode) error {
	p, err := e.ClaimShard()
	if err != nil {
		return err
	}
	err = e.killNATS(ctx, p)
	_, again := e.Cluster.StartShard(p.Name)
	return errors.Join(err, again)
}

func (e *Episode) killNATS(ctx context.Context, with *Process) error {
	if !e.Cluster.claimNATS() {
		return errNoFreeTarget
	}
	defer e.Cluster.unclaimNATS()
	servers := e.Cluster.NATS()
	s := servers[e.Rand.IntN(len(servers))]
	names := []string{s.Config.Name}
	if with != nil {
		s = slices.MaxFunc(servers, func(a, b *natstest.Server) int { return a.Leads(e.t) - b.Leads(e.t) })
		e.Note("%s led %d streams", s.Config.Name, s.Leads(e.t))
		names = []string{s.Config.Name, with.Name}
	}
	e.RecordStart(names...)
	s.Kill()
	if with != nil {
		with.Kill()
	}
	sleep(ctx, e.Length)
	return s.Run()
}
