package router

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
)

const (
	// maxListedRouters limits the addresses in a comms.RouterList.
	maxListedRouters = 32
	// routerListPause is the minimum time between two updates, each of which is a write to every client.
	routerListPause = time.Second
)

// listRouters returns the addresses for a comms.RouterList: that of the router with the given boot ID, then those of
// the other active routers that can replace it. It returns nil if there are no others.
//
// Public routers list only each other, because their clients cannot reach the shards. The other routers omit the
// public ones, which would relay traffic that can go to the shards directly.
func listRouters(members []membership.Member, boot string) []string {
	i := slices.IndexFunc(members, func(m membership.Member) bool { return m.Boot == boot })
	if i < 0 {
		return nil
	}
	self := members[i]
	addrs := []string{self.Client}
	for _, m := range members {
		usable := m.Role == membership.RoleRouter && m.State == membership.StateActive && m.Public == self.Public
		if usable && len(addrs) < maxListedRouters && !slices.Contains(addrs, m.Client) { // Routers may share a load balancer's address.
			addrs = append(addrs, m.Client)
		}
	}
	if len(addrs) == 1 {
		return nil
	}
	return addrs
}

// updateRouterList rebuilds the list of routers, and sends it to the clients that asked for it if it has changed.
func (r *Router) updateRouterList() {
	if r.opts.BehindProxy && r.opts.Public == "" {
		return // The proxies' addresses are unknown, and clients must not bypass them.
	}
	addrs := listRouters(r.opts.Gossip.Members(), r.opts.Boot)
	if before := r.routerList.Swap(&addrs); before == nil || slices.Equal(*before, addrs) {
		return
	}
	for _, c := range r.connections() {
		c.mu.Lock()
		if c.discovers {
			c.send(comms.RouterList{Routers: addrs})
		}
		c.mu.Unlock()
	}
}

// watchRouters calls updateRouterList when the cluster's nodes change, until ctx ends.
func (r *Router) watchRouters(ctx context.Context) {
	changed, stop := r.opts.Gossip.Watch()
	defer stop()
	for {
		r.updateRouterList()
		if ctxtime.Sleep(ctx, routerListPause) != nil {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}

// subscribeToRouters sends the list of routers now and after every change, if the hello asks for it. It holds c.mu
// while it sends, so that an older list cannot overtake a newer one.
func (c *conn) subscribeToRouters(hello comms.Hello) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.discovers = hello.Discover && c.gatewayURL == "" // A gateway's user may reach no router.
	if addrs := c.router.routerList.Load(); c.discovers && addrs != nil && len(*addrs) > 0 {
		c.send(comms.RouterList{Routers: *addrs})
	}
}
