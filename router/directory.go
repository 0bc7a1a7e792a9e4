package router

import (
	"context"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// watchShard receives a shard's room reports until ctx ends.
func (r *Router) watchShard(ctx context.Context, m membership.Member) {
	defer r.watches.forget(m.Boot)
	report := func(p comms.RoomReport) {
		r.recordRooms(p)
		r.watches.record(m.Boot, true)
	}
	for ctx.Err() == nil {
		if err := r.opts.Peers.Watch(ctx, m.Client, assemblePages(report)); err != nil {
			r.watches.record(m.Boot, false)
			r.logger.Debug("watch rooms", "shard", m.Name, "err", err)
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

// recordRooms stores the complete room list of a partition.
func (r *Router) recordRooms(p comms.RoomReport) {
	r.mu.Lock()
	defer r.mu.Unlock()
	was, known := r.reported[p.Partition]
	if !known { // the directory has the partition's rooms from the rooms file
		was = slices.DeleteFunc(sortedRooms(r.opts.Rooms), func(room comms.Room) bool { return membership.Partition(room.Name) != p.Partition })
	}
	now := sortedRooms(p.Rooms)
	if r.recordListError(p); p.Failed != "" {
		now = was // keep the rooms that were known before
	}
	r.reported[p.Partition] = now
	if _, listed := r.outdated[p.Partition]; !listed {
		r.outdated[p.Partition] = was
	}
	r.stale.Store(true)
	if len(r.reported) == membership.Partitions {
		select {
		case <-r.ready:
		default:
			close(r.ready)
		}
	}
}

// recordListError records and logs that a partition's rooms cannot be listed, or clears that state. The router keeps
// serving all other rooms. The caller holds mu.
func (r *Router) recordListError(p comms.RoomReport) {
	if p.Failed == "" {
		delete(r.failed, p.Partition)
		return
	}
	if r.failed[p.Partition] != p.Failed {
		r.logger.Warn("a partition's rooms cannot be listed", "partition", p.Partition, "err", p.Failed)
	}
	r.failed[p.Partition] = p.Failed
}

// currentDirectory returns a directory of all reported rooms. It rebuilds the directory only on demand, because that
// copies all rooms and topics may change often.
func (r *Router) currentDirectory() *directory {
	if !r.stale.Load() {
		return r.directory.Load()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.stale.Load() {
		var was, now []comms.Room
		for p, had := range r.outdated {
			was, now = append(was, had...), append(now, r.reported[p]...)
		}
		r.directory.Store(newDirectory(replaceRooms(r.directory.Load().rooms, sortedRooms(was), sortedRooms(now)), r.opts.Rooms))
		clear(r.outdated)
		r.stale.Store(false)
	}
	return r.directory.Load()
}

// greeting lists the rooms that a new client is shown.
func (r *Router) greeting() []comms.Room { return r.currentDirectory().greeting }

// listRooms handles comms.ListRooms.
func (r *Router) listRooms(q comms.ListRooms) comms.RoomList {
	limit := q.Limit
	if limit == 0 {
		limit = comms.MaxPage
	}
	d := r.currentDirectory()
	from, _ := d.find(max(q.Prefix, q.After))
	var answer comms.RoomList
	for _, room := range d.rooms[from:] {
		switch {
		case room.Name <= q.After:
			continue
		case !strings.HasPrefix(room.Name, q.Prefix):
			return answer
		case len(answer.Rooms) == limit:
			answer.Next = answer.Rooms[limit-1].Name
			return answer
		}
		answer.Rooms = append(answer.Rooms, room)
	}
	return answer
}
