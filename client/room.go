package client

import (
	"errors"
	"time"

	"positivity-exchange/comms"
)

// step advances the room's state machine.
func (r *room) step(now time.Time) {
	switch r.state {
	case stateIdle:
		if !now.Before(r.search.retryAt) {
			r.findShard(now)
		}
	case stateLocating:
		if router := r.session.routers.current; router == nil || router.overdue(r.search.askedAt, now) {
			r.retryLater(errors.New("no router answers"), 0)
		}
	case stateJoining:
		r.stepJoining(now)
	case stateUp:
		if r.leave.begun {
			r.stepLeaving(now)
		} else {
			r.stepServed(now)
		}
	}
	if r.state == stateUp {
		r.stepWatch(now)
	}
}

// stepServed sends a joined room's records and checks that its shard still responds.
func (r *room) stepServed(now time.Time) {
	r.stepPeople(now)
	r.sendRecords(now)
	r.reportHeld(now)
	switch {
	case !r.position.aheadSince.IsZero() && r.shard.overdue(r.position.aheadSince, now):
		r.refill()
	case r.shardIsSilent(now):
		r.session.shardLost(r.shard, errNoAnswer)
	}
}

// stepLeaving retries a rejected leave when it is due. If the leave is overdue and a new Join is waiting for it, the
// connection is closed.
func (r *room) stepLeaving(now time.Time) {
	switch {
	case !r.leave.repeatAt.IsZero():
		if !now.Before(r.leave.repeatAt) {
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
	return r.outbox.waited(now) > comms.FrameTimeout && now.Sub(r.shard.traffic.lastRead) > comms.FrameTimeout &&
		now.Sub(r.session.events.lastFull) > comms.FrameTimeout
}

// settled reports whether the room has no pending work: it is joined, has nothing to send and has no gap.
func (r *room) rests() bool {
	return r.state == stateUp && !r.leave.begun && len(r.outbox.records) == 0 && r.position.aheadSince.IsZero() &&
		r.watch.addr != "" && r.people.askAt.IsZero()
}

// nextDelay returns how long the loop may sleep before the room needs another step.
func (r *room) pause(now time.Time) time.Duration {
	switch {
	case r.state == stateIdle && r.search.retryAt.After(now):
		return min(r.search.retryAt.Sub(now), tickEvery)
	case r.rests():
		return restEvery
	}
	return tickEvery
}
