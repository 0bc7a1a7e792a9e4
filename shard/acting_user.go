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
// A client's session has one actor, which may join many rooms. A router's session carries the commands of many
// clients (relayed clients). It has one actor for the router itself (Person.Router), which subscribes to rooms, and another
// for each room that each of those clients has joined. The protocol calls such a room membership a seat; see comms.Person.
// (In package room, every joined actor has a seat.)
type actor struct {
	session *session

	// Person is the user's identity in rooms. In session.actor it is set once, at login, with Server.open.mu held.
	room.Person

	seat uint64 // ID of a relayed client's room membership; 0 if not relayed or not joined

	accountUsed atomic.Bool // caches that the account is marked as used

	// dedup speeds up the search of the log for messages that the client resends. It is discarded when the client sends
	// a new message. Only the session's reader goroutine uses it.
	dedup *dedupCache
}

// isRelayed reports whether the actor is one of a router's clients, rather than the connection's own user.
func (a *actor) isRelayed() bool { return a != &a.session.actor }

// actorFor returns the actor on whose behalf the session sends a command. Only routers may act for others. If
// person.Seat identifies a relayed client that has already left its room, actorFor returns a new actor that is in no
// room.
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

// newActor returns an actor for a user who did not log in on the session itself, such as a relayed client.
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

// assignSeatNumber gives a relayed client that joins a room an ID, the seat number, by which the router refers to the client
// from now on. Numbering starts from the shard's start time, so that other shards rarely assign the same numbers.
func (a *actor) assignSeatNumber() {
	s := a.session
	a.seat = s.server.counts.lastSeatNumber.Add(1)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.relayed == nil {
		s.relayed = map[uint64]*actor{}
	}
	s.relayed[a.seat] = a
}

// releaseSeatNumber invalidates the ID (seat number) of a relayed client's room membership. It does nothing for other actors.
func (a *actor) releaseSeatNumber() {
	if a.seat == 0 {
		return
	}
	a.session.mu.Lock()
	defer a.session.mu.Unlock()
	delete(a.session.relayed, a.seat)
}

// initialSeatNumber returns the initial value of the counter that numbers relayed clients' room memberships (seats). A shard
// assigns fewer than a million numbers per second, so its numbers stay below those that it assigns after a restart.
func initialSeatNumber(start time.Time) uint64 { return uint64(start.UnixMicro()) }
