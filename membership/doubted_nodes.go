package membership

import (
	"maps"
	"slices"
	"time"
)

// Gossip declares a node dead after a fixed time. When all nodes are slow, they declare each other dead and alive in
// turn, and each change of the partition table adds work. A node that is late itself therefore doubts such a verdict,
// and keeps the other node as a member for a time that grows with its own lateness. This does not delay a failover by
// much, because a shard with late heartbeats may not replace another anyway. A shard whose port refuses connections is
// dead without doubt.
const (
	normalLateness = 100 * time.Millisecond // causes no doubt
	doubtFactor    = 20
	maxDoubt       = 30 * time.Second
	// doubtCheckInterval is the time between rebuilds of the snapshots while a verdict is in doubt.
	doubtCheckInterval = 250 * time.Millisecond
)

// doubtedNode is a node that memberlist has declared dead.
type doubtedNode struct {
	node
	since time.Time
}

// doubtTime returns for how long this node currently doubts that another is dead.
func (c *Cluster) doubtTime() time.Duration {
	select {
	case <-c.ready:
	default:
		return 0 // New rebuilds the snapshots before its caller can provide the lateness.
	}
	if c.opts.Lateness == nil {
		return 0
	}
	return min(doubtFactor*(c.opts.Lateness()-normalLateness), maxDoubt)
}

// members returns the live nodes, and those that were declared dead less than doubtTime ago. It forgets the others.
func (r *nodeSet) members(doubtTime time.Duration) []node {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.doubted, func(_ string, n doubtedNode) bool { return time.Since(n.since) >= doubtTime })
	nodes := slices.Collect(maps.Values(r.live))
	for _, n := range r.doubted {
		nodes = append(nodes, n.node)
	}
	return nodes
}

// nextDoubtCheck returns a channel that fires when the doubts are to be checked again, or nil if there are none.
func (r *nodeSet) nextDoubtCheck() <-chan time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.doubted) == 0 {
		return nil
	}
	return time.After(doubtCheckInterval)
}
