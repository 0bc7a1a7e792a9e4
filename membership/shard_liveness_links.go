package membership

import (
	"context"
	"errors"
	"slices"
	"syscall"
	"time"
)

// ErrOtherBoot is returned by a Linker if a different process now listens at the shard's address.
var ErrOtherBoot = errors.New("a different process now listens at the shard's address")

// Link is an open connection to a shard's client port. Done is closed when it breaks.
type Link interface {
	Done() <-chan struct{}
	Close() error
}

// Linker opens node-to-node connections to shards. An error that wraps syscall.ECONNREFUSED or ErrOtherBoot means
// that the shard's process has exited. Other errors prove nothing.
type Linker interface {
	Link(ctx context.Context, addr, boot string) (Link, error)
}

// maxInitialDials is the number of consecutive failures after which a shard that was never reached is considered
// dead. For a shard that was reached before, gossip decides.
const maxInitialDials = 3

// linkLoop keeps a connection to every other shard until ctx ends.
func (c *Cluster) linkLoop(ctx context.Context) {
	if c.opts.Linker == nil {
		return
	}
	EachShard(ctx, c, func(ctx context.Context, m Member) {
		if m.Boot != c.opts.Boot {
			c.monitorShardLink(ctx, m)
		}
	})
}

// monitorShardLink maintains a connection to one shard process. It marks the shard as dead if its address refuses connections
// or belongs to another process, or if it has never been reachable, as with a wrong address or a firewall. The next
// successful connection clears the mark.
func (c *Cluster) monitorShardLink(ctx context.Context, m Member) {
	pause := 100 * time.Millisecond
	reached, tries := false, 0
	for ctx.Err() == nil {
		link, err := c.opts.Linker.Link(ctx, m.Client, m.Boot)
		switch {
		case err == nil:
			c.setShardUnreachable(m.Boot, false)
			reached = true
			pause = 100 * time.Millisecond
			select {
			case <-link.Done():
			case <-ctx.Done():
			}
			if err := link.Close(); err != nil {
				c.logger.Debug("cannot close a peer connection", "err", err)
			}
			continue // redial at once: the link may have broken only because of the network
		case ctx.Err() != nil:
			return
		case errors.Is(err, syscall.ECONNREFUSED), errors.Is(err, ErrOtherBoot):
			if changed := c.setShardUnreachable(m.Boot, true); changed && c.isActive(m.Boot) && !c.isStopping() {
				c.logger.Info("a shard's port refuses connections: marking the shard as dead", "shard", m.Name, "boot", m.Boot)
			}
		case !reached:
			if tries++; tries == maxInitialDials {
				c.logger.Warn("cannot connect to a shard, so other shards serve its partitions: check the unreachable shard's --advertise address and firewall", "shard", m.Name, "addr", m.Client, "err", err)
				c.setShardUnreachable(m.Boot, true)
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
		pause = min(2*pause, time.Second)
	}
}

// isActive reports whether gossip lists a node as active. The exit of a node that has announced it is no news.
func (c *Cluster) isActive(boot string) bool {
	return slices.ContainsFunc(*c.members.Load(), func(m Member) bool { return m.Boot == boot && m.State == StateActive })
}

func (c *Cluster) isStopping() bool {
	state := c.Self().State
	return state == StateDraining || state == StateLeaving
}

// setShardUnreachable records whether this node considers a shard dead, regardless of gossip.
func (c *Cluster) setShardUnreachable(boot string, refused bool) (changed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.unreachableShards[boot] == refused {
		return false
	}
	if refused {
		c.unreachableShards[boot] = true
	} else {
		delete(c.unreachableShards, boot)
	}
	signalChan(c.changed)
	return true
}
