package shard

import (
	"maps"
	"slices"
	"sync"
)

// registry holds a Server's open partitions, sessions and room reporters.
type registry struct {
	mu         sync.Mutex                 // lock order: a partition's mu, then this one
	partitions map[int]*partition         // partitions that this shard owns and has used, by number
	sessions   map[*session]struct{}      // all connections, including those that have not logged in yet
	reporters  map[*session]*roomReporter // senders of room lists, by the session of the subscribing router
}

// findPartition returns a partition, or nil if the shard has not opened it.
func (s *Server) findPartition(id int) *partition {
	s.open.mu.Lock()
	defer s.open.mu.Unlock()
	return s.open.partitions[id]
}

// allPartitions returns a snapshot of the open partitions.
func (r *registry) allPartitions() []*partition {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Values(r.partitions))
}

// allSessions returns a snapshot of the sessions.
func (r *registry) allSessions() []*session {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Keys(r.sessions))
}

// roomsChanged makes the room reporters send a partition's rooms again.
func (s *Server) roomsChanged(partition int) {
	s.open.mu.Lock()
	defer s.open.mu.Unlock()
	for _, w := range s.open.reporters {
		w.updateAndWake(func() { w.changed[partition] = true })
	}
}
