package router

import (
	"maps"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
)

// status returns the cluster's status. A request with command.Focus, which selects the shard, room or user that px
// top displays, requires an operator, and also returns live activity.
func (c *conn) status(command comms.Status) comms.Event {
	if command.Focus == nil {
		c.router.accountsRefresher.awaitBriefly(c.ctx) // The client may have changed the registration policy or a pin just now.
		return c.router.Status(c.ctx)
	}
	if c.requireOperator() != nil {
		return *accounts.ErrNotOperator
	}
	r, focus := c.router, *command.Focus
	perShard := focus
	if focus.Shard == "" && focus.Room == "" && focus.User == "" {
		// Rooms are spread evenly over the shards, so each shard has only a few of the cluster's busiest rooms. Ask
		// each shard for about twice its share.
		perShard.Limit = min(focus.Limit, 2+2*focus.Limit/max(1, len(r.opts.Gossip.Table().Shards())))
	}
	report := r.queryShards(c.ctx, time.Second, &perShard)
	r.addRouterActivity(report.Activity, focus)
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.hasSecret {
		// Hide the command lines that started the shards, because they contain file paths and server addresses.
		for i := range report.Activity.Shards {
			report.Activity.Shards[i].Start = ""
		}
	}
	return report
}

// addRouterActivity adds the router's data (missing shards, partition table, slow clients) to the activity that the
// shards reported.
func (r *Router) addRouterActivity(a *comms.Activity, focus comms.Focus) {
	a.Missing = r.missingShards()
	table := r.opts.Gossip.Table()
	for p := range membership.Partitions {
		owner, _ := table.Owner(p)
		a.Table = append(a.Table, owner.Name)
	}
	if focus.Room != "" && r.directory.Has(focus.Room) && !slices.ContainsFunc(a.Rooms, func(open comms.RoomActivity) bool { return open.Room == focus.Room }) {
		p := membership.Partition(focus.Room)
		a.Rooms = append(a.Rooms, comms.RoomActivity{Room: focus.Room, Partition: p, Shard: a.Table[p], Closed: true})
	}
	behind := map[string]int{} // number of slow clients, by room name
	for _, reader := range r.slowReaders() {
		if focus.Lists(&reader) {
			a.Readers = append(a.Readers, reader)
		}
		if reader.Room != "" {
			behind[reader.Room]++
		}
	}
	for i := range a.Rooms {
		a.Rooms[i].Behind += behind[a.Rooms[i].Room]
	}
	a.Trim(focus)
}

// slowReaders lists the relayed clients that read too slowly and have fallen behind the records of their rooms.
func (r *Router) slowReaders() (readers []comms.ReaderActivity) {
	r.mu.Lock()
	conns := slices.Collect(maps.Keys(r.conns))
	r.mu.Unlock()
	for _, c := range conns {
		for _, lag := range c.out.Lags() {
			if a, ok := lag.Source.(interface{ RoomName() string }); ok {
				c.mu.Lock()
				readers = append(readers, comms.ReaderActivity{User: c.user, Room: comms.ShownRoom(a.RoomName()), Member: r.opts.Name, From: c.userAddr.String(), Behind: lag.Records})
				c.mu.Unlock()
			}
		}
	}
	return readers
}
