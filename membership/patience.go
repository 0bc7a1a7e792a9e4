package membership

import (
	"maps"
	"net"
	"slices"
	"time"
)

// Gossip suspects a node, and then declares it dead, after fixed times. When all nodes are short of CPU time, they declare
// each other dead and alive in turn, and each verdict adds work, so the overload would never end. A node that is late
// itself is therefore patient with others, for a time that grows with its own lateness:
//
//   - It waits longer for the reply to a probe. memberlist repeats an unanswered probe over a stream, and until that ends
//     it neither suspects the other node nor sends another probe.
//   - It doubts the verdict that another node is dead, and keeps that node as a member.
//
// A node counts as late for up to 8 s after its heartbeats have recovered, and a failover in that time is slower. A shard
// whose port refuses connections is dead without doubt. No guarantee depends on patience: owner records decide who writes.
const (
	normalLateness = 100 * time.Millisecond // causes no patience
	patienceFactor = 20
	maxPatience    = 30 * time.Second
	// maxStreamPatience is lower, because a node that waits for one probe notices no other failure.
	maxStreamPatience = 5 * time.Second
	// doubtCheckInterval is the time between rebuilds of the snapshots while a verdict is in doubt.
	doubtCheckInterval = 250 * time.Millisecond
)

// patience returns how much longer than usual this node currently waits for others. It is zero on an idle host.
func (c *Cluster) patience() time.Duration {
	if c.opts.Lateness == nil {
		return 0
	}
	return min(max(patienceFactor*(c.opts.Lateness()-normalLateness), 0), maxPatience)
}

func (c *Cluster) streamPatience() time.Duration { return min(c.patience(), maxStreamPatience) }

// dialPatiently opens a stream whose time limits are extended by this node's patience.
func (o *joinTransport) dialPatiently(addr string, timeout time.Duration) (net.Conn, error) {
	extension := o.patience()
	conn, err := o.Transport.DialTimeout(addr, timeout+extension)
	if err != nil {
		return nil, err
	}
	return patientConn{conn, extension}, nil
}

// patientConn is a stream whose deadlines are extended.
type patientConn struct {
	net.Conn
	extension time.Duration
}

// SetDeadline implements net.Conn.
func (c patientConn) SetDeadline(t time.Time) error {
	if !t.IsZero() {
		t = t.Add(c.extension)
	}
	return c.Conn.SetDeadline(t)
}

// doubtedNode is a node that memberlist has declared dead.
type doubtedNode struct {
	node
	since time.Time
}

// doubtTime returns for how long this node currently doubts that another is dead. A node that is joining doubts nothing:
// it may be late only because it has waited for a frozen predecessor, whose name it needs.
func (c *Cluster) doubtTime() time.Duration {
	if c.Self().State == StateJoining {
		return 0
	}
	return c.patience()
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
