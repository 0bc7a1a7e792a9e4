package demo

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"positivity-exchange/client"
)

const (
	mostWaiting = 3                      // commands, besides the one that is carried out
	dueEvery    = 200 * time.Millisecond // between two looks at what is due without a command
	checkEvery  = 2 * time.Minute
	restWithin  = time.Minute // for each of a command's three parts: the moves, the acknowledgements, the read-back
)

// host carries out the commands that people say in the demo's room, and answers there.
type host struct {
	cluster *cluster
	crowd   *crowd
	session *client.Session
	opts    Options
	waiting chan command

	// Only the goroutine of serve uses these.
	placed   placement // after the last command
	breaches int       // that the room was told of
	checkAt  time.Time
}

// listen queues the commands that people say, until the session is closed.
func (h *host) listen() {
	var l listener
	saidBusy := false
	for e := range h.session.Events() {
		c, ok := l.hear(e)
		if !ok {
			continue
		}
		select {
		case h.waiting <- c:
			saidBusy = false
		default:
			if !saidBusy { // once, or a flood would be answered with one
				h.post(busyWords)
			}
			saidBusy = true
		}
	}
}

func (h *host) post(text string) {
	h.session.Post(Room, text) //nolint:errcheck // it fails once the demo ends, or an operator has put the host out
}

// serve carries out one command after the other until ctx ends, or a process without which the demo is of no use.
func (h *host) serve(ctx context.Context) error {
	tick := time.NewTicker(dueEvery)
	defer tick.Stop()
	for ctx.Err() == nil {
		for _, p := range h.cluster.others {
			if !p.Alive() {
				return fmt.Errorf("a router or the gateway of the demo has ended with %v: %s", p.Exit(), p.LastLine())
			}
		}
		if c, isDue := h.due(); isDue {
			h.answer(ctx, c)
			continue
		}
		select {
		case c := <-h.waiting:
			h.answer(ctx, c)
		case <-tick.C:
		case <-ctx.Done():
		}
	}
	return nil
}

// due returns what the host has to do without a command.
func (h *host) due() (c command, isDue bool) {
	if names := h.cluster.names(func(s *shard) bool { return !s.Alive() }); len(names) > 0 {
		return command{Verb: ended, Shard: names[0]}, true
	}
	if names := h.cluster.names((*shard).isToThaw); len(names) > 0 {
		return command{Verb: thaw, Shard: names[0]}, true
	}
	return command{Verb: check}, time.Now().After(h.checkAt)
}

// shards returns how the cluster stands.
func (h *host) shards() shards {
	return shards{
		Running: h.cluster.names((*shard).runs),
		Frozen:  h.cluster.names(func(s *shard) bool { return s.Alive() && s.isFrozen() }),
		Here:    h.crowd.placement().shardOf(Room),
	}
}

// answer carries out a command, unless the rules refuse it, and says what came of it. Of a check it says only bad news.
func (h *host) answer(ctx context.Context, c command) {
	now := h.shards()
	c, refusal := decide(now, c)
	switch {
	case refusal != "":
		h.post(refusal)
		return
	case c.Verb == help:
		h.post(helpWords(now.Here))
		return
	}
	o := h.carryOut(ctx, c)
	if c.Verb == check {
		h.checkAt = time.Now().Add(cmp.Or(h.opts.checkEvery, checkEvery))
		if o.Trouble == "" {
			h.crowd.forgetOld()
		}
	}
	if ctx.Err() != nil || c.Verb == check && o.Trouble == "" && o.Figures.Breaches == h.breaches {
		return
	}
	h.breaches = o.Figures.Breaches
	h.opts.told(o)
	h.opts.Said(o.words())
	h.post(o.words())
}
