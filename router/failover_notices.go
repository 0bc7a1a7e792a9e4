package router

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
)

// locatedRoom is a room that a connection has located. The connection is notified when the room's node is gone.
type locatedRoom struct {
	boot       string // boot ID of the node that serves the room
	connected  bool   // the client reported that it is connected to this shard
	lastLocate uint64 // conn.locateCount at the last locate for this room

	// unknownAddr is the address that the client reported, for as long as gossip lists no node there. A client can
	// follow a handover before this router hears of the new shard.
	unknownAddr string
}

// identifyNode watches the node at l.unknownAddr, if it is among members.
func (l *locatedRoom) identifyNode(members []membership.Member) {
	if i := slices.IndexFunc(members, func(m membership.Member) bool { return m.Client == l.unknownAddr }); i >= 0 {
		l.boot, l.unknownAddr = members[i].Boot, ""
	}
}

// reconnectSpread returns the time, in milliseconds, over which the clients of a failed shard spread their
// reconnects.
func reconnectSpread(clients int) int64 { return min(int64(clients)/5, 2000) }

// maxLocated limits the rooms for which a connection receives failover notices.
const maxLocated = 1000

// watchFailover notifies connections when the shard of a room that they have located is gone. There may be thousands
// of idle connections, so it scans them only after a change, or while the heartbeat registry has yet to confirm a
// failure.
func (r *Router) watchFailover(ctx context.Context) {
	changed, stop := r.opts.Gossip.Watch()
	defer stop()
	due := true
	for {
		select {
		case <-ctx.Done():
			return
		case <-changed:
			due = true
		case <-time.After(ctxtime.UntilTick(250 * time.Millisecond)):
		}
		if asked := r.newlyLocated.Swap(false); !asked && !due {
			continue
		}
		due = false
		now, members := r.placement(), r.opts.Gossip.Members()
		gone := map[string]bool{}
		var moving []*conn
		for _, c := range r.connections() {
			// Gone may read from storage, which can be slow. It is called without c.mu, which the connection's reader
			// needs.
			moves := false
			for _, boot := range c.supersededNodes(now, members) {
				due = true
				if _, known := gone[boot]; !known {
					gone[boot] = r.opts.Gone(boot)
				}
				moves = moves || gone[boot]
			}
			if moves {
				moving = append(moving, c)
			}
		}
		for _, c := range moving {
			c.notifyMoved(now, gone, reconnectSpread(len(moving)))
		}
	}
}

// watchForFailover records which node serves a room: the one at the address that the client reported, if any, or else
// the one with the given boot ID. At maxLocated it evicts another room, except on the relay's connection, which serves
// many users.
func (c *conn) watchForFailover(room, boot, reportedAddr string) {
	watch := locatedRoom{boot: boot, unknownAddr: reportedAddr}
	if reportedAddr != "" {
		watch.identifyNode(c.router.opts.Gossip.Members())
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.locateCount++
	before, known := c.located[room]
	if !known && len(c.located) >= maxLocated && !c.isRelay {
		delete(c.located, c.roomToEvict())
	}
	watch.connected, watch.lastLocate = reportedAddr != "" || before.connected, c.locateCount
	c.located[room] = watch
	c.router.newlyLocated.Store(true)
}

// roomToEvict chooses the room to remove from c.located: the one that the client located least recently. It prefers
// rooms for which the client has not reported a connection to the shard. The caller holds mu.
func (c *conn) roomToEvict() (room string) {
	var least locatedRoom
	for name, l := range c.located {
		if room == "" || !l.connected && least.connected || l.connected == least.connected && l.lastLocate < least.lastLocate {
			room, least = name, l
		}
	}
	return room
}

// supersededNodes returns the boot IDs of nodes that served the connection's rooms but are no longer assigned to them.
func (c *conn) supersededNodes(now placement, members []membership.Member) (boots []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for room, l := range c.located {
		if l.unknownAddr != "" {
			l.identifyNode(members)
			c.located[room] = l
		}
		if now, ok := now.nodeFor(c, room); ok && now.Boot != l.boot && !slices.Contains(boots, l.boot) {
			boots = append(boots, l.boot)
		}
	}
	return boots
}

// notifyMoved sends RoomMoved events for the connection's rooms whose nodes are gone.
func (c *conn) notifyMoved(next placement, gone map[string]bool, spread int64) {
	moved := map[int]*comms.RoomMoved{}
	c.mu.Lock()
	for room, l := range c.located {
		p := membership.Partition(room)
		now, ok := next.nodeFor(c, room)
		if !ok || now.Boot == l.boot || !gone[l.boot] {
			continue
		}
		l.boot, l.unknownAddr = now.Boot, ""
		c.located[room] = l
		if moved[p] == nil {
			moved[p] = &comms.RoomMoved{Partition: p, Shard: now.Name, Addr: now.Client, Spread: spread}
		}
		moved[p].Rooms = append(moved[p].Rooms, room)
	}
	c.mu.Unlock()
	if len(moved) == 0 {
		return
	}
	ticket := c.issueTicket()
	var events []comms.Event
	for _, m := range moved {
		m.Ticket, m.Expires = ticket.Ticket, ticket.Expires
		events = append(events, *m)
	}
	c.send(events...)
}
