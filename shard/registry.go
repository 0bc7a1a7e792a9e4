package shard

import (
	"context"
	"maps"
	"slices"
	"time"

	"positivity-exchange/comms"
)

// findPartition returns an open partition, nil if the shard has not opened it.
func (s *Server) findPartition(id int) *partition {
	s.open.mu.Lock()
	defer s.open.mu.Unlock()
	return s.open.partitions[id]
}

// allPartitions returns the open partitions at this moment.
func (r *registry) allPartitions() []*partition {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Values(r.partitions))
}

// allSessions returns the sessions at this moment.
func (r *registry) allSessions() []*session {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Keys(r.sessions))
}

// roomsChanged has the watchers report a partition again.
func (s *Server) roomsChanged(partition int) {
	s.open.mu.Lock()
	defer s.open.mu.Unlock()
	for _, w := range s.open.watchers {
		w.change(func() { w.changed[partition] = true })
	}
}

// clientTicket issues all tickets for people and bots.
func (s *Server) clientTicket(who *speaker) comms.Ticket {
	return s.opts.Keys.IssueOwner(who.User, who.Key, time.Now())
}

// endOf ends the searches that came over a connection.
func (s *searches) endOf(connection *session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, search := range s.byPerson {
		if search.session == connection {
			search.cancel()
		}
	}
}

// begin notes a person's search. The search has to end with ctx, and to call done after that. A person
// has one search at a time, over whichever connection, so that everybody gets a turn: for a second one,
// ctx is nil.
func (s *searches) begin(who *speaker) (ctx context.Context, done func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, searches := s.byPerson[who.User]; searches {
		return nil, nil
	}
	ctx, cancel := context.WithCancel(who.session.ctx)
	s.byPerson[who.User] = personSearch{who.session, cancel}
	return ctx, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.byPerson, who.User)
		cancel()
	}
}
