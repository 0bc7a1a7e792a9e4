package client

import (
	"context"
	"errors"
	"slices"
	"time"

	"positivity-exchange/comms"
)

// FromStart is the position to give to Join for all records that the room has. All sessions share
// it, so a program must not change what it points to.
var FromStart = &comms.Position{}

// fullShardPause is the pause before the next join at a shard that refused one since the session has too
// many rooms there.
const fullShardPause = 5 * time.Second

// Join joins a room, and returns once its owner has answered. The details come as a Joined event.
// The session joins the room again by itself whenever that is necessary. If ctx ends before the
// answer, the session leaves the room, and what was posted in it fails. Right after Leave, Join
// waits until the room is left.
//
// With nil as after, the program gets only new records. With FromStart it gets all that the room
// has, and with another position those after it, as Message events. If the store has lost the
// record at that position, a Cut event tells so, unless after has no epoch by which the shard can
// recognise it.
func (s *Session) Join(ctx context.Context, name string, after *comms.Position) error {
	if err := checked(comms.CheckRoomName(name)); err != nil {
		return err
	}
	s.waitingCalls.Add(1)
	defer s.waitingCalls.Add(-1)
	if after != nil {
		position := *after // the program may change its own as soon as Join returns
		after = &position
	}
	caller := make(chan error, 1)
	if err := s.call(ctx, func() error {
		r := &room{session: s, name: name, join: joining{after: after, caller: caller, began: time.Now()}}
		switch {
		case s.refused != nil:
			return s.refused
		case s.joinedRoom(name) != nil:
			return &RefusedError{Code: comms.CodeJoined, Message: "you are in #" + name + " already"}
		case s.rooms[name] != nil:
			s.rooms[name].leave.next = r
		default:
			s.rooms[name] = r
		}
		return nil
	}); err != nil {
		return err
	}
	select {
	case err := <-caller:
		return err
	case <-s.ctx.Done():
		return ErrClosed
	case <-ctx.Done():
		if err := s.call(context.Background(), func() error {
			if r := s.joinedRoom(name); r != nil && r.join.caller == caller {
				r.forget(s.lateError(ctx.Err(), r.obstacle))
			}
			return nil
		}); err != nil {
			return errors.Join(ctx.Err(), err)
		}
		return <-caller // the room may have been joined just before: then it is nil
	}
}

// joinAt joins the room at the shard with that address, and dials the shard if necessary.
func (r *room) joinAt(addr string, now time.Time) {
	r.shard = r.session.shardAt(addr)
	r.state, r.search.hint, r.search.askedAt = stateJoining, "", now
	r.position.aheadSince = time.Time{}
	r.outbox.underWay, r.outbox.waitingSince = 0, time.Time{}
	if r.mayJoin() {
		r.sendJoin(now) // at once: the loop's next step may be a tick away
	}
	r.watch.disagrees = false
	r.reportShard() // now: if the shard never answers, the router is to say so
}

// mayJoin reports whether the join can be sent to the shard. If an earlier join or leave of the room
// has no answer yet, that comes first: the shard would refuse the new join if the user is still in
// the room.
func (r *room) mayJoin() bool {
	return r.shard.welcomed && !slices.ContainsFunc(r.shard.requests, func(q *request) bool {
		switch q.command.(type) {
		case comms.JoinRoom, comms.LeaveRoom:
			return q.room == r.name
		}
		return false
	})
}

// sendJoin sends the join, which also asks for the records after the last one delivered.
func (r *room) sendJoin(now time.Time) {
	l, after := r.shard, r.join.after
	if r.join.caller == nil {
		after = &r.position.last
	}
	r.search.askedAt = now
	l.ask(&request{
		command: comms.JoinRoom{Room: r.name, After: after}, room: r.name, answer: comms.UserJoinedRoom{},
		done: func(e comms.Event) { r.joinAnswered(l, e) },
	})
}

// joinAnswered follows the answer of the shard at l to the join; nil means that the connection has
// ended. If the session has given up the join meanwhile and is in the room all the same, it leaves
// the room there, for a moment if it is about to join it again.
func (r *room) joinAnswered(l *link, answer comms.Event) {
	if r.shard != l || r.state != stateJoining {
		refused, _ := answer.(comms.Error)
		if _, in := answer.(comms.UserJoinedRoom); in || refused.Code == comms.CodeJoined { // by this join or an earlier one
			l.leaveRoom(comms.LeaveRoom{Room: r.name, Back: l.session.joinedRoom(r.name) != nil}, func(comms.Event) {})
		}
		return
	}
	switch e := answer.(type) {
	case comms.UserJoinedRoom:
		r.joined(e)
	case comms.Redirect:
		r.redirected(e)
	case comms.Error:
		r.joinRefused(e)
	}
}

// joinRefused follows the shard's refusal of the join: the room is joined later, or ended for
// good.
func (r *room) joinRefused(e comms.Error) {
	refusal := refusedBy(e)
	switch {
	case e.Code == comms.CodeJoined:
		r.session.shardLost(r.shard, refusal) // an earlier join over this connection still counts, and ends with it
	case comms.Retryable(e.Code):
		r.retryLater(refusal, milliseconds(e.Retry))
	case e.Code == comms.CodeTooMany && r.join.caller == nil:
		r.retryLater(refusal, fullShardPause) // the room has moved to this shard; other rooms may be left, or move on
	default:
		r.forget(refusal)
	}
}

// stepJoining sends the join as soon as that is possible, and tries another shard if this one
// does not answer.
func (r *room) stepJoining(now time.Time) {
	s, l := r.session, r.shard
	limit, suspect := s.shards.suspects[l.addr]
	switch {
	case r.mayJoin():
		r.sendJoin(now)
	case suspect && now.Sub(r.search.askedAt) > limit && now.Sub(s.events.lastFull) > limit:
		r.retryLater(errNoAnswer, 0)
		s.markSuspect(l, 2*limit) // the shard may only be slow
	case l.overdue(r.search.askedAt, now):
		s.shardLost(l, errNoAnswer)
	}
}

// joined follows the answer to the join: the shard serves the room from now on.
func (r *room) joined(e comms.UserJoinedRoom) {
	s := r.session
	r.state, r.epoch, r.obstacle, r.outage = stateUp, e.Epoch, nil, nil
	r.search.failures, r.search.redirects, r.clients = 0, 0, 0
	r.position.head = comms.Position{Seq: e.Head, Epoch: e.HeadEpoch}
	if r.join.caller != nil {
		r.join.caller <- nil
		r.join.caller = nil
		r.position.begin(r.join.after)
		s.events.add(Joined{e.Room, e.Users, e.Count, e.Description, r.position.head, e.Epoch, time.Duration(e.Keeps) * time.Millisecond, e.First, e.Own})
	} else if !e.Silent {
		s.events.add(People{e.Room, e.Users, e.Count, e.Head, e.Own})
	}
	if r.watch.disagrees {
		r.watch.addr, r.watch.disagrees = "", false // it may know of the shard by now, so it gets the report again
	}
	r.reportShard()
	s.events.add(RoomLink{Room: r.name, State: LinkUp, Shard: r.shard.name, Addr: r.shard.addr, Epoch: e.Epoch})
	r.seatPeople()
}
