package router

import (
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// Counting what uses the storage reads every message, which can take minutes. A router counts in the background when an
// operator asks, and keeps the result for longer than the count took.

// spaceLifetime is the shortest time for which a count is used.
const spaceLifetime = 2 * time.Second

// spaceCache holds the newest count.
type spaceCache struct {
	mu       sync.Mutex
	response comms.Event // nil before the first request
	expires  time.Time   // zero during a count
}

// measureSpace handles comms.MeasureSpace.
func (c *conn) measureSpace() comms.Event {
	r := c.router
	if c.requireOperator() != nil || r.opts.ReadSpace == nil {
		return *accounts.ErrNotOperator
	}
	r.space.mu.Lock()
	defer r.space.mu.Unlock()
	hasExpired := !r.space.expires.IsZero() && time.Now().After(r.space.expires)
	if r.space.response == nil || hasExpired {
		r.space.response, r.space.expires = comms.SpaceReport{}, time.Time{}
		r.wg.Go(r.countSpace)
	}
	return r.space.response
}

func (r *Router) countSpace() {
	began := time.Now()
	report, err := r.opts.ReadSpace(r.ctx)
	response, lifetime := comms.Event(report), max(spaceLifetime, usageRestFactor*time.Since(began))
	if err != nil {
		why := "cannot read all rooms: " + comms.HidePrivateRooms(err.Error())
		response, lifetime = comms.Error{Code: comms.CodeStorage, Message: why, Retry: 1000}, usageLifetime
	}
	r.space.mu.Lock()
	defer r.space.mu.Unlock()
	r.space.response, r.space.expires = response, time.Now().Add(lifetime)
}
