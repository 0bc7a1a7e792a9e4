package liveness

import (
	"context"
	"time"

	"positivity-exchange/shard/roomlog"
)

// copiedStoreAfter is how long a live process may leave its registry entry unchanged before it is considered to be
// using a copy of the storage.
const copiedStoreAfter = 10 * time.Second

// storeCheckMaxAge is the maximum age of a registry read that Uses relies on.
const storeCheckMaxAge = 250 * time.Millisecond

// Uses implements membership.StoreCheck. It reports whether a process uses the same storage as this one. A process that
// uses other storage is missing from this registry, and one that uses a copy never renews its entry here.
func (c *Monitor) Uses(ctx context.Context, boot string) (uses, known bool) {
	if s, ok := c.heartbeats.stateOf(boot); ok && s.isLive() {
		return true, true
	}
	if err := c.readForStoreCheck(ctx); err != nil {
		return false, false
	}
	for _, e := range c.heartbeats.newest() {
		if e.Boot != boot {
			continue
		}
		if e.OS == c.self.OS && e.OS.Kernel != "" && e.OS.PID != 0 {
			return true, true // The node runs in this process, as in px up, so there is no need to wait for its heartbeat.
		}
		if known, gone := roomlog.ProcessGone(e.OS); known && gone {
			// The process was killed, which explains its stale entry. Gossip will soon report it as dead.
			return true, true
		}
	}
	s, ok := c.heartbeats.stateOf(boot)
	switch {
	case !ok:
		return false, true
	case s.isLive():
		return true, true
	}
	// A stale entry proves nothing while this process cannot renew its own.
	return false, c.SinceBeat() < FreshnessWindow && s.latestRead.Sub(s.changedAt) > copiedStoreAfter
}

// readForStoreCheck reads the registry, unless a heartbeat or another check has just done so. A new node checks all
// other nodes at once, and one read serves them all.
func (c *Monitor) readForStoreCheck(ctx context.Context) error {
	since := time.Now().Add(-storeCheckMaxAge)
	if err := c.storeCheckLock.Lock(ctx); err != nil {
		return err
	}
	defer c.storeCheckLock.Unlock()
	if c.heartbeats.readSince(since) {
		return nil
	}
	_, err := c.readRegistry(ctx)
	return err
}
