package membership

import (
	"errors"
	"maps"
	mathrand "math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// nodeSet holds the live and lost nodes that memberlist has reported.
type nodeSet struct {
	mu      sync.Mutex             // lock order: Cluster.mu first, then mu
	live    map[string]node        // by memberlist name
	lost    map[string]time.Time   // gossip addresses of nodes that died or left, with the time of the report
	doubted map[string]doubtedNode // by gossip address; see patience.go
}

// node is a copy of a memberlist.Node. The original is not safe to keep, because memberlist modifies it under a private
// lock.
type node struct {
	addr string // gossip address
	meta []byte // encoded gossip metadata; see parseMeta
}

// liveNodes lists the live nodes.
func (r *nodeSet) liveNodes() []node {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Values(r.live))
}

// isLive reports whether a live node has the memberlist name.
func (r *nodeSet) isLive(name string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, isLive := r.live[name]
	return isLive
}

// hasLiveNodeAt reports whether a live node has the gossip address.
func (r *nodeSet) hasLiveNodeAt(addr string) bool {
	return slices.ContainsFunc(r.liveNodes(), func(n node) bool { return n.addr == addr })
}

// A node is lost once memberlist reports that it died or left. Nodes lost in the last minute are retried in every
// rejoin round, and older ones about every 40 seconds. After a long network partition, the addresses of lost nodes may
// be all that each side knows of the other.
const (
	recentLossWindow = time.Minute
	lostRetention    = 24 * time.Hour
)

// lostRecently reports whether a node was lost in the last minute.
func (r *nodeSet) lostRecently() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, when := range r.lost {
		if time.Since(when) < recentLossWindow {
			return true
		}
	}
	return false
}

// lostToTry returns the addresses of the lost nodes to retry in this rejoin round.
func (r *nodeSet) lostToTry() (addrs []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for addr, when := range r.lost {
		switch ago := time.Since(when); {
		case ago > lostRetention:
			delete(r.lost, addr)
		case ago < recentLossWindow || mathrand.IntN(20) == 0:
			addrs = append(addrs, addr)
		}
	}
	return addrs
}

// delegate implements memberlist's callbacks. They run with memberlist's lock held, or on its packet goroutine, so
// none may block for long.
type delegate struct{ *Cluster }

// NodeMeta returns this node's gossip metadata.
func (d delegate) NodeMeta(int) []byte {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.self.encode()
}

// NotifyMsg implements memberlist.Delegate. px sends no custom gossip messages.
func (d delegate) NotifyMsg([]byte) {}

// GetBroadcasts implements memberlist.Delegate.
func (d delegate) GetBroadcasts(int, int) [][]byte { return nil }

// LocalState implements memberlist.Delegate.
func (d delegate) LocalState(bool) []byte { return nil }

// MergeRemoteState implements memberlist.Delegate.
func (d delegate) MergeRemoteState([]byte, bool) {}

// NotifyJoin records a node that has joined.
func (d delegate) NotifyJoin(n *memberlist.Node) {
	d.nodes.mu.Lock()
	d.nodes.live[n.Name] = node{n.Address(), slices.Clone(n.Meta)}
	delete(d.nodes.doubted, n.Address())
	d.nodes.mu.Unlock()
	signalChan(d.changed)
}

// NotifyUpdate records a node's changed metadata.
func (d delegate) NotifyUpdate(n *memberlist.Node) { d.NotifyJoin(n) }

// NotifyLeave records that a node has died or left.
func (d delegate) NotifyLeave(n *memberlist.Node) {
	d.nodes.mu.Lock()
	if m, err := parseMeta(n.Meta); err == nil && m.State == StateActive {
		d.nodes.doubted[n.Address()] = doubtedNode{node{n.Address(), slices.Clone(n.Meta)}, time.Now()}
	}
	delete(d.nodes.live, n.Name)
	d.nodes.lost[n.Address()] = time.Now()
	d.nodes.mu.Unlock()
	signalChan(d.changed)
}

// NotifyMerge is called with the nodes of another cluster before the two merge. An error prevents the merge.
func (d delegate) NotifyMerge(nodes []*memberlist.Node) error {
	for _, n := range nodes {
		if err := d.checkNodeCompatible(n); err != nil {
			isEstablished := d.opts.OutlastsOtherStorage && errors.Is(err, errOtherStorage)
			select {
			case <-d.ready:
				isEstablished = true
			default:
			}
			if isEstablished { // This node is already in a cluster, so only the other node is rejected.
				d.warnings.warnOnce(err.Error(), "rejected an incompatible node", "err", err)
			} else {
				d.mu.Lock()
				d.incompatible = err
				d.mu.Unlock()
			}
			return err
		}
	}
	return nil
}

// NotifyAlive is called for each alive message about a node. An error makes memberlist ignore the node.
func (d delegate) NotifyAlive(n *memberlist.Node) error { return d.checkNodeCompatible(n) }

// checkNodeCompatible returns an error if a node is incompatible with this cluster.
func (c *Cluster) checkNodeCompatible(n *memberlist.Node) error {
	other, err := parseMeta(n.Meta)
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.self.checkCompatible(other)
}
