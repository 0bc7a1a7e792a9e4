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

// nodeFor returns the node that the connection's client should use for a room: its shard, or a router that relays the
// room. ok is false if no shard is available. The caller holds c.mu.
func (p placement) nodeFor(c *conn, room string) (m membership.Member, ok bool) {
	shard, ok := p.table.Owner(membership.Partition(room))
	reachesShards := p.routers == nil || c.isRelay || c.hasSecret // A relay and an operator are inside the cluster.
	switch {
	case !ok:
		return shard, false
	case c.gatewayURL != "": // The client has come through the web gateway, and may reach nothing else.
		return membership.Member{Name: c.router.opts.Name, Boot: c.router.opts.Boot, Client: c.gatewayURL}, true
	case reachesShards:
		return shard, true
	default:
		return p.relayFor(c.user), true
	}
}

// relayFor chooses a public router by a hash of the user's name, because all clients start with the first router in their
// list and would overload it. The room is not hashed, so that a client needs only one connection for all its rooms.
func (p placement) relayFor(user string) (m membership.Member) {
	var highest [sha256.Size]byte
	for _, router := range p.routers {
		if sum := sha256.Sum256([]byte(router.Client + " " + user)); bytes.Compare(sum[:], highest[:]) > 0 {
			m, highest = router, sum
		}
	}
	return m
}
