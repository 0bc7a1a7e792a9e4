package shard

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/natural"
)

// maxLoggedMoves is how many room moves a shard logs for each version of the partition table.
const maxLoggedMoves = 5

// drainNoticeTime is how long gossip takes to report that another shard is draining.
const drainNoticeTime = 300 * time.Millisecond

// loggedMoves counts the room moves that were logged under a version of the partition table.
type loggedMoves struct {
	mu    sync.Mutex
	table uint64
	count int
}

// logRoomMove logs that a room has moved to or from this shard, unless the room is private.
func (s *Server) logRoomMove(message, room, direction, shard string) {
	if comms.IsPrivate(room) || shard == "" || shard == s.opts.Name {
		return
	}
	if s.loggedMoves.allow(s.opts.Gossip.Table().Version()) {
		s.logger.Info(message, "room", room, direction, shard)
	}
}

func (l *loggedMoves) allow(table uint64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.table != table {
		l.table, l.count = table, 0
	}
	l.count++
	return l.count <= maxLoggedMoves
}

// logShareChanges logs each change of this shard's share of the partition table, until ctx ends.
func (s *Server) logShareChanges(ctx context.Context) {
	changed, stop := s.opts.Gossip.Watch()
	defer stop()
	before := membership.NewTable(nil)
	isSelf := func(m membership.Member) bool { return m.Boot == s.opts.Boot }
	hasJoined := false // Until then, a share under this shard's name belongs to another process.
	for {
		if s.opts.Gossip.Self().State == membership.StateDraining {
			awaitOtherDrains(ctx, changed)
		}
		isLast := ctx.Err() != nil // An idle shard may exit before it has noticed its own drain.
		after := s.opts.Gossip.Table()
		hasJoined = hasJoined || slices.ContainsFunc(after.Shards(), isSelf)
		hasShards := len(after.Shards()) > 0 // Otherwise no shard takes over.
		if hasJoined && hasShards && after.Version() != before.Version() {
			s.logShareChange(before, after)
			before = after
		}
		if isLast {
			return
		}
		select {
		case <-ctx.Done():
		case <-changed:
		}
	}
}

// awaitOtherDrains waits until the cluster has not changed for drainNoticeTime, or until ctx ends. Shards that are stopped
// together hand nothing to each other, and should not log that they do.
func awaitOtherDrains(ctx context.Context, changed <-chan struct{}) {
	for {
		select {
		case <-changed:
		case <-time.After(drainNoticeTime):
			return
		case <-ctx.Done():
			return
		}
	}
}

// logShareChange logs the partitions that this shard gains and loses between two tables.
func (s *Server) logShareChange(before, after *membership.Table) {
	self := s.opts.Name
	if before.Share(self) == 0 && after.Share(self) > 0 {
		// A new shard may never have seen the table from before it joined.
		isSelf := func(m membership.Member) bool { return m.Name == self }
		before = membership.NewTable(slices.DeleteFunc(after.Shards(), isSelf))
	}
	share := fmt.Sprintf("%d/%d", after.Share(self), membership.Partitions)
	if count, shards := gainedPartitions(self, before, after); count > 0 {
		s.logger.Info("taking over partitions", "count", count, "from", shards, "share", share)
	}
	if count, shards := gainedPartitions(self, after, before); count > 0 {
		s.logger.Info("handing over partitions", "count", count, "to", shards, "share", share)
	}
}

// gainedPartitions counts the partitions that a shard has in after but not in before, and lists their shards in before.
func gainedPartitions(shard string, before, after *membership.Table) (count int, from string) {
	names := map[string]bool{}
	for p := range membership.Partitions {
		was, _ := before.Owner(p)
		if is, _ := after.Owner(p); is.Name == shard && was.Name != shard {
			names[cmp.Or(was.Name, "none")] = true
			count++
		}
	}
	return count, strings.Join(slices.SortedFunc(maps.Keys(names), natural.Compare), ",")
}
