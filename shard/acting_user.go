package shard

import (
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/room"
)

// actor is a user on one client program, on whose behalf a session sends commands. Rooms track presence and message
// order per actor.
//
// A client's session has one actor, which may have a seat in many rooms. A router's session has one actor per seat,
// that is, per relayed client and room (see comms.Person).
type actor struct {
	session *session

	room.Person // for a session's own actor, set once at the hello under Server.open.mu

	seat uint64 // a relayed client's seat number; 0 for a session's own actor or one without a seat

	accountUsed atomic.Bool // caches that the account is marked as used

	dedup *dedupCache // nil after a new message; only the session's reader uses it
}

// actorFor returns the actor on whose behalf the session sends a command. Only routers may act for others. For a seat
// that has ended, it returns an actor that is in no room.
func (s *session) actorFor(person comms.Person) *actor {
	switch {
	case s.role != comms.AsRouter:
		return &s.actor
	case person.Seat != 0:
		s.mu.Lock()
		defer s.mu.Unlock()
		if a := s.relayed[person.Seat]; a != nil {
			return a
		}
		return newActor(s, comms.Person{Seat: person.Seat})
	case person.User != "":
		return newActor(s, person)
	}
	return &s.actor
}

// newActor returns an actor other than the session's own, such as a relayed client.
func newActor(s *session, person comms.Person) *actor {
	a := &actor{session: s, Person: room.Person{User: person.User, Key: person.Key, Client: person.Client, Webhook: comms.IsHookKey(person.Key), Standing: s.server.opts.Accounts}, seat: person.Seat}
	a.Handle = a
	return a
}

// actorOf returns the actor for a room's Person, or nil for records that the room itself creates.
func actorOf(person *room.Person) *actor {
	s, _ := person.Handle.(*actor)
	return s
}

// assignSeat gives a relayed client a seat number, by which the router refers to it from now on. Numbering starts
// from the shard's start time, so that other shards do not assign the same numbers.
func (a *actor) assignSeat() {
	s := a.session
	a.seat = s.server.counts.seats.Add(1)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.relayed == nil {
		s.relayed = map[uint64]*actor{}
	}
	s.relayed[a.seat] = a
}

// forgetSeat invalidates the actor's seat number, if it has one.
func (a *actor) forgetSeat() {
	if a.seat == 0 {
		return
	}
	a.session.mu.Lock()
	defer a.session.mu.Unlock()
	delete(a.session.relayed, a.seat)
}

// firstSeat returns the number that precedes a shard's first seat number. A shard assigns fewer than a million seats
// per second, so its numbers stay below those that it assigns after a restart.
func firstSeat(start time.Time) uint64 { return uint64(start.UnixMicro()) }
