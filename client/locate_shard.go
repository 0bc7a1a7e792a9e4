package client

import (
	"math/rand/v2"
	"slices"
	"time"

	"positivity-exchange/comms"
)

// locating is the state of the search for a room's shard.
type locating struct {
	hint      string    // shard address to try before asking a router, if any
	retryAt   time.Time // earliest start of the next attempt
	failures  int       // failed attempts since the room was last joined; determines the backoff
	redirects int       // redirects since a router was last asked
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
		r.locate(router, "")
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

// handleReportResponse handles the response to reportShard. It names the shard that the router would have chosen.
func (r *room) handleReportResponse(reportedAddr string, e comms.Event) {
	switch e := e.(type) {
	case comms.Located:
		isJoiningThere := r.state == stateJoining && r.watch.addr == reportedAddr
		isJoinedThere := r.state == stateUp && r.shard.addr == reportedAddr
		if isJoiningThere {
			r.watch.routerDisagrees = e.Addr != reportedAddr
		} else if isJoinedThere && !r.shard.serves(e.Addr) {
			r.session.probeShard(r.shard)
		}
	case comms.Error: // The router may not be watching the shard, so report it again after a pause.
		r.watch.addr = ""
		r.watch.reportAt = time.Now().Add(max(milliseconds(e.Retry), reportPause))
	}
}

// handleLocated handles the router's response that the shard at addr owns the room. The question came from findShard,
// from stepFailoverWatch because records are stuck, or from the application, whose queries must not move the room.
func (r *room) handleLocated(addr string) {
	r.watch.addr = addr
	now := time.Now()
	askedBecauseStuck := now.Sub(r.watch.locatedAt) < responseTimeout
	isStillStuck := r.state == stateUp && len(r.outbox.records) > 0
	switch {
	case r.state == stateLocating:
		r.joinAt(addr, now)
	case isStillStuck && askedBecauseStuck && !r.shard.serves(addr):
		from := r.shard
		r.moveTo(addr, time.Time{})
		r.session.markSuspect(from, suspectJoinTimeout)
		return
	}
	// After a Locate query, the router watches the shard that it named. If the room is joined at another shard, tell
	// the router to watch that one again.
	r.reportShard()
}

// handleFailover handles a router's notice that the watched shard is gone, by joining the room at the new owner.
func (r *room) handleFailover(router *link, e comms.RoomMoved) {
	s, from := r.session, r.shard
	// While a report is on its way, the notice may be about a shard that the room has already left. The room follows the
	// notice anyway, but must not blame its current shard then.
	routerKnowsShard := !router.hasPendingShardReport(r.name)
	isAboutCurrentShard := routerKnowsShard && from != nil && from.addr == r.watch.addr
	if routerKnowsShard {
		r.watch.addr = e.Addr // The router now watches the new shard.
	}
	if from != nil && from.serves(e.Addr) {
		return
	}
	var pause time.Duration
	if e.Spread > 0 {
		pause = rand.N(milliseconds(e.Spread))
	}
	delete(s.shards.suspects, e.Addr) // The router reports the new shard as alive.
	r.moveTo(e.Addr, time.Now().Add(pause))
	if isAboutCurrentShard {
		s.markSuspect(from, suspectJoinTimeout) // The old shard is gone, though the new shard may not know that yet.
	}
}

// hasPendingShardReport reports whether this router connection has an unanswered Locate command that told the router at which
// shard the room is joined; see room.reportShard.
func (l *link) hasPendingShardReport(room string) bool {
	return slices.ContainsFunc(l.requests, func(r *request) bool {
		locate, ok := r.command.(comms.Locate)
		return ok && locate.Room == room && locate.At != ""
	})
}
