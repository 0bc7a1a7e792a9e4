package membership

import (
	"context"
	"fmt"
	"time"

	"positivity-exchange/resources/ctxtime"
)

// StoreCheck checks whether other nodes use the same storage as this one. Comparing storage IDs is not enough, because
// a copy of the storage has the same ID as the original. Without this check, nodes that use the original and nodes that
// use the copy could form one cluster, which would store some of its messages in the copy.
type StoreCheck interface {
	// Uses reports whether the process with the given boot ID writes to this node's storage. known is false until
	// that can be determined.
	Uses(ctx context.Context, boot string) (uses, known bool)
}

// storeCheckInterval is the time between checks of a node that is not known to use this storage.
const storeCheckInterval = 100 * time.Millisecond

// allNodes is a Roster of all nodes in gossip, including those that use different storage.
type allNodes struct{ *Cluster }

// Members implements Roster.
func (e allNodes) Members() []Member { return *e.gossiped.Load() }

// storeCheckLoop checks every other node repeatedly until it is known to use this node's storage. Such a node is never
// checked again.
func (c *Cluster) storeCheckLoop(ctx context.Context) {
	if c.opts.StoreCheck == nil {
		return
	}
	eachMember(ctx, allNodes{c}, func(ctx context.Context, m Member) {
		for m.Boot != c.opts.Boot {
			uses, known := c.opts.StoreCheck.Uses(ctx, m.Boot)
			if known && ctx.Err() == nil {
				c.setUsesOtherStorage(m.Boot, !uses)
			}
			if uses {
				return
			}
			if ctxtime.Sleep(ctx, storeCheckInterval) != nil {
				return
			}
		}
	})
}

// setUsesOtherStorage records whether a node uses different storage.
func (c *Cluster) setUsesOtherStorage(boot string, differs bool) {
	c.mu.Lock()
	was, known := c.otherStorage[boot]
	c.otherStorage[boot] = differs
	c.mu.Unlock()
	if !known || was != differs {
		signalChan(c.changed)
	}
}

// usesOtherStorage reports whether a node uses different storage. known is false until that can be determined. The
// caller holds c.mu.
func (c *Cluster) usesOtherStorage(m Member) (differs, known bool) {
	if c.opts.StoreCheck == nil || m.Boot == c.opts.Boot {
		return false, true
	}
	differs, known = c.otherStorage[m.Boot]
	// A joining node may not have written to storage yet, so it never counts as using different storage.
	return differs && m.State != StateJoining, known
}

// AwaitStoreCheck waits until the storage of every other active node has been checked. It returns an error if all of
// those nodes use different storage from this one, and one of them runs a version without this check and would
// therefore treat this node as a peer.
func (c *Cluster) AwaitStoreCheck(ctx context.Context) error {
	changed, stop := c.Watch()
	defer stop()
	for {
		if known, err := c.storeCheckResult(); known {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changed:
		}
	}
}

// storeCheckResult returns the result of AwaitStoreCheck. known is false if it is not available yet.
func (c *Cluster) storeCheckResult() (known bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var unaware *Member
	ours := false // whether another node uses this storage
	for _, m := range *c.gossiped.Load() {
		if m.Boot == c.opts.Boot || m.State != StateActive {
			continue
		}
		differs, known := c.usesOtherStorage(m)
		switch {
		case !known:
			return false, nil
		case !differs:
			ours = true
		case !m.checksStore:
			unaware = &m
		}
	}
	if ours || unaware == nil {
		return true, nil
	}
	return true, fmt.Errorf("%s %s at %s uses another copy of these rooms, so it belongs to a separate cluster. That node's version is too old to detect this, and it would send its messages to this cluster. To run both clusters, give this cluster its own secret: remove the file named secret from this node's data directory, or pass another secret with --secret-file",
		unaware.Role, unaware.Name, unaware.Client)
}
