package router

import (
	"bytes"
	"crypto/sha256"

	"positivity-exchange/membership"
)

// placement says which members serve rooms at one moment.
type placement struct {
	table   *membership.Table   // which shard should serve a room
	routers []membership.Member // to which clients turn in place of the shards, which they do not reach; nil: they reach them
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

// serving returns the member to which a connection's client is to turn for a room. It is not ok if no
// shard serves. The caller holds c.mu.
//
// Of several routers, a hash of the user's name chooses one, since all clients begin with the first router
// of their lists, and it must not serve all of them. The room does not matter: a client needs one
// connection for all its rooms.
func (p placement) serving(c *conn, room string) (m membership.Member, ok bool) {
	m, ok = p.table.Owner(membership.Partition(room))
	if !ok || p.routers == nil || c.isOwn || c.hasSecret { // Operator connections are never relayed.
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
