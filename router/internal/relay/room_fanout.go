package relay

import (
	"maps"
	"slices"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/fanout"
)

// Room fans one room out to this router's clients. It has two rings: one with the shard's lines unchanged, for
// px clients, and one in the legacy server's format, for legacy clients. Each event arrives once, and is written to
// all clients from the rings.
//
// Legacy clients are notified at once when one of them joins or leaves, and the shard's later notices about those
// users are skipped. Their ring has its own consecutive numbers, because it omits records such as topic changes.
//
// Other packages may call Head, Follow, Unfollow and FeedOf only on the relay goroutine.
type Room struct {
	relay      *Relay
	room       string
	records    *fanout.Ring // recent events for px clients, numbered by sequence
	legacyRing *fanout.Ring // recent events for legacy clients
	feeds      []*Feed      // recent records for HTTP readers, one feed per requested format
	dirty      bool         // events await flushing, so the room is listed in relay.dirty
	cache      pageCache    // older records, fetched from the shard
	line       []byte       // buffer for the event being encoded

	lastEdit  *edit                             // tail of the linked list of relayed edits and deletions; never nil
	followers map[Subscriber]func(comms.Record) // called with each record
	head      comms.Position                    // position of the last relayed record; used only by Relay.Run

	mu          sync.Mutex               // lock order: before the lock of any connection's fanout.Writer
	present     map[string]bool          // users whom legacy clients see as present; all values are true
	local       map[string]localPresence // users who are connected to this router as legacy clients, by name
	count       int                      // the shard's last count of present users
	partialList bool                     // the shard lists only some of the users, but counts all
	listed      []string                 // the shard's sorted user list; see updateUserList
	listedAt    uint64                   // the room's newest sequence when the last user list arrived; authors of older messages may have left
	audience    []byte                   // the last event with comms.FactAudience, for clients that have missed it
	seqs        seqMap                   // maps the numbers of legacyRing to sequences
}

// newRoom creates the state for a room that the relay has just joined.
func newRoom(r *Relay, e client.Joined) *Room {
	a := &Room{relay: r, room: e.Room, lastEdit: &edit{}, followers: map[Subscriber]func(comms.Record){}, present: map[string]bool{}, local: map[string]localPresence{}, count: e.Count, listedAt: e.Head.Seq, head: e.Head}
	a.cache = newPageCache(r.session, e.Room)
	a.legacyRing, a.records = r.opts.Pool.NewRing(0, a), r.opts.Pool.NewRing(e.Head.Seq, recordSource{a})
	for _, u := range e.Users {
		a.present[u] = true
	}
	a.setUserList(e.Users, e.Count)
	return a
}

// RoomName returns the room's name. It identifies the room behind the fanout.Source of a ring.
func (a *Room) RoomName() string { return a.room }

// Head returns the sequence of the last relayed record.
func (a *Room) Head() uint64 { return a.head.Seq }

// Follow calls onRecord on the relay goroutine with each later record of the room, until Unfollow is called for s.
func (a *Room) Follow(s Subscriber, onRecord func(comms.Record)) { a.followers[s] = onRecord }

// Unfollow undoes Follow, if it was called for s.
func (a *Room) Unfollow(s Subscriber) { delete(a.followers, s) }

// addLegacy adds a legacy client to the room. As on the legacy server, the client first receives the user list and
// then the room's events, starting with its own join.
func (a *Room) addLegacy(s *legacyRoom) {
	c, user := s.client.conn, s.client.user
	defer c.Writer().Flush()
	a.mu.Lock()
	defer a.mu.Unlock()
	s.entered = true
	a.local[user] = localPresence{conns: a.local[user].conns + 1}
	known := a.present[user]
	a.present[user] = true
	users := slices.Sorted(maps.Keys(a.present))
	welcome := comms.AppendEvent(nil, comms.UserJoinedRoom{Room: a.room, Users: users[:min(len(users), comms.MaxUsersListed)]})
	joined := comms.RoomParticipation{Room: a.room, User: user, Status: "joined"}
	if known {
		// The user is already present, so the join is sent only to this client and not to the others.
		welcome = comms.AppendEvent(welcome, joined)
	}
	c.AllowIdle() // the client may now stay idle; TCP keep-alive detects when it is gone
	c.Writer().Attach(a.legacyRing, a.seqs.newest, welcome)
	if !known {
		a.publishLegacy(0, joined)
	}
}

