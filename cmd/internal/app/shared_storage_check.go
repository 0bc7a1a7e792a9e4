package app

import "context"

// storeCheck tells package membership which processes use the same storage as this node, according to the heartbeat
// registry.
type storeCheck struct{ m *node }

// Uses implements membership.StoreCheck.
func (w storeCheck) Uses(ctx context.Context, boot string) (uses, known bool) {
	return w.m.liveness.Uses(ctx, boot)
}

// awaitStoreCheck waits until it is known which nodes share this node's storage. Until then a shard leaves the other
// shards out of its partition table, and would try to acquire all rooms.
func (m *node) awaitStoreCheck(ctx context.Context, g *group) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- m.cluster.AwaitStoreCheck(ctx) }()
	select {
	case err := <-done:
		return err
	case <-g.failed():
		cancel()
		<-done
		return g.cause()
	}
}
