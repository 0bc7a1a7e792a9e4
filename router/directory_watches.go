package router

import (
	"slices"
	"sync"

	"positivity-exchange/membership"
)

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

// waitsForUnreachable reports whether the room list is incomplete because the router has never reached a shard, while all
// other shards have reported. The list stays incomplete in that case: shards whose connections to that shard are older
// than the fault, such as an expired certificate, still assign partitions to it.
func (w *shardWatches) waitsForUnreachable(gossip Gossip) bool {
	usable, all := gossip.Table().Shards(), membership.Placed(gossip.Members())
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
