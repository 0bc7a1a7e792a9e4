package client

import (
	"context"
	"errors"
	"slices"
	"time"

	"positivity-exchange/comms"
)

// joining is the state of a room's first join. Later rejoins, after moves and lost connections, are automatic.
type joining struct {
	after  *comms.Position // position passed to Session.Join
	caller chan error      // delivers the result to Session.Join; nil once the first join has succeeded
	began  time.Time       // when Join was called
	isSent bool            // the current attempt has sent its command
}

// hasJoinedOnce reports whether Session.Join has succeeded. Every later attempt is a rejoin.
func (r *room) hasJoinedOnce() bool { return r.join.caller == nil }

// FromStart is the position to pass to Join to receive a room's whole history. It is shared by all sessions and must
// not be modified.
var FromStart = &comms.Position{}

// fullShardDelay is the delay before rejoining at a shard that reported that the session has too many rooms there.
const fullShardDelay = 5 * time.Second

// Join joins a room and waits for the shard to confirm. The details follow in a Joined event. The session rejoins
// automatically whenever necessary. If ctx ends first, the session leaves the room and any messages posted to it
// fail. If called right after Leave, Join waits for the leave to complete.
//
// The after argument selects the records to deliver as Message events: nil for new records only, FromStart for the
// whole history, or a position for the records after it. If storage has lost the record at that position, a Cut event
// follows, provided that the position includes an epoch.
//
// While Join waits, the session buffers the events of all its rooms without a limit; see JoinWhileReading.
func (s *Session) Join(ctx context.Context, name string, after *comms.Position) error {
	s.waitingJoins.Add(1)
	defer s.waitingJoins.Add(-1)
	return s.JoinWhileReading(ctx, name, after)
}

