package client

import (
	"time"

	"positivity-exchange/comms"
)

// locating is the state of the search for a room's shard.
type locating struct {
	hint      string    // shard address to try before asking a router, if any
	retryAt   time.Time // earliest start of the next attempt
	failures  int       // failed attempts since the room was last joined; determines the backoff
	redirects int       // consecutive redirects; see maxRedirects
	askedAt   time.Time // when the current locate or join was sent
}

// findShard starts the next attempt to join the room: at the hinted shard, or at the one that the router names.
// Without a router, a rejoin tries any known shard.
func (r *room) findShard(now time.Time) {
	router, shards := r.session.routers.current, r.session.shards.known
	switch {
	case r.locating.hint != "":
		r.joinAt(r.locating.hint, now)
	case router != nil:
		r.state, r.locating.askedAt = stateLocating, now
		router.sendLocate(comms.Locate{Room: r.name})
	case r.hasJoinedOnce() && len(shards) > 0: // Any shard either serves the room or redirects.
		r.joinAt(shards[r.locating.failures%len(shards)], now)
	}
}

// handleLocateResponse handles a router's response to a Locate command, which has two uses. If reportedAddr is empty,
// it has asked for the room's shard. Otherwise it has told the router to watch the shard at that address; see
// failover_watch.go.
func (r *room) handleLocateResponse(reportedAddr string, e comms.Event) {
	if reportedAddr != "" {
		r.handleReportResponse(reportedAddr, e)
		return
	}
	switch e := e.(type) {
	case comms.Located:
		r.handleLocated(e.Addr)
	case comms.Error:
		if r.state == stateLocating {
			r.retryLater(refusedBy(e), milliseconds(e.Retry))
		}
	}
}

// handleLocated handles the router's response that the shard at addr should own the room. The question may be from findShard,
// from stepFailoverWatch because a record has long been unacknowledged, or from the application. The response does not say
// which, so the room's state decides.
func (r *room) handleLocated(addr string) {
	r.watch.set(addr)             // The router watches the shard that it has named.
	if r.state == stateLocating { // findShard has asked.
		r.joinAt(addr, time.Now())
		return
	}
	if hasMoved := r.handleStuckResponse(addr); !hasMoved {
		r.reportShard() // The room stays where it is, so the router must watch that shard again.
	}
}

// sendLocate sends a Locate command to a router. It needs no callback: router_connections.go passes the response to every
// Locate command, also the application's, to handleLocateResponse.
func (l *link) sendLocate(locate comms.Locate) {
	l.ask(&request{command: locate, room: locate.Room, response: comms.Located{}, done: func(comms.Event) {}})
}
