package systemtest

import (
	"testing"
	"time"
)

// TestNewRouterIsReadyBesideAnExpiredShard covers a router that can never connect to one of two shards, while the other
// shard still can and therefore reports only its own partitions.
func TestNewRouterIsReadyBesideAnExpiredShard(t *testing.T) {
	t.Parallel()
	c := newTLSCluster(t)
	c.signFor("127.0.0.1", 20*time.Hour)
	valid := c.withCopiedFiles()
	valid.shard("s1")
	expiring, old := c.shard("s2"), valid.startRouter()
	awaitMetric(t, old, `px_ready 1`)
	c.expireAt(expiring, old)

	late := valid.startRouter()
	awaitMetric(t, late, `px_fault\{.*shard s2 cannot be reached.*expired.*`)
	awaitMetric(t, late, `px_ready 1`)
}
