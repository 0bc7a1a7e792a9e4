package client

import (
	"math/rand/v2"
	"slices"
	"time"

	"positivity-exchange/comms"
)

// A shard that crashes cannot redirect its clients, so the router watches it for them:
//
//  1. The session asks the router for the room's shard, and the router watches the shard that it names.
//  2. If the room is joined elsewhere, as after a redirect, the session reports that shard, and the router watches it instead.
//  3. The router responds with the shard that it would have named. If that is another, the session reports again once it
//     has joined: gossip may not have told the router of a new shard yet.
//  4. When the watched shard is gone, the router sends a notice with the next owner, and watches that one.
//
// A shard that is alive but stores nothing causes no notice. The session then asks again, because its records are stuck.

// watchState is how far a room can rely on the router's watch.
type watchState int

const (
	unwatched watchState = iota // The router watches no shard that the room knows of, so a report is due.
	watched                     // The router has named the shard, or was sent a report of it.
	disputed                    // The router has responded to that report with another shard, while the room was joining.
)

// failoverWatch is what a room knows about the router's watch.
type failoverWatch struct {
	state        watchState
	addr         string    // the shard; empty if state is unwatched
	reportAt     time.Time // earliest time for another report, after the router has rejected one
	stuckQueryAt time.Time // when the room was last located because a record was stuck
}

const (
	reportPause       = 250 * time.Millisecond  // minimum delay before telling the router a room's shard again, after a rejection
	stuckAfter        = 1500 * time.Millisecond // how long a record waits before the router is asked whether the room moved
	maxLocateInterval = time.Second             // maximum interval between asking the router whether a stuck room has moved
)

// set records that the router watches the shard at addr, or will once it has read a report.
func (w *failoverWatch) set(addr string) { w.state, w.addr = watched, addr }

// reset makes the next reportShard send a report.
func (w *failoverWatch) reset() { w.state, w.addr = unwatched, "" }

// reportShard tells the router at which shard the room is joined or being joined, unless the router watches that already.
func (r *room) reportShard() {
	router := r.session.routers.current
	if router == nil || r.shard == nil {
		return
	}
	isRepeatDue := r.watch.state == disputed && r.state == stateUp
	if r.watch.addr != r.shard.addr || isRepeatDue {
		r.watch.set(r.shard.addr)
		router.sendLocate(comms.Locate{Room: r.name, At: r.shard.addr}) // A Locate with an address is a report.
	}
}

// stepFailoverWatch tells the router the room's shard again, if the router rejected that before and the pause is over.
// If a posted record is stuck, it also asks the router whether the room has moved.
func (r *room) stepFailoverWatch(now time.Time) {
	if r.watch.state == unwatched && !now.Before(r.watch.reportAt) {
		r.reportShard()
	}
	if router := r.session.routers.current; router != nil && r.isStuck(now) {
		r.watch.stuckQueryAt = now
		router.sendLocate(comms.Locate{Room: r.name})
	}
}

// isStuck reports whether a posted record has waited so long that the router should be asked whether the room has
// moved. The interval between such queries grows with the wait. Rejections do not count as progress, because a shard
// that has lost access to storage rejects records indefinitely.
func (r *room) isStuck(now time.Time) bool {
	waited := r.outbox.oldestWait(now)
	return waited > stuckAfter && now.Sub(r.watch.stuckQueryAt) > min(waited/6, maxLocateInterval)
}

// handleStuckResponse moves the room if its records are still stuck, and the router has named another shard. It reports
// whether it has done so.
func (r *room) handleStuckResponse(addr string) bool {
	hasAsked := time.Since(r.watch.stuckQueryAt) < responseTimeout
	isStillStuck := r.state == stateUp && len(r.outbox.records) > 0
	if !hasAsked || !isStillStuck || r.shard.serves(addr) {
		return false
	}
	from := r.shard
	r.moveTo(addr, time.Time{})
	r.session.markSuspect(from, suspectJoinTimeout)
	return true
}

// handleReportResponse handles the response to reportShard. It names the shard that the router would have chosen.
//
// If that is another shard, either the router's table is outdated, or the reported shard has failed before the router
// watched it, in which case no notice comes. A join in progress shows which is true. Otherwise the shard is probed.
func (r *room) handleReportResponse(reportedAddr string, e comms.Event) {
	switch e := e.(type) {
	case comms.Located:
		isJoiningThere := r.state == stateJoining && r.watch.addr == reportedAddr
		isJoinedThere := r.state == stateUp && r.shard.addr == reportedAddr
		switch {
		case isJoiningThere && e.Addr != reportedAddr:
			r.watch.state = disputed
		case isJoinedThere && !r.shard.serves(e.Addr):
			r.session.probeShard(r.shard)
		}
	case comms.Error: // The router may not be watching the shard, so report it again after a pause.
		r.watch.reset()
		r.watch.reportAt = time.Now().Add(max(milliseconds(e.Retry), reportPause))
	}
}

// handleFailover handles a router's notice that the watched shard is gone, by joining the room at the new owner.
func (r *room) handleFailover(router *link, e comms.RoomMoved) {
	s, from := r.session, r.shard
	// The notice does not name the shard that is gone. Normally it is the watched one. But if the room has just moved from
	// A to B, and its report is unanswered, the notice may be about A. B must not be blamed then, and the
	// router will watch B once it has read the report.
	goneAddr := ""
	if !router.hasPendingShardReport(r.name) {
		goneAddr = r.watch.addr
		r.watch.set(e.Addr)
	}
	if isAlreadyThere := from != nil && from.serves(e.Addr); isAlreadyThere {
		return
	}
	var pause time.Duration // keeps the clients of a failed shard from reconnecting all at once
	if e.Spread > 0 {
		pause = rand.N(milliseconds(e.Spread))
	}
	delete(s.shards.suspects, e.Addr) // The router reports the new shard as alive.
	r.moveTo(e.Addr, time.Now().Add(pause))
	if from != nil && from.addr == goneAddr {
		s.markSuspect(from, suspectJoinTimeout) // The new shard may not know yet, and redirect the room back there.
	}
}

// hasPendingShardReport reports whether this router connection has an unanswered Locate command that told the router at
// which shard the room is joined; see room.reportShard.
func (l *link) hasPendingShardReport(room string) bool {
	return slices.ContainsFunc(l.requests, func(r *request) bool {
		locate, ok := r.command.(comms.Locate)
		return ok && locate.Room == room && locate.At != ""
	})
}
