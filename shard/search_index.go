package shard

import (
	"context"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/searchindex"
)

const (
	// indexDelay is how long a partition is open before it is indexed. After a failover, its clients rejoin first.
	indexDelay = 5 * time.Second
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

// cachedHead is the headSource for searches, which would otherwise spend most of their time on reading the heads of
// their rooms. A room changes only while it is open. A cached head is therefore current if it equals that of the open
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

// buildIndex indexes the open partitions, one after another, until ctx ends.
func (s *Server) buildIndex(ctx context.Context) {
	for ctxtime.Sleep(ctx, inspectInterval) == nil {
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
}

// buildIndex indexes the rooms in which users chat. A damaged room does not keep the others from being indexed.
func (p *partition) buildIndex(ctx context.Context) (failure error) {
	for listed, err := range roomlog.EachRoom(ctx, p.server.opts.Log, p.id, "") {
		if err != nil || p.hasEnded() {
			return err
		}
		if listed.Name == accounts.Room || comms.IsPersonal(listed.Name) {
			continue
		}
		head, err := p.cachedHead(ctx, listed.Name)
		if err == nil && !head.info.IsClosed() {
			err = p.indexedRoom(listed.Name, head).Build(ctx)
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
