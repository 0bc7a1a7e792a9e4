package shard

import (
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/shard/room"
)

// join subscribes the session to a room's new records, or to all records after c.After. If a router joins on behalf of
// a relayed client, that client is added to a room that the router has already joined.
//
// Usually the loop runs once. If the client's position must be looked up in storage (resume_point.go), the partition's lock
// is released for that. The room may change or move meanwhile, so the loop enters it again.
func (req request) join(c comms.JoinRoom) {
	if _, confined := req.actor.BotOwner(); confined && comms.IsPersonal(c.Room) {
		c.After = nil // The earlier records name the bot's former private rooms.
	}
	var searched *openRoom // the state of the room for which fromLog was found
	var fromLog resumePoint
	for {
		p, r, _, err := req.actor.enterRoom(c.Room, room.ActJoin) // returns with p.mu held
		if err != nil {
			req.reject(err, c.Room)
			return
		}
		from, isKnown := r.resumePointInMemory(c.After)
		if !isKnown && r == searched {
			from, isKnown = fromLog, true
		}
		if isKnown {
			req.joinLocked(p, r, c, from)
			p.mu.Unlock()
			return
		}
		p.mu.Unlock()

		req.session.out.Flush() // Earlier responses must not wait for storage.
		fromLog, err = r.findResumePoint(req.session.ctx, *c.After)
		if err != nil {
			req.reject(err, c.Room)
			return
		}
		searched = r
	}
}

// joinLocked adds the session's user to the room, sends the response, and attaches the session to the room's event
// buffer. The caller holds p.mu.
func (req request) joinLocked(p *partition, r *openRoom, c comms.JoinRoom, from resumePoint) {
	s := req.session
	if req.actor.isRelayed() {
		req.joinRelayed(p, r, from)
		return
	}
	if r.subscribers[s] {
		req.reject(&comms.Error{Code: comms.CodeJoined, Message: "you have already joined the room"}, c.Room)
		return
	}
	s.mu.Lock()
	// The session has ended. This happens only for routers, whose joins run outside the reader goroutine.
	if s.joined == nil {
		s.mu.Unlock()
		return
	}
	full := !req.actor.Router && !roomlist.HasSpace(s.joined, req.actor.User, c.Room)
	if !full {
		// The key is r.Name() rather than the equal c.Room, so that the map shares the room's string and does not keep
		// the command's memory alive.
		s.joined[r.Name()] = p
	}
	s.mu.Unlock()
	if full {
		req.reject(roomlist.ErrFull, c.Room)
		return
	}
	r.subscribers[s] = true
	if !req.actor.Router {
		r.Enter(&p.effects, &s.actor.Person)
		p.applyEffects(r)
	}
	head := r.Head()
	joined := r.joinResponse(&req.actor.Person)
	if users, count, known := r.PresenceForJoin(); known || c.After == nil {
		joined.Users = users
		joined.Count = count
		joined.Own = p.server.opts.Accounts.Registered(c.Room, users) // those who have accounts
	} else {
		joined.Silent = true // After a crash, the list of users follows once the others have rejoined.
	}
	events := borrowBuffer()
	defer buffers.Put(events)
	*events = appendReply(*events, joined, req.tag)
	if len(r.takenNames) > 0 {
		*events = comms.AppendEvent(*events, comms.NamesTaken{Room: c.Room, Users: r.takenNames})
	}
	after := head.Seq
	if c.After != nil {
		after = min(from.after, head.Seq)
	}
	if from.historyLost {
		// Tell the room that this client has seen records that were lost, so that it does not trust the sequences in
		// the client's resent messages. A router does not need this, because it reads the HistoryCut event before its
		// clients join.
		if after < c.After.Seq && !req.actor.Router {
			r.MarkLostAfter(&s.actor.Person, after)
		}
		*events = comms.AppendEvent(*events, comms.HistoryCut{Room: c.Room, At: after})
	}
	s.out.Attach(r.ring, after, *events)
}

// joinRelayed adds a client that a router relays to the room, and responds with the ID of that membership (the seat
// number). The router delivers the records and presence to the client. The caller holds p.mu.
func (req request) joinRelayed(p *partition, r *openRoom, from resumePoint) {
	a := req.actor
	if !r.subscribers[req.session] {
		const message = "the router has not joined this room; a router must join a room before it can relay clients to that room"
		req.reject(&comms.Error{Code: comms.CodeNotJoined, Message: message}, r.Name())
		return
	}
	if h, _ := req.session.server.opts.Accounts.Webhook(a.Key); h.Reads {
		req.reject(room.NotAllowed("this webhook is read-only; create one for posting with px webhook create"), r.Name())
		return
	}
	a.assignSeatNumber()
	r.Enter(&p.effects, &a.Person)
	p.applyEffects(r)
	joined := r.joinResponse(&a.Person)
	joined.Seat = a.seat
	if from.historyLost {
		at := min(from.after, joined.Head)
		joined.Cut = &at
	}
	req.reply(joined)
}

// joinResponse describes the room to a person who joins it. The caller holds the partition's mu.
func (r *openRoom) joinResponse(person *room.Person) comms.UserJoinedRoom {
	entry, head := r.Facts().Entry(), r.Head()
	readOnly, namesAt := r.Facts().ReadOnly(person)
	return comms.UserJoinedRoom{
		Room: r.Name(), Description: entry.Description, Title: entry.Title, Archived: entry.Archived, Team: entry.Team,
		Head: head.Seq, HeadEpoch: head.Epoch, Epoch: r.partition.epoch, Shard: r.partition.server.opts.Name,
		Keeps: r.retentionPeriod().Milliseconds(), First: r.First(), ReadOnly: readOnly, ReadOnlyNamesAt: namesAt,
		Audience: r.audience, Slow: r.SlowModeInterval(person.User).Milliseconds(),
	}
}

// leave removes the session, or one of a router's relayed clients, from a room.
func (req request) leave(c comms.LeaveRoom) {
	s, a := req.session, req.actor
	p, r, _, err := req.actor.enterRoom(c.Room, room.ActLeave)
	if err != nil {
		req.reject(err, c.Room)
		return
	}
	defer p.mu.Unlock()
	user := a.User
	switch {
	case a.seat != 0 && r.HasJoined(&a.Person): // a relayed client that is in the room
		r.removeActor(a, c.Back)
		req.reply(comms.RoomLeft{Room: c.Room})
	case !a.isRelayed() && r.subscribers[s]:
		r.removeConnection(s, c.Back)
		s.forgetRoom(c.Room, p)
		s.out.Detach(r.ring, appendReply(nil, comms.RoomLeft{Room: c.Room}, req.tag))
	case !r.DisconnectedUsers()[user].IsZero():
		// The user is not connected to the room, but still counts as present after a move or a lost connection. End
		// that now, unless the client intends to come back.
		if !c.Back {
			r.EndReconnectGrace(user)
		}
		req.reply(comms.RoomLeft{Room: c.Room})
	default:
		req.reject(&comms.Error{Code: comms.CodeNotJoined, Message: "you are not in the room"}, c.Room)
	}
}
