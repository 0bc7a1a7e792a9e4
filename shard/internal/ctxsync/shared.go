package ctxsync

import (
	"context"
	"sync/atomic"
)

// Shared keeps callers that need the same information from flooding a slow server. One request is in flight at a time,
// and all callers that arrive meanwhile share the next one. No caller gets the result of a request that began before
// its own call, so a shared result is as current as a separate one.
type Shared[T any] struct {
	started atomic.Uint64 // counts the requests

	turn     Mutex  // held during a request; guards the remaining fields
	finished uint64 // number of the request that returned value and err
	value    T
	err      error
}

// NewShared returns a Shared. The zero value is not usable.
func NewShared[T any]() *Shared[T] { return &Shared[T]{turn: NewMutex()} }

// Do returns the result of request, or that of another caller's request.
func (s *Shared[T]) Do(ctx context.Context, request func() (T, error)) (value T, err error) {
	startedBefore := s.started.Load()
	if err := s.turn.Lock(ctx); err != nil {
		return value, err
	}
	defer s.turn.Unlock()
	if s.finished > startedBefore {
		return s.value, s.err
	}
	number := s.started.Add(1)
	value, err = request()
	if ctx.Err() == nil { // The other callers may have more time than this one.
		s.finished, s.value, s.err = number, value, err
	}
	return value, err
}
