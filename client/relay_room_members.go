package client

import (
	"slices"
	"time"

	"positivity-exchange/comms"
)

// Seat represents one user's presence in one room of a Relay.
type Seat struct {
	Room string // name of the room
	User string // user name; empty for an invisible, read-only subscription
	Key  string // the account key with which the user authenticated; empty for a guest
	// Client is the ID of the user's client, if that client retries unacknowledged messages itself. The user's
	// membership of the room then ends, with an Unseated event, when the room moves to another shard. The client must
	// rejoin before it retries: rejoining makes the shard reject any first attempt that is still in transit, which
	// could otherwise be stored next to the retry. If Client is empty, the Relay keeps the user's messages until they
	// are stored, and rejoins the user at the new shard.
	Client string
	After  *comms.Position // position of the last record that the user has received; fetch older records with History
	Back   bool            // the user will rejoin soon, so Leave marks the departure as temporary
	Data   any             // arbitrary caller data, for use when handling events

	// Only the session's loop changes the fields below.

	number    uint64      // identifies the user's membership at the room's current shard; 0 until the shard assigns it
	join      *request    // the latest join, while it awaits a response
	announced bool        // the Seated event has been emitted
	waiting   []*outgoing // posted records not yet in the room's outbox; see postWaiting
	posted    int         // number of this user's records in the room's outbox
}

// seatSet holds the relayed users who are in a room or are joining it.
type seatSet struct {
	seats      map[*Seat]bool // set of the users' room memberships; all values are true
	retryAt    time.Time      // when to retry temporarily rejected joins; zero if there are none
	emptySince time.Time      // when the last relayed user left; zero while there are users
}

// emptyRoomTimeout is how long a Relay stays in a room that has no relayed users. Clients need a moment to rejoin
// after a move.
const emptyRoomTimeout = 10 * time.Second

// renewSeats asks the shard to admit each relayed user again, after the Relay itself has joined the room. A previously
// admitted user whose client does its own retries (see Seat.Client) is removed instead, and that client must rejoin. It
// does nothing in a session that is not a Relay.
func (r *room) renewSeats() {
	if r.session.relay == nil {
		return
	}
	for seat := range r.relayed.seats {
		if seat.number != 0 && seat.Client != "" {
			r.removeSeat(seat, errSeatEnded)
			r.session.events.add(Unseated{Seat: seat})
			continue
		}
		seat.number, seat.posted = 0, 0
		r.requestSeat(seat)
	}
	for _, o := range slices.Backward(r.outbox.records) {
		o.seat.waiting = slices.Insert(o.seat.waiting, 0, o)
	}
	r.outbox.records, r.outbox.inFlight, r.outbox.waitingSince = nil, 0, time.Time{}
}

// requestSeat asks the room's shard to admit a relayed user.
func (r *room) requestSeat(seat *Seat) {
	// A seat without a user only reads. The Relay already receives the room's records, so the shard is not asked.
	if seat.User == "" {
		if !seat.announced {
			seat.announced = true
			r.session.events.add(Seated{Seat: seat})
		}
		return
	}
	l := r.shard
	join := &request{command: comms.JoinRoom{Room: r.name, After: seat.After}, person: comms.Person{User: seat.User, Key: seat.Key, Client: seat.Client}, room: r.name, response: comms.UserJoinedRoom{}}
	join.done = func(e comms.Event) {
		if seat.join == join && r.relayed.seats[seat] && r.shard == l && r.state == stateUp {
			r.handleSeatResponse(seat, e)
		} else if e, given := e.(comms.UserJoinedRoom); given {
			// The shard admitted the user, but meanwhile the user has left or the room has moved. Undo the join.
			l.leaveSeat(comms.LeaveRoom{Room: r.name, Back: r.relayed.seats[seat]}, e.Seat)
		}
	}
	seat.join = join
	l.ask(join)
}

// handleSeatResponse handles the current shard's response to a relayed user's latest join.
func (r *room) handleSeatResponse(seat *Seat, answer comms.Event) {
	seat.join = nil
	switch e := answer.(type) {
	case comms.UserJoinedRoom:
		seat.number = e.Seat
		r.postWaiting(seat)
		if !seat.announced {
			seat.announced = true
			r.session.events.add(Seated{seat, e})
		}
	case comms.Redirect:
		r.handleRedirect(e)
	case comms.Error:
		if comms.Retryable(e.Code) {
			r.relayed.retryAt = time.Now().Add(max(milliseconds(e.Retry), minBackoff))
			return
		}
		refusal := refusedBy(e)
		r.removeSeat(seat, refusal)
		r.session.events.add(Unseated{seat, refusal})
	}
}

// leaveSeat tells a shard that a relayed user has left a room. It does nothing if l is nil or the user was never
// admitted.
func (l *link) leaveSeat(leave comms.LeaveRoom, number uint64) {
	if l != nil && number != 0 {
		l.ask(&request{command: leave, person: comms.Person{Seat: number}, room: leave.Room, response: comms.RoomLeft{}, done: func(comms.Event) {}})
	}
}

// stepSeats retries the temporarily rejected joins of relayed users when they are due, and leaves a room that has
// stayed empty.
func (r *room) stepSeats(now time.Time) {
	switch {
	case r.session.relay == nil:
		return
	case len(r.relayed.seats) > 0:
		r.relayed.emptySince = time.Time{}
	case r.relayed.emptySince.IsZero():
		r.relayed.emptySince = now
	case now.Sub(r.relayed.emptySince) > emptyRoomTimeout:
		r.sendLeave()
		return
	}
	if r.relayed.retryAt.IsZero() || now.Before(r.relayed.retryAt) {
		return
	}
	r.relayed.retryAt = time.Time{}
	for seat := range r.relayed.seats {
		if seat.number == 0 && seat.join == nil {
			r.requestSeat(seat)
		}
	}
}

// removeSeat removes a relayed user from the room and fails the user's unacknowledged records with err.
func (r *room) removeSeat(seat *Seat, err error) {
	delete(r.relayed.seats, seat)
	for i := len(r.outbox.records) - 1; i >= 0; i-- {
		if r.outbox.records[i].seat == seat {
			r.session.reportOutcome(r.outbox.take(i), outcome{err: err})
		}
	}
	r.dropWaiting(seat, err)
}

// handleSeatEnded handles the shard's notice that it has removed a relayed user from the room. The user's
// unacknowledged records are not reported as rejected: some may be stored, and the client retries them after
// rejoining.
func (r *room) handleSeatEnded(number uint64, why error) {
	for seat := range r.relayed.seats {
		if seat.number == number {
			r.removeSeat(seat, errSeatEnded)
			r.session.events.add(Unseated{seat, why})
			return
		}
	}
}
