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
	Key  string // see comms.Person.Key
	// Client is the ID of the user's client, if that client retries unacknowledged messages itself. The seat then
	// ends when the room moves to another shard, and the client must rejoin before retrying, or a copy sent through
	// the old seat could be stored as well. If Client is empty, the Relay keeps the user's messages until they are
	// stored, and renews the seat at the new shard.
	Client string
	After  *comms.Position // see comms.JoinRoom.After; fetch older records with History
	Back   bool            // see comms.LeaveRoom.Back; used by Leave
	Data   any             // arbitrary caller data, for use when handling events

	// Only the session's loop changes the fields below.

	number    uint64      // assigned by the room's current shard; 0 until then
	join      *request    // the latest join, while it awaits a response
	announced bool        // Seated has been emitted
	waiting   []*outgoing // posted records not yet in the room's outbox; see postWaiting
	posted    int         // number of this seat's records in the room's outbox
}

// seating holds a Relay's granted and requested seats in a room.
type seating struct {
	seats      map[*Seat]bool // all values are true
	retryAt    time.Time      // when to retry temporarily rejected seats; zero if there are none
	emptySince time.Time      // when the room became empty; zero while it has seats
}

// emptyRoomTimeout is how long a Relay stays in a room without seats. Clients need a moment to rejoin after a move.
const emptyRoomTimeout = 10 * time.Second

// renewSeats requests a seat for each user after the Relay itself has joined the room. A previously granted seat
// whose client does its own retries is ended instead, and that client must rejoin. It does nothing in an ordinary
// session.
func (r *room) renewSeats() {
	if r.session.relay == nil {
		return
	}
	for seat := range r.seating.seats {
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

// requestSeat requests a seat from the room's shard.
func (r *room) requestSeat(seat *Seat) {
	if seat.User == "" { // Read-only: the Relay's own join is sufficient.
		if !seat.announced {
			seat.announced = true
			r.session.events.add(Seated{Seat: seat})
		}
		return
	}
	l := r.shard
	join := &request{command: comms.JoinRoom{Room: r.name, After: seat.After}, person: comms.Person{User: seat.User, Key: seat.Key, Client: seat.Client}, room: r.name, response: comms.UserJoinedRoom{}}
	join.done = func(e comms.Event) {
		if seat.join == join && r.seating.seats[seat] && r.shard == l && r.state == stateUp {
			r.handleSeatResponse(seat, e)
		} else if e, given := e.(comms.UserJoinedRoom); given { // The user has left, or the room has moved.
			l.leaveSeat(comms.LeaveRoom{Room: r.name, Back: r.seating.seats[seat]}, e.Seat)
		}
	}
	seat.join = join
	l.ask(join)
}

// handleSeatResponse handles the current shard's response to the latest seat request.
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
			r.seating.retryAt = time.Now().Add(max(milliseconds(e.Retry), minBackoff))
			return
		}
		refusal := refusedBy(e)
		r.removeSeat(seat, refusal)
		r.session.events.add(Unseated{seat, refusal})
	}
}

// leaveSeat releases a seat at a shard. It does nothing if l is nil or no seat was granted.
func (l *link) leaveSeat(leave comms.LeaveRoom, number uint64) {
	if l != nil && number != 0 {
		l.ask(&request{command: leave, person: comms.Person{Seat: number}, room: leave.Room, response: comms.RoomLeft{}, done: func(comms.Event) {}})
	}
}

// stepSeats retries temporarily rejected seat requests when they are due, and leaves a room that has stayed empty.
func (r *room) stepSeats(now time.Time) {
	switch {
	case r.session.relay == nil:
		return
	case len(r.seating.seats) > 0:
		r.seating.emptySince = time.Time{}
	case r.seating.emptySince.IsZero():
		r.seating.emptySince = now
	case now.Sub(r.seating.emptySince) > emptyRoomTimeout:
		r.sendLeave()
		return
	}
	if r.seating.retryAt.IsZero() || now.Before(r.seating.retryAt) {
		return
	}
	r.seating.retryAt = time.Time{}
	for seat := range r.seating.seats {
		if seat.number == 0 && seat.join == nil {
			r.requestSeat(seat)
		}
	}
}

// removeSeat removes a seat and fails its unacknowledged records with err.
func (r *room) removeSeat(seat *Seat, err error) {
	delete(r.seating.seats, seat)
	for i := len(r.outbox.records) - 1; i >= 0; i-- {
		if r.outbox.records[i].seat == seat {
			r.session.reportOutcome(r.outbox.take(i), outcome{err: err})
		}
	}
	r.dropWaiting(seat, err)
}

// handleSeatEnded handles the shard's notice that a seat has ended. Its unacknowledged records are not reported as
// rejected: some may be stored, and the client retries them after rejoining.
func (r *room) handleSeatEnded(number uint64, why error) {
	for seat := range r.seating.seats {
		if seat.number == number {
			r.removeSeat(seat, errSeatEnded)
			r.session.events.add(Unseated{seat, why})
			return
		}
	}
}