// addProxy adds a px client to the room, and sends it the records after its last position.
func (a *Room) addProxy(s *proxyRoom, answer comms.UserJoinedRoom) {
	c := s.proxy.conn
	defer c.Writer().Flush()
	a.mu.Lock()
	defer a.mu.Unlock()
	s.entered = true
	after := answer.Head
	if s.seat.After != nil {
		after = min(s.seat.After.Seq, answer.Head)
	}
	cut := answer.Cut
	answer.Seat, answer.Cut = 0, nil
	answer.Users, answer.Count = a.userList(s.proxy.user)
	answer.Own = a.relay.opts.Names.Registered(a.room, answer.Users)
	events := comms.AppendAnswer(nil, answer, s.tag)
	if cut != nil {
		after = *cut
		events = comms.AppendEvent(events, comms.HistoryCut{Room: a.room, At: after})
	}
	c.Writer().Attach(a.records, after, events)
}

// removeLegacy removes a legacy client from the room, if it was added.
func (a *Room) removeLegacy(s *legacyRoom) {
	if !s.entered {
		return
	}
	s.entered = false
	s.client.conn.Writer().Detach(a.legacyRing, nil)
	a.mu.Lock()
	defer a.mu.Unlock()
	user := s.client.user
	p := localPresence{conns: a.local[user].conns - 1, leftAt: time.Now()}
	a.local[user] = p
	if p.conns == 0 {
		a.setPresent(user, false)
	}
}

// handleRecord relays a record to all subscribers. Legacy clients receive only chat messages, and always see a user's
// join before that user's first message.
func (a *Room) handleRecord(m client.Message) {
	fact, sets := m.Fields.Fact()
	if seqs, changes := fact.Messages(); changes { // drop cached copies of the old text
		a.lastEdit.next = &edit{seqs: seqs}
		a.lastEdit = a.lastEdit.next
		a.cache.edits.Add(1)
		a.records.Invalidate()
		a.legacyRing.Invalidate()
		for _, f := range a.feeds {
			f.ring.Invalidate()
		}
	}
	a.line = append(append(a.line[:0], m.Line()...), "\r\n"...)
	a.records.Append(m.Seq, a.line)
	a.head = comms.Position{Seq: m.Seq, Epoch: m.Epoch}
	a.closeStreamsDeniedBy(fact)
	for _, f := range a.feeds {
		f.handleRecord(m.Record)
	}
	a.markDirty()
	for _, onRecord := range a.followers {
		onRecord(m.Record)
	}
	if m.Kind != comms.KindMessage {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	// The author of a room setting counts as known, because a user can change a setting without having joined.
	known := sets || a.present[m.User] || a.isLocal(m.User)
	if !known {
		a.setPresent(m.User, true)
	}
	a.publishLegacy(a.seqs.add(m.Seq), a.legacyMessage(m.User, m.Content))
	if !known && m.Seq <= a.listedAt {
		// The message is older than the shard's last user list, which lacks its author, so the author has left since.
		a.setPresent(m.User, false)
	}
}

// truncate resets the room after storage has lost the records after sequence at. Their sequence numbers will be reused.
// No px client is in the room at this point, because the room has just moved to another shard.
func (a *Room) truncate(at uint64) {
	a.records = a.relay.opts.Pool.NewRing(at, recordSource{a})
	a.cache.clear()
	a.feeds, a.head = nil, comms.Position{Seq: at}
	a.relay.opts.CloseStreams(a.room, "") // HTTP readers learn of the lost records when they reconnect
}

// releaseIdle releases memory if the room has been idle.
func (a *Room) releaseIdle() {
	a.legacyRing.ReleaseIfIdle()
	a.records.ReleaseIfIdle()
	for _, f := range a.feeds {
		f.releaseIdle()
	}
	a.cache.clear()
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.local, func(_ string, p localPresence) bool { return p.isExpired() })
}
