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
	reported   bool   // the client has reported the room's shard, as after a move, so it has not only looked the room up
	lastLocate uint64 // conn.locateCount at the last locate for this room

	// unknownAddr is the address that the client reported, for as long as gossip lists no node there. A client can
	// follow a handover before this router hears of the new shard. Meanwhile boot is that of the table's shard.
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
	needsScan := true
	for {
		select {
		case <-ctx.Done():
			return
		case <-changed:
			needsScan = true
		case <-time.After(ctxtime.UntilTick(250 * time.Millisecond)):
		}
		if hasNewRooms := r.newlyLocated.Swap(false); hasNewRooms || needsScan {
			needsScan = r.notifyOfFailovers()
		}
	}
}

// notifyOfFailovers scans all connections once. It reports whether a room's node is no longer the assigned one. The scan
// must then be repeated, because no event tells when that node is confirmed to be gone.
func (r *Router) notifyOfFailovers() (hasSuperseded bool) {
	assignments, members := r.placement(), r.opts.Gossip.Members()
	gone := map[string]bool{} // has an entry for each superseded node, by boot ID
	var moving []*conn
	for _, c := range r.connections() {
		// Gone may read from storage, which can be slow. It is called without c.mu, which the connection's reader needs.
		hasLostNode := false
		for _, boot := range c.supersededNodes(assignments, members) {
			if _, known := gone[boot]; !known {
				gone[boot] = r.opts.Gone(boot)
			}
			hasLostNode = hasLostNode || gone[boot]
		}
		if hasLostNode {
			moving = append(moving, c)
		}
	}
	for _, c := range moving {
		c.notifyMoved(assignments, gone, reconnectSpread(len(moving)))
	}
	return len(gone) > 0
}

// recordLocatedRoom records which node serves a room: the one at the address that the client reported, if any, or else
// the one with the given boot ID. At maxLocated it evicts another room, except on the relay's connection, which serves
// many users.
func (c *conn) recordLocatedRoom(room, boot, reportedAddr string) {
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
	watch.reported = reportedAddr != "" || before.reported
	watch.lastLocate = c.locateCount
	c.located[room] = watch
	c.router.newlyLocated.Store(true)
}

// roomToEvict chooses the room to remove from c.located. The caller holds mu.
func (c *conn) roomToEvict() (room string) {
	var first locatedRoom
	for name, l := range c.located {
		if room == "" || l.isEvictedBefore(first) {
			room, first = name, l
		}
	}
	return room
}

// isEvictedBefore prefers a room for which the client has reported no shard, and then the least recently located.
func (l *locatedRoom) isEvictedBefore(other locatedRoom) bool {
	if l.reported != other.reported {
		return !l.reported
	}
	return l.lastLocate < other.lastLocate
}

// supersededNodes returns the boot IDs of nodes that served the connection's rooms but are no longer assigned to them.
func (c *conn) supersededNodes(assignments placement, members []membership.Member) (boots []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for room, l := range c.located {
		if l.unknownAddr != "" {
			l.identifyNode(members)
			c.located[room] = l
		}
		assigned, ok := assignments.nodeFor(c, room)
		isSuperseded := ok && assigned.Boot != l.boot
		if isSuperseded && !slices.Contains(boots, l.boot) {
			boots = append(boots, l.boot)
		}
	}
	return boots
}

// notifyMoved sends RoomMoved events for the connection's rooms whose nodes are gone.
func (c *conn) notifyMoved(assignments placement, gone map[string]bool, spread int64) {
	moved := map[int]*comms.RoomMoved{}
	c.mu.Lock()
	for room, l := range c.located {
		p := membership.Partition(room)
		assigned, ok := assignments.nodeFor(c, room)
		if !ok || assigned.Boot == l.boot || !gone[l.boot] {
			continue
		}
		l.boot, l.unknownAddr = assigned.Boot, ""
		c.located[room] = l
		if moved[p] == nil {
			moved[p] = &comms.RoomMoved{Partition: p, Shard: assigned.Name, Addr: assigned.Client, Spread: spread}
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
