package liveness

import (
	"slices"
	"sync"
	"time"

	"positivity-exchange/shard/internal/ctxsync"
)

// wantTTL is how long heartbeats keep requesting a partition from its owner after the last client command for it.
const wantTTL = 2 * time.Second

// WantList holds the partitions that this shard should own and whose owner it cannot reach. Heartbeats advertise them
// in the registry, where the owner reads them.
type WantList struct {
	mu          sync.Mutex
	byPartition map[int]partitionRequest
	added       chan struct{} // signalled when the next heartbeat should be sent immediately
}

// partitionRequest is this shard's request for a partition whose owner it cannot reach.
type partitionRequest struct {
	since time.Time // time of the first client request
	until time.Time // heartbeats request the partition until this time
}

// Add makes the coming heartbeats request a partition from its owner. A new request triggers a heartbeat immediately.
func (w *WantList) Add(partition int) {
	now := time.Now()
	w.mu.Lock()
	wanted := w.byPartition[partition]
	isNew := !now.Before(wanted.until)
	if isNew {
		wanted.since = now
	}
	wanted.until = now.Add(wantTTL)
	w.byPartition[partition] = wanted
	w.mu.Unlock()
	if isNew {
		ctxsync.Signal(w.added)
	}
}

// Age returns for how long partition has been wanted; ok is false if it is not.
func (w *WantList) Age(partition int) (age time.Duration, ok bool) {
	now := time.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	wanted := w.byPartition[partition]
	return now.Sub(wanted.since), now.Before(wanted.until)
}

// Remove withdraws the request for a partition that was acquired, and reports whether there was one.
func (w *WantList) Remove(partition int) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	wanted := w.byPartition[partition]
	delete(w.byPartition, partition)
	return time.Now().Before(wanted.until)
}

// advertised returns, in ascending order, the partitions that a heartbeat sent at now should request. It deletes the
// expired requests.
func (w *WantList) advertised(now time.Time) []int {
	w.mu.Lock()
	defer w.mu.Unlock()
	var partitions []int
	for p, wanted := range w.byPartition {
		if wanted.until.Before(now) {
			delete(w.byPartition, p)
			continue
		}
		partitions = append(partitions, p)
	}
	slices.Sort(partitions)
	return partitions
}