// JoinWhileReading is like Join, but keeps the limit of Options.EventBuffer, so that the backlog of other rooms stays on
// the server. Another goroutine must read the events meanwhile.
func (s *Session) JoinWhileReading(ctx context.Context, name string, after *comms.Position) error {
	if err := asRefusal(comms.CheckRoomName(name)); err != nil {
		return err
	}
	if after != nil {
		position := *after // The caller may modify *after once Join returns.
		after = &position
	}
	caller := make(chan error, 1)
	if err := s.runOnLoop(ctx, func() error {
		r := &room{session: s, name: name, join: joining{after: after, caller: caller, began: time.Now()}}
		switch {
		case s.revoked != nil:
			return s.revoked
		case s.joinedRoom(name) != nil:
			return &RefusedError{Code: comms.CodeJoined, Message: "you are already in #" + name}
		case s.rooms[name] != nil: // The room is being left, and is joined again after that.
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
		if err := s.runOnLoop(context.Background(), func() error {
			if r := s.joinedRoom(name); r != nil && r.join.caller == caller {
				r.drop(s.timeoutError(ctx.Err(), r.lastErr))
			}
			return nil
		}); err != nil {
			return errors.Join(ctx.Err(), err)
		}
		return <-caller // The result is nil if the join succeeded at the last moment.
	}
}

// joinAt joins the room at the shard at addr, dialing it if necessary.
func (r *room) joinAt(addr string, now time.Time) {
	r.shard = r.session.shardAt(addr)
	r.state = stateJoining
	r.join.isSent = false
	r.locating.hint = ""
	r.locating.askedAt = now
	r.position.aheadSince = time.Time{}
	r.outbox.restart()
	if r.mayJoin() {
		r.sendJoin(now) // Do not wait for the loop's next tick.
	}
	r.reportShard() // Do not wait for the response, so that the router sends a notice if this shard is dead.
}

// mayJoin reports whether the join can be sent. It must wait for the response to any earlier join or leave of the
// room, because the shard rejects a join while the user is still in the room.
func (r *room) mayJoin() bool {
	if r.join.isSent {
		return false // The search below would find that too, but takes seconds with 1,000 rooms.
	}
	return r.shard.welcomed && !slices.ContainsFunc(r.shard.requests, func(q *request) bool {
		switch q.command.(type) {
		case comms.JoinRoom, comms.LeaveRoom:
			return q.room == r.name
		}
		return false
	})
}

// sendJoin sends the join command, which also requests the records after the last one delivered.
func (r *room) sendJoin(now time.Time) {
	l, after := r.shard, r.join.after
	if r.hasJoinedOnce() {
		after = &r.position.last
	}
	r.locating.askedAt, r.join.isSent = now, true
	l.ask(&request{
		command: comms.JoinRoom{Room: r.name, After: after}, room: r.name, response: comms.UserJoinedRoom{},
		done: func(e comms.Event) { r.handleJoinResponse(l, e) },
	})
}

// handleJoinResponse handles the response to a join sent over l; nil means that the connection closed. If the join
// was abandoned but succeeded anyway, the session leaves the room at that shard, and marks the leave as temporary if
// it is about to rejoin.
func (r *room) handleJoinResponse(l *link, answer comms.Event) {
	if isAbandoned := r.shard != l || r.state != stateJoining; isAbandoned {
		refused, _ := answer.(comms.Error)
		_, hasSucceeded := answer.(comms.UserJoinedRoom)
		if hasSucceeded || refused.Code == comms.CodeJoined { // The latter means that an earlier attempt has succeeded.
			willRejoin := l.session.joinedRoom(r.name) != nil
			l.leaveRoom(comms.LeaveRoom{Room: r.name, Back: willRejoin}, func(comms.Event) {})
		}
		return
	}
	switch e := answer.(type) {
	case comms.UserJoinedRoom:
		r.handleJoined(e)
	case comms.Redirect:
		r.handleRedirect(e)
	case comms.Error:
		r.handleJoinError(e)
	}
}

// handleJoinError handles a rejected join by retrying later or dropping the room.
func (r *room) handleJoinError(e comms.Error) {
	refusal := refusedBy(e)
	switch {
	case e.Code == comms.CodeJoined:
		// The shard still has the user in the room from an earlier join on this connection. Closing the connection ends
		// that membership, so that the next join can succeed.
		r.session.shardLost(r.shard, refusal)
	case r.session.mayRepeat(refusal):
		r.retryLater(refusal, milliseconds(e.Retry))
	case e.Code == comms.CodeTooMany && r.hasJoinedOnce():
		// This is a rejoin at a shard where the session has reached its room limit. Retry, as other rooms may leave.
		r.retryLater(refusal, fullShardDelay)
	default:
		r.drop(refusal)
	}
}

// stepJoining sends the join as soon as possible, and tries another shard if this one does not respond.
func (r *room) stepJoining(now time.Time) {
	s, l := r.session, r.shard
	limit, isSuspect := s.shards.suspects[l.addr] // A shard that was unresponsive before gets less time.
	switch {
	case r.mayJoin():
		r.sendJoin(now)
	case isSuspect && now.Sub(r.locating.askedAt) > limit && s.hasBeenReading(limit, now):
		r.retryLater(errNoAnswer, 0)
		s.markSuspect(l, 2*limit) // Double the join timeout, as the shard may just be slow.
	case l.overdue(r.locating.askedAt, now):
		s.shardLost(l, errNoAnswer)
	}
}

// handleJoined handles a successful join: the shard now serves the room.
func (r *room) handleJoined(e comms.UserJoinedRoom) {
	s := r.session
	r.state = stateUp
	r.epoch = e.Epoch
	r.lastErr, r.outage = nil, nil
	r.locating.failures, r.locating.redirects = 0, 0
	r.clients = 0 // The new shard reports the number of the user's clients again.
	r.position.head = comms.Position{Seq: e.Head, Epoch: e.HeadEpoch}
	s.changes.limitHeads(r.name, e.Head)
	if !r.hasJoinedOnce() {
		r.join.caller <- nil
		r.join.caller = nil
		r.position.begin(r.join.after)
		r.audience = e.Audience
		s.events.add(Joined{
			Room: e.Room, Users: e.Users, Count: e.Count, Own: e.Own, Description: e.Description,
			Head: r.position.head, Epoch: e.Epoch, Keeps: time.Duration(e.Keeps) * time.Millisecond, First: e.First,
			Title: e.Title, Archived: e.Archived, Team: e.Team, ReadOnly: e.ReadOnly, ReadOnlyNamesAt: e.ReadOnlyNamesAt,
			Slow:     milliseconds(e.Slow),
			Audience: e.Audience,
		})
	} else if hasUserList := !e.Silent; hasUserList { // After a crash, the list follows later.
		s.events.add(People{e.Room, e.Users, e.Count, e.Head, e.Own})
	}
	if r.audience != e.Audience { // It has changed while the session was disconnected.
		r.audience = e.Audience
		s.events.add(FactTold{Room: e.Room, Fact: e.Audience.Fact()})
	}
	r.reportShard()
	s.events.add(RoomLink{Room: r.name, State: LinkUp, Shard: r.shard.name, Addr: r.shard.addr, Epoch: e.Epoch, ServedBy: e.Shard})
	r.renewSeats()
}
