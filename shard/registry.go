package shard

import (
	"context"
	"maps"
	"slices"
	"time"

	"positivity-exchange/comms"
)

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
		w.change(func() { w.changed[partition] = true })
	}
}

// clientTicket issues a fresh ticket for a client. All client tickets from this shard come from here.
func (s *Server) clientTicket(who *actor) comms.Ticket {
	return s.opts.Keys.IssueOwner(who.User, who.Key, time.Now())
}

// cancelSession cancels the searches that a session has started.
func (s *searches) cancelSession(connection *session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, search := range s.byUser {
		if search.session == connection {
			search.cancel()
		}
	}
}

// begin registers a user's search. The search must stop when ctx ends, and then call done. For fairness, each user
// may run one search at a time across all connections; ctx is nil if one is already running.
func (s *searches) begin(who *actor) (ctx context.Context, done func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, searches := s.byUser[who.User]; searches {
		return nil, nil
	}
	ctx, cancel := context.WithCancel(who.session.ctx)
	s.byUser[who.User] = userSearch{who.session, cancel}
	return ctx, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.byUser, who.User)
		cancel()
	}
}
