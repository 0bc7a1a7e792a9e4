package client

import (
	"errors"
	"time"

	"positivity-exchange/comms"
)

// roomState is a state in the process of joining a room.
type roomState int

const (
	stateIdle     roomState = iota // waiting until locating.retryAt to look for the room's shard
	stateLocating                  // waiting for the router to name the shard
	stateJoining                   // waiting for the shard to respond to the join
	stateUp                        // the room is joined and its shard serves it
)

// room is a room that the application has joined or is joining. Only the loop uses it.
type room struct {
	session *Session
	name    string
	state   roomState
	shard   *link  // connection to the room's shard; nil in stateIdle and stateLocating
	epoch   uint64 // ownership epoch of the last join
	lastErr error  // why the join or the outbox is stalled; nil if unknown
	outage  error  // reason last reported in a RoomLink for the current outage; nil if none

	locating locating
	join     joining
	watch    failoverWatch
	position position
	outbox   outbox
	leave    leaving
	relayed  seatSet // the relayed users in the room; empty outside a Relay
	clients  int     // number of the user's clients in a personal room; 0 if unknown or for other rooms

	audience comms.Audience // as last reported to the application
}

// step advances the room's state machine.
func (r *room) step(now time.Time) {
	switch r.state {
	case stateIdle:
		if !now.Before(r.locating.retryAt) {
			r.findShard(now)
		}
	case stateLocating:
		if router := r.session.routers.current; router == nil || router.overdue(r.locating.askedAt, now) {
			r.retryLater(errors.New("no router is reachable"), 0)
		}
	case stateJoining:
		r.stepJoining(now)
	case stateUp:
		if r.leave.begun {
			r.stepLeaving(now)
		} else {
			r.stepJoined(now)
		}
	}
	if r.state == stateUp {
		r.stepFailoverWatch(now)
	}
}

// stepJoined sends a joined room's records and checks that its shard still responds.
func (r *room) stepJoined(now time.Time) {
	r.stepSeats(now)
	r.sendRecords(now)
	r.reportHeld(now)
	switch {
	case !r.position.aheadSince.IsZero() && r.shard.overdue(r.position.aheadSince, now):
		r.rejoinAfterGap()
	case r.shardIsSilent(now):
		r.session.shardLost(r.shard, errNoAnswer)
	}
}

// stepLeaving retries a rejected leave when it is due. If the leave is overdue and a new Join is waiting for it, the
// connection is closed.
func (r *room) stepLeaving(now time.Time) {
	switch {
	case !r.leave.retryAt.IsZero():
		if !now.Before(r.leave.retryAt) {
			r.sendLeave()
		}
	case r.leave.next != nil && r.shard.overdue(r.leave.askedAt, now):
		r.session.shardLost(r.shard, errNoAnswer)
	}
}

// shardIsSilent reports whether a record is waiting and the shard has sent nothing for longer than a storage write
// may take. The connection may have been dropped silently while the shard is healthy, in which case no router reports
// a move.
func (r *room) shardIsSilent(now time.Time) bool {
	const limit = comms.FrameTimeout
	if r.outbox.oldestWait(now) <= limit {
		return false
	}
	return now.Sub(r.shard.traffic.lastRead) > limit && r.session.hasBeenReading(limit, now)
}

// settled reports whether the room has no pending work: it is joined, has nothing to send and has no gap.
func (r *room) settled() bool {
	return r.state == stateUp && !r.leave.begun && len(r.outbox.records) == 0 && r.position.aheadSince.IsZero() &&
		r.watch.state != unwatched && r.relayed.retryAt.IsZero()
}

// nextDelay returns how long the loop may sleep before the room needs another step.
func (r *room) nextDelay(now time.Time) time.Duration {
	switch {
	case r.state == stateIdle && r.locating.retryAt.After(now):
		return min(r.locating.retryAt.Sub(now), busyInterval)
	case r.settled():
		return idleInterval
	}
	return busyInterval
}
