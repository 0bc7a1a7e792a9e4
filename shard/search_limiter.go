package shard

import (
	"context"
	"sync"
	"time"

	"positivity-exchange/comms"
)

// searchQueueTimeout is how long a search waits for its turn.
const searchQueueTimeout = 2 * time.Second

// errSearching rejects a search because other searches are running.
var errSearching = &comms.Error{Code: comms.CodeNotReady, Message: "the server is busy with other searches; try again", Retry: 100}

// searchLimiter lets one search at a time read the log. A search occupies a processor, and message handling needs the
// others.
type searchLimiter struct {
	slot chan struct{} // semaphore held while a search reads

	mu     sync.Mutex
	byUser map[string]userSearch // by username
}

// userSearch is a search that is running or waiting for the slot.
type userSearch struct {
	session *session // the session that started it
	cancel  context.CancelFunc
}

// cancelSession cancels the searches that a session has started.
func (s *searchLimiter) cancelSession(connection *session) {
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
func (s *searchLimiter) begin(a *actor) (ctx context.Context, done func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, searches := s.byUser[a.User]; searches {
		return nil, nil
	}
	ctx, cancel := context.WithCancel(a.session.ctx)
	s.byUser[a.User] = userSearch{a.session, cancel}
	return ctx, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.byUser, a.User)
		cancel()
	}
}

// awaitTurn waits until no other search is running. Unless it fails, the caller must call endTurn. Its errors can be
// sent to the client.
func (s *searchLimiter) awaitTurn(ctx context.Context, timeout time.Duration) error {
	select {
	case s.slot <- struct{}{}:
		return nil
	case <-time.After(timeout):
		return errSearching
	case <-ctx.Done():
		return errStopping
	}
}

func (s *searchLimiter) endTurn() { <-s.slot }
