package demo

import (
	"cmp"
	"context"
)

// carryOut does what a command says, and measures what that has done to the rooms.
func (h *host) carryOut(ctx context.Context, c command) outcome {
	o := outcome{command: c}
	if s := h.cluster.shards[c.Shard]; s != nil {
		o.WasFrozen = s.isFrozen()
	}
	within := func(part func(context.Context) error) error {
		ctx, cancel := context.WithTimeout(ctx, restWithin)
		defer cancel()
		return part(ctx)
	}
	if c.Shard != "" && c.Verb != ended { // rooms of a shard that has ended may have moved already
		h.placed = h.crowd.placement()
	}
	h.crowd.began(c)
	var moveErr error
	if c.Shard != "" {
		moveErr = within(func(ctx context.Context) error { return h.move(ctx, c) })
	}
	var messages int64
	ackErr := within(func(ctx context.Context) (err error) {
		messages, o.Pause, err = h.crowd.healed(ctx, c)
		return err
	})
	if c.Shard != "" {
		now := h.crowd.placement()
		o.Moved, o.HereMoved, h.placed = now.movedSince(h.placed), now[Room] != h.placed[Room], now
	}
	if c.Verb == ended {
		o.Pause = 0 // it began before the pulse
	}
	if err := cmp.Or(moveErr, ackErr, within(h.crowd.reread)); err != nil {
		o.Trouble = err.Error()
	}
	o.Shards, o.Figures = h.shards(), h.crowd.figures(messages)
	return o
}

// move does to a shard what a command says, and waits until the rooms have moved.
func (h *host) move(ctx context.Context, c command) error {
	defer h.crowd.pulse(ctx)()
	s := h.cluster.shards[c.Shard]
	var err error
	switch c.Verb {
	case kill, ended:
		s.Kill()
		delete(h.cluster.shards, c.Shard)
	case drain:
		err = s.Terminate(ctx, restWithin)
		s.Kill() // if it has not ended
		delete(h.cluster.shards, c.Shard)
	case freeze:
		s.freeze()
	case thaw:
		s.thaw()
	case add:
		err = h.cluster.startShard(ctx, c.Shard)
		s = h.cluster.shards[c.Shard]
	}
	if err == nil && len(h.cluster.names((*shard).Alive)) == 0 { // the last one was ended from outside
		err = h.cluster.startShard(ctx, c.Shard)
		s = h.cluster.shards[c.Shard]
	}
	if err != nil {
		return err
	}
	return await(ctx, "rooms are still on their way", func() bool {
		now := h.crowd.placement()
		h.thawNeeded(now)
		return now.has(s.owner) == s.runs() && now.isAtRest()
	})
}

// thawNeeded thaws the shards whose time is over, if rooms wait for them: no other shard runs, or they froze in the middle
// of a write on a system where others cannot kill them. All others thaw between two commands, so that each has its own figures.
func (h *host) thawNeeded(now placement) {
	noneRuns := len(h.cluster.names((*shard).runs)) == 0
	for _, s := range h.cluster.shards {
		if s.isToThaw() && (noneRuns || now.has(s.owner)) {
			s.thaw()
		}
	}
}
