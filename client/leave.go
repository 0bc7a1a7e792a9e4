package client

import (
	"cmp"
	"context"
	"time"

	"positivity-exchange/comms"
)

// leaving is the state of a room from Session.Leave until the shard confirms.
type leaving struct {
	begun   bool      // the application has left the room
	back    bool      // a Relay is leaving temporarily and will rejoin; sent as comms.LeaveRoom.Back
	askedAt time.Time // when the leave was last sent
	retryAt time.Time // when to retry a temporarily rejected leave; zero while awaiting the response
	next    *room     // a new Join of the same room, which starts when this leave completes
}

// Leave leaves a room without waiting for the shard. A Left event follows when the shard confirms or the connection
// closes. Messages still unacknowledged at that point fail, with comms.CodeUnknownFate if they had been sent.
//
// After Leave returns, posting to the room fails and the room can be joined again. The context is ignored, so it may
// already be canceled.
func (s *Session) Leave(_ context.Context, name string) error {
	return s.runOnLoop(context.Background(), func() error {
		r := s.joinedRoom(name)
		switch {
		case r == nil:
			return ErrNotJoined
		case r.state == stateUp:
			r.sendLeave()
		default:
			r.drop(nil)
		}
		return nil
	})
}

// sendLeave sends the leave command to the room's shard.
func (r *room) sendLeave() {
	r.leave.begun, r.leave.askedAt, r.leave.retryAt = true, time.Now(), time.Time{}
	r.shard.leaveRoom(comms.LeaveRoom{Room: r.name, Back: r.leave.back}, r.handleLeaveResponse)
}

// leaveRoom sends a leave command. It calls done with the response, or with nil if the connection closes first.
func (l *link) leaveRoom(leave comms.LeaveRoom, done func(comms.Event)) {
	l.ask(&request{command: leave, room: leave.Room, response: comms.RoomLeft{}, done: done})
}

// handleLeaveResponse handles the response to a leave; nil means that the connection closed. Anything but a retryable
// error counts as success, including "not joined" and a redirect.
func (r *room) handleLeaveResponse(answer comms.Event) {
	if answer == nil || r.shard == nil {
		return // The connection closed. connectionLost will drop the room, or moveTo already has.
	}
	if refused, ok := answer.(comms.Error); ok && comms.Retryable(refused.Code) {
		r.leave.retryAt = time.Now().Add(max(milliseconds(refused.Retry), minBackoff))
		return
	}
	r.drop(nil)
}

// drop removes the room from the session, fails its unacknowledged records and notifies the application. err is nil
// if the application left the room, and otherwise the permanent rejection.
func (r *room) drop(err error) {
	s := r.session
	r.state, r.shard = stateIdle, nil
	switch current := s.rooms[r.name]; {
	case current != r:
		current.leave.next = nil
	case r.leave.next != nil:
		s.rooms[r.name] = r.leave.next
	default:
		delete(s.rooms, r.name)
	}
	for _, o := range r.outbox.records {
		refusal := &RefusedError{Code: comms.CodeNotJoined, Message: "you left the room before the message was stored"}
		if o.sentBefore {
			refusal = &RefusedError{Code: comms.CodeUnknownFate, Message: "you left the room before the message was acknowledged; the message may have been stored"}
		}
		if err != nil {
			refusal.Message += ": " + err.Error()
		}
		s.reportOutcome(o, outcome{err: refusal})
	}
	r.endAllSeats(err)
	switch {
	case r.hasJoinedOnce():
		s.events.add(Left{r.name, err})
	case err == nil:
		r.join.caller <- ErrLeft
	default:
		r.join.caller <- err
	}
}

// endAllSeats removes every relayed user from a room that the Relay has left.
func (r *room) endAllSeats(err error) {
	for seat := range r.relayed.seats {
		r.dropWaiting(seat, cmp.Or(err, errSeatEnded))
		r.session.events.add(Unseated{seat, err})
	}
	r.relayed = seatSet{}
}

// dropWaiting fails, with err, the records of a relayed user that have not yet entered the room's outbox.
func (r *room) dropWaiting(seat *Seat, err error) {
	for _, o := range seat.waiting {
		r.session.reportOutcome(o, outcome{err: err})
	}
	seat.waiting = nil
}
