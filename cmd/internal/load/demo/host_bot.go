package demo

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"positivity-exchange/client"
)

const (
	maxQueued            = 3                      // commands queued in addition to the running one
	duePollInterval      = 200 * time.Millisecond // time between checks for exited shards, expired freezes and periodic verification
	defaultCheckInterval = 2 * time.Minute
	stepTimeout          = time.Minute // timeout for each of a command's three steps: room moves, acknowledgements, verification
)

// host is the bot that executes the commands that users post in Room, and replies there.
type host struct {
	cluster *cluster
	users   *simUsers
	session *client.Session
	opts    Options
	queue   chan command

	// Only the goroutine of serve uses these fields.
	lastPlacement placement // each room's owner after the last command
	breaches      int       // number of violations already reported to the room
	checkAt       time.Time
}

// listen queues the users' commands until the session is closed.
func (h *host) listen() {
	var l commandListener
	saidBusy := false
	for e := range h.session.Events() {
		c, ok := l.commandFor(e)
		if !ok {
			continue
		}
		select {
		case h.queue <- c:
			saidBusy = false
		default:
			if !saidBusy { // reply only once, or a flood would cause a flood of replies
				h.post(busyText)
			}
			saidBusy = true
		}
	}
}

func (h *host) post(text string) {
	h.session.Post(Room, text) //nolint:errcheck // fails only if the demo is ending or an operator has disconnected the host
}

// serve executes commands one at a time until ctx is done or a router or the gateway exits.
func (h *host) serve(ctx context.Context) error {
	tick := time.NewTicker(duePollInterval)
	defer tick.Stop()
	for ctx.Err() == nil {
		for _, p := range h.cluster.others {
			if !p.Alive() {
				return fmt.Errorf("a router or the gateway of the demo exited with %v: %s", p.Exit(), p.LastLine())
			}
		}
		if c, isDue := h.dueCommand(); isDue {
			h.handle(ctx, c)
			continue
		}
		select {
		case c := <-h.queue:
			h.handle(ctx, c)
		case <-tick.C:
		case <-ctx.Done():
		}
	}
	return nil
}

// dueCommand returns the next command that the host bot must issue itself, if any.
func (h *host) dueCommand() (c command, isDue bool) {
	if names := h.cluster.shardNamesWhere(func(s *shard) bool { return !s.Alive() }); len(names) > 0 {
		return command{Verb: ended, Shard: names[0]}, true
	}
	if names := h.cluster.shardNamesWhere((*shard).thawDue); len(names) > 0 {
		return command{Verb: thaw, Shard: names[0]}, true
	}
	return command{Verb: check}, time.Now().After(h.checkAt)
}

// clusterState returns the current state of the shards.
func (h *host) clusterState() clusterState {
	return clusterState{
		Running: h.cluster.shardNamesWhere((*shard).isRunning),
		Frozen:  h.cluster.shardNamesWhere(func(s *shard) bool { return s.Alive() && s.isFrozen() }),
		Here:    h.users.placement().shardOf(Room),
	}
}

// handle executes a command, unless validateCommand rejects it, and posts the outcome. A periodic check is reported
// only if it finds a problem.
func (h *host) handle(ctx context.Context, c command) {
	now := h.clusterState()
	c, refusal := validateCommand(now, c)
	switch {
	case refusal != "":
		h.post(refusal)
		return
	case c.Verb == help:
		h.post(helpText(now.Here) + heatHelp)
		return
	}
	o := h.execute(ctx, c)
	if c.Verb == check {
		h.checkAt = time.Now().Add(cmp.Or(h.opts.checkInterval, defaultCheckInterval))
		if o.Trouble == "" {
			h.users.forgetOld()
		}
	}
	if ctx.Err() != nil || c.Verb == check && o.Trouble == "" && o.Figures.Breaches == h.breaches {
		return
	}
	h.breaches = o.Figures.Breaches
	h.opts.onOutcome(o)
	h.opts.OnReport(o.text())
	h.post(o.text())
}
