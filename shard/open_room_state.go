package shard

import (
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/fanout"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// openRoom is a room that is loaded in memory, together with its subscribers. Its partition's mu guards all fields.
type openRoom struct {
	*room.Room
	partition  *partition
	usedAt     time.Time     // time of the last command or record; an empty, unused room is closed
	waiting    bool          // the room is listed in its partition's commit queue
	takenNames []string      // guest names that have since been registered, as last sent to subscribers
	meter      *trafficMeter // nil if the room has no recent traffic

	// addedAuthors has the users whom addAuthor has handled, so that a long thread costs one request.
	addedAuthors map[string]bool

	audience      comms.Audience // as last sent to subscribers
	audienceEvent []byte         // the last change of audience, for subscribers that have missed it; nil if there was none

	ring        *fanout.Ring      // the newest events, encoded once for all subscribers
	subscribers map[*session]bool // sessions that receive the room's events; all values are true
}

// newRoom creates an open room from its stored metadata (head) and its newest records (tail). clientState is the
// record that holds the saved client state of a personal room, or nil; see room.ClientStateSeq.
func newRoom(p *partition, name string, head roomHead, tail []*room.Message, clientState *roomlog.Record) *openRoom {
	past := room.InitialState{Head: head.at, Info: head.info, Tail: tail, ClientState: clientState, Away: p.disconnected.until[name]}
	delete(p.disconnected.until, name)
	if time.Now().Before(p.disconnected.unknownUntil) {
		past.UnknownUntil = p.disconnected.unknownUntil
	}
	r := room.Open(name, past, p.server.limits())
	if comms.IsPersonal(name) {
		r.SetPushEnabled(p.server.isNotified(comms.RoomPeople(name)[0]))
	}
	return &openRoom{
		Room: r, partition: p, usedAt: time.Now(), takenNames: r.GuestNamesNowRegistered(p.server.opts.Accounts),
		ring:        p.server.pool.NewRing(head.at.Seq, catchUpSource{p, name}),
		subscribers: map[*session]bool{},
		audience:    p.server.opts.Accounts.Audience(name, head.info.Facts, time.Now()),
	}
}

// touch marks the room and its partition as recently used. This keeps the room open and its maintenance frequent.
func (r *openRoom) touch(now time.Time) { r.usedAt, r.partition.usedAt = now, now }

// removeActor removes an actor from the room. If mayReturn is true, other users are notified only after the reconnect
// grace period.
func (r *openRoom) removeActor(a *actor, mayReturn bool) {
	a.releaseSeatNumber()
	r.touch(time.Now())
	var backUntil time.Time
	if mayReturn {
		backUntil = r.usedAt.Add(r.partition.server.timing.reconnectGrace)
	}
	r.Leave(&a.Person, backUntil)
}

// removeConnection unsubscribes a session and removes all the users on that connection from the room. The caller
// detaches the session from the event buffer.
func (r *openRoom) removeConnection(s *session, mayReturn bool) {
	delete(r.subscribers, s)
	if at := s.idle.lastCommandAt(); at.After(r.partition.lastCommandAt) {
		r.partition.lastCommandAt = at
	}
	if s.role != comms.AsRouter {
		r.removeActor(&s.actor, mayReturn)
		return
	}
	for person := range r.People() {
		if a := actorOf(person); a.session == s {
			r.removeActor(a, mayReturn)
		}
	}
}

// removeWithError forcibly removes an actor from the room and sends it the reason. Unless the actor is a relayed
// client, its session is also unsubscribed.
func (r *openRoom) removeWithError(a *actor, reason comms.Error) {
	reason.Room = r.Name()
	if s := a.session; !a.isRelayed() {
		r.removeConnection(s, true)
		s.forgetRoom(r.Name(), r.partition)
		s.out.Detach(r.ring, nil)
	} else {
		r.removeActor(a, true)
	}
	a.send(reason)
}

// evict removes an actor that has lost access to the room. The error that it sends is generic. The client then tries
// to rejoin, and the rejection of that join gives the specific reason.
func (r *openRoom) evict(a *actor) {
	r.removeWithError(a, comms.Error{Code: comms.CodeReplaced, Message: "you no longer have access to this room"})
	r.EndReconnectGrace(a.User) // Skip the reconnect grace period.
}

// markRegisteredUsers marks the users with an account in a presence event, so that clients can tell them from guests.
func (s *Server) markRegisteredUsers(e comms.Event) comms.Event {
	switch e := e.(type) {
	case comms.Presence:
		e.Own = s.opts.Accounts.Registered(e.Room, e.Joined)
		return e
	case comms.PresenceList:
		e.Own = s.opts.Accounts.Registered(e.Room, e.Users)
		return e
	}
	return e
}

// retentionPeriod returns the room's retention period, or 0 if it keeps messages forever.
func (r *openRoom) retentionPeriod() time.Duration {
	return r.Facts().Retention(r.partition.server.limits())
}

// discardDeletedText handles the deletion of text in the room: it clears the event buffer, so that the text is never
// sent again, and schedules erasure from storage. count is the number of changed messages, if that is known.
func (r *openRoom) discardDeletedText(now time.Time, count int) {
	r.ring.Invalidate()
	r.partition.textChanges++
	r.partition.addToBacklog(max(count, 1))
	if comms.IsPersonal(r.Name()) {
		now = now.Add(eraseClientStateFactor * r.partition.server.timing.eraseQuiet)
	}
	if e := &r.partition.erase; e.since.IsZero() || now.Before(e.since) {
		e.since = now
	}
}
