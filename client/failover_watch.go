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
//  3. When the watched shard is gone, the router sends a notice with the next owner, and watches that one.
//
// A shard that is alive but stores nothing causes no notice. The session then asks again, because its records are stuck.

// failoverWatch is what a room knows about the router's watch.
type failoverWatch struct {
	addr            string    // the watched shard, once the router has read all reports; empty if a report is needed
	routerDisagrees bool      // while the room was being joined, the router named another shard than the reported one
	reportAt        time.Time // earliest time for another report, after the router has rejected one
	stuckQueryAt    time.Time // when the room was last located because a record was stuck
}

const (
	reportPause       = 250 * time.Millisecond  // minimum delay before telling the router a room's shard again, after a rejection
	stuckAfter        = 1500 * time.Millisecond // how long a record waits before the router is asked whether the room moved
	maxLocateInterval = time.Second             // maximum interval between asking the router whether a stuck room has moved
)

// noteNamed records that the router has named a shard for the room, which it therefore watches.
func (w *failoverWatch) noteNamed(addr string) { w.addr = addr }

// requireReport makes the next reportShard send a report, even for the same shard as before.
func (w *failoverWatch) requireReport() { w.addr = "" }

func (w *failoverWatch) needsReport() bool { return w.addr == "" }

// reportJoinAttempt reports the shard before it has responded to the join, so that the router sends a notice if it is dead.
func (r *room) reportJoinAttempt() {
	r.watch.routerDisagrees = false
	r.reportShard()
}

// reportJoined repeats the report if the router has disagreed with it. Gossip may not have told the router of a new shard
// then, and an older router drops the report of a shard that it does not know.
func (r *room) reportJoined() {
	if r.watch.routerDisagrees {
		r.watch.routerDisagrees = false
		r.watch.requireReport()
	}
	r.reportShard()
}

// reportShard tells the router at which shard the room is joined or being joined, so that the router watches it for
// failure. It does nothing if that shard is already watched.
func (r *room) reportShard() {
	router := r.session.routers.current
	if router != nil && r.shard != nil && r.watch.addr != r.shard.addr {
		r.watch.addr = r.shard.addr
		router.sendLocate(comms.Locate{Room: r.name, At: r.shard.addr}) // A Locate with an address is a report.
	}
}

// stepFailoverWatch tells the router the room's shard again, if the router rejected that before and the pause is over.
// If a posted record is stuck, it also asks the router whether the room has moved.
func (r *room) stepFailoverWatch(now time.Time) {
	if r.watch.needsReport() && !now.Before(r.watch.reportAt) {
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

// handleReportResponse handles the response to reportShard. It names the shard that the router would have chosen.
//
// If that is another shard, either the router's table is outdated, or the reported shard has failed before the router
// watched it, in which case no notice comes. A join in progress shows which is true. Otherwise the shard is probed.
func (r *room) handleReportResponse(reportedAddr string, e comms.Event) {
	switch e := e.(type) {
	case comms.Located:
		isJoiningThere := r.state == stateJoining && r.watch.addr == reportedAddr
		isJoinedThere := r.state == stateUp && r.shard.addr == reportedAddr
		if isJoiningThere {
			r.watch.routerDisagrees = e.Addr != reportedAddr // See reportJoined.
		} else if isJoinedThere && !r.shard.serves(e.Addr) {
			r.session.probeShard(r.shard)
		}
	case comms.Error: // The router may not be watching the shard, so report it again after a pause.
		r.watch.requireReport()
		r.watch.reportAt = time.Now().Add(max(milliseconds(e.Retry), reportPause))
	}
}

// handleFailover handles a router's notice that the watched shard is gone, by joining the room at the new owner.
func (r *room) handleFailover(router *link, e comms.RoomMoved) {
	s, from := r.session, r.shard
	// The notice does not name the shard that is gone. Normally it is the watched one. But if the room has just moved from
	// A to B, and its report is unanswered, the notice may be about A. B must not be blamed then.
	goneAddr := ""
	if !router.hasPendingShardReport(r.name) {
		goneAddr = r.watch.addr
		r.watch.noteNamed(e.Addr)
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
