package directory

import (
	"context"
	"slices"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/membership"
)

// Watch receives a shard's room reports until ctx ends.
func (d *Directory) Watch(ctx context.Context, peers *peer.Pool, m membership.Member) {
	defer d.watches.forget(m.Boot)
	d.mu.Lock()
	d.askedAt = time.Now()
	d.mu.Unlock()
	report := func(p comms.RoomReport) {
		d.Record(p)
		d.watches.record(m.Boot, true)
	}
	for ctx.Err() == nil {
		if err := peers.Watch(ctx, m.Client, assemblePages(report)); err != nil {
			d.watches.record(m.Boot, false)
			d.logger.Debug("cannot watch a shard's rooms", "shard", m.Name, "err", err)
		}
		select {
		case <-ctx.Done():
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// assemblePages returns a function that collects the pages of one shard's reports, and calls report with all rooms of
// a partition after its last page. Each watch needs its own function, because two shards may report a partition at
// the same time while it moves.
func assemblePages(report func(comms.RoomReport)) func(comms.RoomReport) {
	pages := map[int][]comms.Room{}
	return func(p comms.RoomReport) {
		rooms, begun := pages[p.Partition]
		delete(pages, p.Partition)
		switch {
		case p.First:
		case begun:
			p.Rooms = append(rooms, p.Rooms...)
		default:
			return // the first pages went to an earlier watch; the shard sends all of them again
		}
		if p.More {
			pages[p.Partition] = p.Rooms
			return
		}
		report(p)
	}
}

// shardWatches records, by boot ID, the state of the router's watch on each shard's room list.
type shardWatches struct {
	mu       sync.Mutex
	reported map[string]bool // true: the shard has reported a partition; false: the last attempt failed
}

func (w *shardWatches) record(boot string, reported bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.reported == nil {
		w.reported = map[string]bool{}
	}
	w.reported[boot] = reported
}

func (w *shardWatches) forget(boot string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.reported, boot)
}

// WaitsForUnreachable reports whether the room list is incomplete only because this router has never reached some
// shard, while all other shards have reported their rooms. The list then stays incomplete: other shards that connected
// to the unreachable shard before the fault began (an expired certificate, for example) still assign partitions to it.
func (d *Directory) WaitsForUnreachable(table *membership.Table, members []membership.Member) bool {
	usable, all := table.Shards(), membership.Placed(members)
	w := &d.watches
	w.mu.Lock()
	defer w.mu.Unlock()
	unreachable := false
	for _, shard := range all {
		reported, tried := w.reported[shard.Boot]
		switch isUsable := slices.ContainsFunc(usable, func(m membership.Member) bool { return m.Boot == shard.Boot }); {
		case isUsable && !reported:
			return false
		case !isUsable && tried && !reported:
			unreachable = true
		}
	}
	return unreachable
}
