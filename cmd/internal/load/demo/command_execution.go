package demo

import (
	"cmp"
	"context"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/shard/balance"
)

// execute executes a command and measures its effect on the rooms.
func (h *host) execute(ctx context.Context, c command) outcome {
	o := outcome{command: c}
	if s := h.cluster.shards[c.Shard]; s != nil {
		o.WasFrozen = s.isFrozen()
	}
	within := func(part func(context.Context) error) error {
		ctx, cancel := context.WithTimeout(ctx, stepTimeout)
		defer cancel()
		return part(ctx)
	}
	// Record the rooms' owners before the command takes effect. For a shard that has exited by itself, keep the earlier
	// record, because its rooms may have moved already.
	if c.Shard != "" && c.Verb != ended {
		h.lastPlacement = h.users.placement()
	}
	h.users.recordFault(c)
	var moveErr error
	if c.Shard != "" {
		moveErr = within(func(ctx context.Context) error { return h.applyAndAwaitMoves(ctx, &o) })
	}
	var messages int64
	ackErr := within(func(ctx context.Context) (err error) {
		messages, o.Pause, err = h.users.recordHeal(ctx, c)
		return err
	})
	if c.Shard != "" {
		now := h.users.placement()
		o.Moved, o.HereMoved, h.lastPlacement = now.movedSince(h.lastPlacement), now[Room] != h.lastPlacement[Room], now
	}
	if c.Verb == ended {
		o.Pause = 0 // The shard exited before latency measurement began, so the pause is unknown.
	}
	if c.Verb == heat {
		o.Pause = 0 // No probes were sent.
	}
	if err := cmp.Or(moveErr, ackErr, within(h.users.verifyAllRooms)); err != nil {
		o.Trouble = err.Error()
	}
	o.Shards, o.Figures = h.clusterState(), h.users.checkResult(messages)
	return o
}

// applyAndAwaitMoves applies the command of o to its shard and waits until the rooms have moved.
func (h *host) applyAndAwaitMoves(ctx context.Context, o *outcome) error {
	c := o.command
	if c.Verb != heat { // The probes would be the busiest room.
		defer h.users.startLatencyProbes(ctx)()
	}
	s := h.cluster.shards[c.Shard]
	var err error
	switch c.Verb {
	case kill, ended:
		s.Kill()
		delete(h.cluster.shards, c.Shard)
	case drain:
		err = s.Terminate(ctx, stepTimeout)
		s.Kill() // in case the shard did not exit after SIGTERM
		delete(h.cluster.shards, c.Shard)
	case freeze:
		s.freeze()
	case thaw:
		s.thaw()
	case heat:
		err = h.heatAndRebalance(ctx, o)
	case add:
		err = h.cluster.startShard(ctx, c.Shard)
		s = h.cluster.shards[c.Shard]
	}
	if err == nil && len(h.cluster.shardNamesWhere((*shard).Alive)) == 0 { // the last shard was killed from outside
		err = h.cluster.startShard(ctx, c.Shard)
		s = h.cluster.shards[c.Shard]
	}
	if err != nil {
		return err
	}
	var pins membership.Pins
	var askedAt time.Time
	return await(ctx, "rooms are still moving", func() bool {
		now := h.users.placement()
		h.thawBlockingShards(now)
		if time.Since(askedAt) > time.Second { // An operator may change the pins at any time.
			if status, err := h.session.Status(ctx); err == nil {
				pins = balance.PinsOf(status.Pins)
			}
			askedAt = time.Now()
		}
		return now.has(s.owner) == s.isRunning() && now.isSettled(pins)
	})
}

// thawBlockingShards resumes frozen shards that are due to resume, but only if rooms cannot move without them. That is
// the case if no other shard is running, or if a shard froze during a write on a system where other shards cannot kill
// it. All other frozen shards are resumed between commands, so that each event is measured separately.
func (h *host) thawBlockingShards(now placement) {
	noneRuns := len(h.cluster.shardNamesWhere((*shard).isRunning)) == 0
	for _, s := range h.cluster.shards {
		if s.thawDue() && (noneRuns || now.has(s.owner)) {
			s.thaw()
		}
	}
}
