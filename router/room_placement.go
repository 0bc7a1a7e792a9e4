package router

import (
	"bytes"
	"crypto/sha256"

	"positivity-exchange/membership"
)

// placement is a snapshot of which nodes serve rooms.
type placement struct {
	table   *membership.Table   // which shard should serve a room
	routers []membership.Member // public routers that clients use instead of shards; nil if clients reach the shards
}

func (r *Router) placement() placement {
	p := placement{table: r.opts.Gossip.Table()}
	if r.opts.Public == "" {
		return p
	}
	p.routers = []membership.Member{{Name: r.opts.Name, Boot: r.opts.Boot, Client: r.opts.Public}}
	for _, m := range r.opts.Gossip.Members() {
		if m.Public && m.State == membership.StateActive && m.Boot != r.opts.Boot {
			p.routers = append(p.routers, m)
		}
	}
	return p
}

// nodeFor returns the node that the connection's client should use for a room. ok is false if no shard is available.
// The caller holds c.mu.
//
// A hash of the user name chooses among public routers, because all clients start with the first router in their list
// and would overload it. The room is not hashed, so that a client needs only one connection for all its rooms.
func (p placement) nodeFor(c *conn, room string) (m membership.Member, ok bool) {
	m, ok = p.table.Owner(membership.Partition(room))
	if ok && c.gatewayURL != "" {
		return membership.Member{Name: c.router.opts.Name, Boot: c.router.opts.Boot, Client: c.gatewayURL}, true
	}
	if !ok || p.routers == nil || c.isRelay || c.hasSecret { // Operator connections are never relayed.
		return m, ok
	}
	var highest [sha256.Size]byte
	for _, router := range p.routers {
		if sum := sha256.Sum256([]byte(router.Client + " " + c.user)); bytes.Compare(sum[:], highest[:]) > 0 {
			m, highest = router, sum
		}
	}
	return m, true
}
