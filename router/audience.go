package router

import (
	"maps"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// newRelayRoom creates the state for a room that the relay has just joined.
func newAudience(r *relay, e client.Joined) *audience {
	a := &audience{relay: r, room: e.Room, lastChange: &change{}, followers: map[holder]func(comms.Record){}, present: map[string]bool{}, here: map[string]presence{}, count: e.Count, listedAt: e.Head.Seq, head: e.Head}
	a.past = newPast(r.session, e.Room)
	a.ring, a.records = r.router.pool.NewRing(0, a), r.router.pool.NewRing(e.Head.Seq, recordSource{a})
	for _, u := range e.Users {
		a.present[u] = true
	}
	a.noteList(e.Users, e.Count)
	return a
}

// addLegacy adds a legacy client to the room. As on the legacy server, the client first receives the user list and
// then the room's events, starting with its own join.
func (a *audience) enter(s *stay) {
	c, user := s.client.conn, s.client.user
	defer c.out.Flush()
	a.mu.Lock()
	defer a.mu.Unlock()
	s.entered = true
	a.here[user] = presence{stays: a.here[user].stays + 1}
	known := a.present[user]
	a.present[user] = true
	users := slices.Sorted(maps.Keys(a.present))
	welcome := comms.AppendEvent(nil, comms.UserJoinedRoom{Room: a.room, Users: users[:min(len(users), comms.MaxUsersListed)]})
	joined := comms.RoomParticipation{Room: a.room, User: user, Status: "joined"}
	if known { // the other clients were already notified
		welcome = comms.AppendEvent(welcome, joined)
	}
	c.leave() // the client may now stay idle; TCP keep-alive detects when it is gone
	c.out.Attach(a.ring, a.numbers.newest, welcome)
	if !known {
		a.publish(0, joined)
	}
}

// addProxy adds a px client to the room, and sends it the records after its last position.
func (a *audience) admit(s *visit, answer comms.UserJoinedRoom) {
	c := s.visitor.conn
	defer c.out.Flush()
	a.mu.Lock()
	defer a.mu.Unlock()
	s.entered = true
	after := answer.Head
	if s.seat.After != nil {
		after = min(s.seat.After.Seq, answer.Head)
	}
	cut := answer.Cut
	answer.Seat, answer.Cut = 0, nil
	answer.Users, answer.Count = a.told(s.visitor.person.User)
	answer.Own = a.relay.router.opts.Names.Registered(a.room, answer.Users)
	events := comms.AppendAnswer(nil, answer, s.tag)
	if cut != nil {
		after = *cut
		events = comms.AppendEvent(events, comms.HistoryCut{Room: a.room, At: after})
	}
	c.out.Attach(a.records, after, events)
}

// removeLegacy removes a legacy client from the room, if it was added.
func (a *audience) exit(s *stay) {
	if !s.entered {
		return
	}
	s.entered = false
	s.client.conn.out.Detach(a.ring, nil)
	a.mu.Lock()
	defer a.mu.Unlock()
	user := s.client.user
	p := presence{stays: a.here[user].stays - 1, leftAt: time.Now()}
	a.here[user] = p
	if p.stays == 0 {
		a.show(user, false)
	}
}

// handleRecord relays a record to all subscribers. Legacy clients receive only chat messages, and always see a user's
// join before that user's first message.
func (a *audience) hear(m client.Message) {
	fact, sets := m.Fields.Fact()
	if seqs, changes := fact.Messages(); changes { // drop cached copies of the old text
		a.lastChange.next = &change{seqs: seqs}
		a.lastChange = a.lastChange.next
		a.past.changes.Add(1)
		a.records.Forget()
		a.ring.Forget()
		for _, f := range a.feeds {
			f.ring.Forget()
		}
	}
	a.line = append(append(a.line[:0], m.Line()...), "\r\n"...)
	a.records.Append(m.Seq, a.line)
	a.head = comms.Position{Seq: m.Seq, Epoch: m.Epoch}
	a.endReadersAfter(fact)
	for _, f := range a.feeds {
		f.hear(m.Record)
	}
	a.noteChange()
	for _, heard := range a.followers {
		heard(m.Record)
	}
	if m.Kind != comms.KindMessage {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	known := sets || a.present[m.User] || a.isOwn(m.User) // setting a fact requires no seat in the room
	if !known {
		a.show(m.User, true)
	}
	a.publish(a.numbers.add(m.Seq), a.toOriginal(m.User, m.Content))
	if !known && m.Seq <= a.listedAt {
		a.show(m.User, false) // the author has left since
	}
}

// truncate handles storage having lost the records after at, whose sequences will be reused. No px client is in the
// room at this point, because the room has just moved to another shard.
func (a *audience) cut(at uint64) {
	a.records = a.relay.router.pool.NewRing(at, recordSource{a})
	a.past.forget()
	a.feeds, a.head = nil, comms.Position{Seq: at}
	a.endReaders() // they are told of the loss when they reconnect
}

// releaseIdle releases memory if the room has been idle.
func (a *audience) rest() {
	a.ring.Rest()
	a.records.Rest()
	for _, f := range a.feeds {
		f.rest()
	}
	a.past.forget()
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.here, func(_ string, p presence) bool { return p.isOver() })
}
