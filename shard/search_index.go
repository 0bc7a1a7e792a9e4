package shard

import (
	"context"
	"errors"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/searchindex"
)

const (
	// indexDelay is how long a partition is open before it is indexed. After a failover, its clients rejoin first.
	indexDelay = 5 * time.Second
	// tableSettleTime is how long the partition table must stay the same before unused partitions are indexed. While
	// shards start or restart in turn, their partitions would soon move again.
	tableSettleTime = 30 * time.Second
	// indexRetryDelay is the pause after a partition could not be read.
	indexRetryDelay = time.Minute
)

// partitionIndex is a partition's part of the search index. Only what the partition held when it was opened is indexed
// in the background. Searches add later records, so a shard spends no time on traffic that nobody searches.
type partitionIndex struct {
	*searchindex.Partition

	// The partition's mu guards the remaining fields.
	buildAt time.Time           // when the background indexing is due; zero once it is complete
	heads   map[string]roomHead // see cachedHead
}

// cachedHead is the headSource for history and searches, which would otherwise spend most of their time on reading the
// heads of their rooms. A room changes only while it is open. A cached head is therefore current if it equals that of the open
// room, or if the room is not open, because closing a room removes its head. The caller must not modify the result.
func (p *partition) cachedHead(ctx context.Context, name string) (roomHead, error) {
	p.mu.Lock()
	head, isCached := p.index.heads[name]
	r := p.rooms[name]
	isCurrent := r == nil || r.Head() == head.at && r.First() == head.info.First
	if isCached && isCurrent && !p.ended {
		p.mu.Unlock()
		return head, nil
	}
	read := p.beginRead(name) // keeps the room open until the head is cached
	p.mu.Unlock()
	head, err := p.readHead(ctx, name)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.endRead(read)
	if err == nil {
		p.index.heads[name] = head
	}
	return head, err
}

// indexedRoom returns all stored records of a room.
func (p *partition) indexedRoom(name string, head roomHead) searchindex.Room {
	return searchindex.Room{Partition: p.index.Partition, Name: name, First: max(head.info.First, 1), Last: head.at.Seq}
}

// buildIndex indexes the shard's partitions, one after another, until ctx ends.
func (s *Server) buildIndex(ctx context.Context) {
	var scan unusedScan
	for ctxtime.Tick(ctx, inspectInterval) == nil {
		s.indexOpenPartitions(ctx)
		if scan.isDue(s.opts.Gossip.Table().Version(), time.Now(), s.timing.tableSettleTime) {
			s.indexUnusedPartitions(ctx, &scan)
		}
	}
}

// indexOpenPartitions indexes the open partitions for which that is due.
func (s *Server) indexOpenPartitions(ctx context.Context) {
	for _, p := range s.open.allPartitions() {
		p.mu.Lock()
		isDue := !p.index.buildAt.IsZero() && time.Now().After(p.index.buildAt)
		p.mu.Unlock()
		if !isDue {
			continue
		}
		var next time.Time
		if err := p.buildIndex(ctx); err != nil {
			s.logger.Debug("cannot index a partition for search; retrying later", "partition", p.id, "err", err)
			next = time.Now().Add(indexRetryDelay)
		}
		p.mu.Lock()
		p.index.buildAt = next
		p.mu.Unlock()
	}
}

// unusedScan schedules the indexing of partitions that no client has opened.
type unusedScan struct {
	table   uint64 // version of the partition table
	dueAt   time.Time
	skipped [membership.Partitions]bool // partitions without readable messages
}

// isDue reports whether a scan is to start. A new table postpones that.
func (u *unusedScan) isDue(table uint64, now time.Time, settleTime time.Duration) bool {
	if table != u.table {
		*u = unusedScan{table: table, dueAt: now.Add(settleTime)}
	}
	if now.Before(u.dueAt) {
		return false
	}
	u.dueAt = now.Add(indexRetryDelay)
	return true
}

// indexUnusedPartitions acquires and indexes the partitions that are assigned to the shard and have messages, but are
// not open. It stops when the table changes. The next scan retries those that it could not acquire.
func (s *Server) indexUnusedPartitions(ctx context.Context, scan *unusedScan) {
	defer s.unopened.Store(0)
	isWanted := func(id int) bool {
		table := s.opts.Gossip.Table()
		isScanCurrent := ctx.Err() == nil && table.Version() == scan.table && !s.index.IsFull()
		return isScanCurrent && !scan.skipped[id] && isAssigned(table, id, s.opts.Boot) && s.findPartition(id) == nil
	}
	var unused []int
	for id := range membership.Partitions {
		if !isWanted(id) {
			continue
		}
		s.background.yield(ctx)
		has, err := s.hasMessages(ctx, id)
		if has {
			unused = append(unused, id)
		} else if err == nil || errors.Is(err, roomlog.ErrDamaged) {
			scan.skipped[id] = true
		}
	}
	for i, id := range unused {
		s.unopened.Store(int64(len(unused) - i - 1))
		if !isWanted(id) {
			continue
		}
		if err := s.openForIndexing(ctx, id); err != nil {
			s.logger.Debug("cannot open a partition to index it; retrying later", "partition", id, "err", err)
		}
		s.indexOpenPartitions(ctx) // This includes those that clients have opened meanwhile.
	}
}

// openForIndexing opens a partition unless a live shard owns it, and makes its indexing due.
func (s *Server) openForIndexing(ctx context.Context, id int) error {
	h, err := s.manager.HoldIfVacant(ctx, id)
	if err != nil {
		return err
	}
	p, err := s.openPartition(ctx, h)
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.index.buildAt = p.openedAt
	return nil
}

// hasMessages reports whether a partition has records that buildIndex would index.
func (s *Server) hasMessages(ctx context.Context, id int) (bool, error) {
	for listed, err := range roomlog.EachRoom(ctx, s.opts.Log, id, "") {
		if err != nil {
			return false, err
		}
		if !isSearchable(listed) {
			continue
		}
		if head, _, err := s.opts.Log.Head(ctx, id, listed.Name); err != nil || head.Seq > 0 {
			return err == nil, err
		}
	}
	return false, nil
}

// isSearchable reports whether a room is one in which users chat.
func isSearchable(room roomlog.RoomInfo) bool {
	return room.Name != accounts.Room && !comms.IsPersonal(room.Name) && !room.IsClosed()
}

// buildIndex indexes the rooms in which users chat. A damaged room does not keep the others from being indexed.
func (p *partition) buildIndex(ctx context.Context) (failure error) {
	for listed, err := range roomlog.EachRoom(ctx, p.server.opts.Log, p.id, "") {
		if err != nil || p.hasEnded() {
			return err
		}
		if !isSearchable(listed) {
			continue
		}
		p.server.background.yield(ctx)
		head, err := p.cachedHead(ctx, listed.Name)
		if err == nil && !head.info.IsClosed() {
			err = p.indexedRoom(listed.Name, head).Build(roomlog.AsBulk(ctx))
		}
		if err != nil {
			failure = err
		}
	}
	return failure
}

// dropClosedRooms removes the closed rooms from the index. Call it whenever the log has erased their text.
func (p *partition) dropClosedRooms(ctx context.Context) error {
	for listed, err := range roomlog.EachRoom(ctx, p.server.opts.Log, p.id, "") {
		if err != nil {
			return err
		}
		if listed.IsClosed() {
			p.index.DropRoom(listed.Name)
		}
	}
	return nil
}
