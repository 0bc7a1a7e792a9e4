package liveness

import (
	"slices"
	"sync"
	"time"

	"positivity-exchange/shard/internal/ctxsync"
)

// wantTTL is how long heartbeats advertise a want after the last client request for the partition.
const wantTTL = 2 * time.Second

// WantList holds this shard's wants: the partitions that it should own and whose owner it cannot reach. Heartbeats
// advertise them in the registry, where the owner reads them.
type WantList struct {
	mu          sync.Mutex
	byPartition map[int]want
	added       chan struct{} // signalled when the next heartbeat should be sent immediately
}

// want is one wanted partition.
type want struct {
	since time.Time // time of the first client request
	until time.Time // heartbeats advertise the want until this time
}

// Add advertises a want in the coming heartbeats. A new want triggers a heartbeat immediately.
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

// Remove deletes the want for a partition that was acquired, and reports whether there was one.
func (w *WantList) Remove(partition int) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	wanted := w.byPartition[partition]
	delete(w.byPartition, partition)
	return time.Now().Before(wanted.until)
}

// advertised returns the partitions for a heartbeat at now in ascending order, and deletes the expired wants.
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
