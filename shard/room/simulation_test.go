package room

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/ratelimit"
	"positivity-exchange/shard/roomlog"
)

// formerMessages is the number of messages that the client sent in an earlier session.
const formerMessages = 2

// simulation is a random run of one client that posts to a room, the shard that hosts the room, and storage.
type simulation struct {
	*rand.Rand
	events   []string // trace for failure reports
	settling bool     // no more failures and no new messages

	room      *Room
	effects   Effects
	log       []roomlog.Record // the room's stored records
	appending []roomlog.Record // the batch that is being stored
	now       time.Time

	// The client's state. It uses up to three successive connections.
	client      string        // client ID; "" if it sends none
	connections []*connection // the last one is in use
	messageIDs  []string      // all messages that were not permanently rejected
	repeats     int           // messages of the earlier session that it has resent
	outbox      []*unstored   // unacknowledged messages, oldest first
	inFlight    int           // outbox entries sent since the last rejection
	newest      uint64        // sequence of the last record received
}

// unstored is a message that has not been acknowledged.
type unstored struct {
	comms.SendMessage
	sent bool
}

// connection is one of the client's connections. The shard may still read it after the client has opened another.
type connection struct {
	who    *Person
	unread []comms.SendMessage // not yet read by the shard
	resume func()              // continues the session's blocked reader; nil if it is not blocked
	events []event             // not yet read by the client
}

// event is a record or a rejection that is sent to the client.
type event struct {
	id  string
	seq uint64
	err error
}

func (h *simulation) note(event ...any) { h.events = append(h.events, fmt.Sprintln(event...)) }

// applyEffects mirrors partition.applyEffects in package shard.
func (h *simulation) applyEffects() {
	for _, t := range h.effects {
		switch t.Type {
		case Rejected:
			c := t.To.Handle.(*connection)
			c.events = append(c.events, event{id: t.ID, err: t.Err})
		case Duplicate:
			c := t.To.Handle.(*connection)
			c.events = append(c.events, event{id: t.Record.ID, seq: t.Record.Seq})
		case Replaced:
			if t.To == h.connections[len(h.connections)-1].who {
				panic("the connection is in use")
			}
			h.room.Leave(t.To, h.now.Add(time.Second))
		case Published:
			for who := range h.room.People() {
				c := who.Handle.(*connection)
				c.events = append(c.events, event{id: t.Record.ID, seq: t.Record.Seq})
			}
		}
	}
	h.effects = h.effects[:0]
}

// connect has the client join the room over a new connection.
func (h *simulation) connect() {
	c := &connection{who: &Person{User: "ada", Client: h.client}}
	c.who.Handle = c
	h.room.Enter(&h.effects, c.who)
	for _, rec := range h.log[min(h.newest, h.room.Head().Seq):h.room.Head().Seq] {
		c.events = append(c.events, event{id: rec.ID, seq: rec.Seq})
	}
	h.connections, h.inFlight = append(h.connections, c), 0
	h.applyEffects()
	h.note("the client connects")
}

// send has the client send its next message, which may be new, a retry, or an unacknowledged message from its earlier
// session.
func (h *simulation) send() {
	if h.repeats < formerMessages && !h.settling && h.IntN(8) == 0 {
		h.outbox = append(h.outbox, &unstored{SendMessage: comms.SendMessage{ID: h.log[h.repeats].ID, Content: "x", Again: true}, sent: true})
		h.repeats++
	}
	if h.inFlight == len(h.outbox) {
		if h.settling || len(h.messageIDs) == 6 {
			return
		}
		id := fmt.Sprint(len(h.events))
		h.messageIDs = append(h.messageIDs, id)
		h.outbox = append(h.outbox, &unstored{SendMessage: comms.SendMessage{ID: id, Content: "x"}})
	}
	m, c := h.outbox[h.inFlight], h.connections[len(h.connections)-1]
	h.inFlight++
	c.unread = append(c.unread, m.SendMessage)
	if !m.sent {
		m.sent, m.Again, m.Seen = true, true, h.newest
	}
	h.note("the client sends", m.ID)
}

// receive has the client read events. After a retryable rejection, the client resends its outbox from the start.
func (h *simulation) receive(events int) {
	c := h.connections[len(h.connections)-1]
	for ; events > 0 && len(c.events) > 0; events-- {
		e := c.events[0]
		c.events = c.events[1:]
		switch {
		case e.err == nil && e.seq <= h.newest+1: // a later sequence acknowledges a resend, and is delivered again in order
			h.newest = max(h.newest, e.seq)
			h.finish(e.id)
		case e.err == nil:
		case !comms.Retryable(comms.AsError(e.err).Code):
			h.finish(e.id)
		case h.find(e.id) >= 0:
			h.note("the client hears of", e.id, e.err)
			h.inFlight = 0
		}
	}
}

func (h *simulation) find(id string) int {
	return slices.IndexFunc(h.outbox, func(m *unstored) bool { return m.ID == id })
}

// finish takes a message out of the outbox.
func (h *simulation) finish(id string) {
	if i := h.find(id); i >= 0 {
		h.outbox = slices.Delete(h.outbox, i, i+1)
		if i < h.inFlight {
			h.inFlight--
		}
	}
}

// read has the shard resume a connection's blocked reader, or read its next message.
func (h *simulation) read(c *connection) {
	if goOn := c.resume; goOn != nil {
		c.resume = nil
		goOn()
	} else if len(c.unread) > 0 {
		m := c.unread[0]
		c.unread = c.unread[1:]
		h.submit(c, m)
	}
}

// submit mirrors actor.submit in package shard. Other steps can run wherever that function would block.
func (h *simulation) submit(c *connection, m comms.SendMessage) {
	if h.settling || h.IntN(6) > 0 {
		h.enqueue(c, m)
		return
	}
	if h.room.HasJoined(c.who) && !h.room.InOrder(&h.effects, c.who, m.ID) {
		h.applyEffects()
		return
	}
	c.resume = func() { // the partition was not immediately available
		why := &comms.Error{Code: comms.CodeShutdown}
		switch h.IntN(8) {
		case 0:
			why = &comms.Error{Code: comms.CodeNotAllowed} // if the client misses this rejection, the message may be stored out of order
			h.messageIDs = slices.DeleteFunc(h.messageIDs, func(id string) bool { return id == m.ID })
		case 1, 2, 3:
			h.enqueue(c, m)
			return
		}
		h.reject(c, m, why)
	}
}

// reject mirrors actor.rejectUnqueued in package shard.
func (h *simulation) reject(c *connection, m comms.SendMessage, why *comms.Error) {
	h.note("the shard does not queue", m.ID, why.Code)
	if comms.Retryable(why.Code) && h.room.HasJoined(c.who) {
		h.room.Reject(&h.effects, c.who, m.ID, m.Again, why)
		h.applyEffects()
		return
	}
	c.events = append(c.events, event{id: m.ID, err: why})
}

func (h *simulation) enqueue(c *connection, m comms.SendMessage) {
	h.note("the shard takes", m.ID, "from connection", slices.Index(h.connections, c))
	rec := roomlog.Record{Kind: roomlog.KindMessage, User: "ada", ID: m.ID, Content: m.Content}
	upTo := h.room.DedupCompleteAfter()
	verdict := h.room.Submit(&h.effects, c.who, rec, Attempt{Again: m.Again, Seen: m.Seen}, h.now.UnixNano())
	h.applyEffects()
	if verdict != Search {
		return
	}
	c.resume = func() {
		found := slices.IndexFunc(h.log[:upTo], func(r roomlog.Record) bool { return r.ID == m.ID && r.Seq > m.Seen })
		fails := !h.settling && h.IntN(3) == 0
		h.note("the shard has searched for", m.ID, found >= 0, fails)
		switch {
		case fails:
			h.reject(c, m, &comms.Error{Code: comms.CodeStorage})
		case found >= 0:
			h.room.HandleFound(&h.effects, c.who, &rec, &h.log[found])
			h.applyEffects()
		default:
			m.Seen = upTo
			h.submit(c, m)
		}
	}
}

// commit begins an append, or completes the one in flight.
func (h *simulation) commit() {
	if len(h.appending) == 0 {
		h.appending = h.room.BeginBatch(&h.effects, nil, 256, 1, 0)
		h.applyEffects()
		return
	}
	var err error
	var stored []bool
	switch outcome := h.IntN(6); {
	case h.settling || outcome > 2:
	case outcome == 2: // stored, but the response was lost
		err, stored = roomlog.ErrUnknown, slices.Repeat([]bool{true}, len(h.appending))
	default:
		err = &comms.Error{Code: comms.CodeStorage}
	}
	if err == nil || stored != nil {
		h.log = append(h.log, h.appending...)
	}
	h.note("the log was to store", idsOf(h.appending), err, stored)
	h.room.EndBatch(&h.effects, h.appending, stored, err)
	h.appending = nil
	h.applyEffects()
}

// move reopens the room on another shard and reconnects the client. The previous owner has either handed over its
// tail or crashed, possibly during an append.
func (h *simulation) move() {
	past := InitialState{Away: map[string]time.Time{"ada": h.now.Add(time.Second)}}
	if h.IntN(2) == 0 {
		for len(h.appending) > 0 {
			h.commit()
		}
		tail, _ := h.room.Tail()
		past.Tail = MessagesFromHandover("go", tail)
	} else if h.IntN(2) == 0 {
		h.log = append(h.log, h.appending...)
	}
	if n := len(h.log); n > 0 {
		past.Head = roomlog.Position{Seq: h.log[n-1].Seq, Epoch: 1}
	}
	if !IsTail(past.Tail, past.Head) {
		past.Tail = nil
		for _, rec := range h.log[max(0, len(h.log)-TailRecords):] {
			past.Tail = append(past.Tail, &Message{Record: rec})
		}
	}
	h.note("the room moves")
	h.room, h.appending, h.connections = Open("go", past, lowRateLimit), nil, nil
	h.connect()
}

// forget empties the dedup window, as if other users had posted many messages. It does nothing while a client without
// an ID has unread messages on an old connection, because the shard could then not recognize them: see Room.Enter.
func (h *simulation) forget() {
	for _, c := range h.connections[:len(h.connections)-1] {
		if h.client == "" && (c.resume != nil || len(c.unread) > 0) {
			return
		}
	}
	h.room.dedup.forgetOlder(0)
	h.note("the room forgets what is stored")
}

// releaseHeld advances time by a second, and releases the throttled messages that are due.
func (h *simulation) releaseHeld() {
	h.now = h.now.Add(time.Second)
	h.room.ReleaseThrottled(&h.effects, h.now, false, func(*Person) error { return nil })
	h.applyEffects()
}

func (h *simulation) step() {
	switch n := h.IntN(40); {
	case n < 12:
		h.send()
	case n < 18:
		h.receive(1 + h.IntN(8))
	case n < 30:
		h.read(h.connections[h.IntN(len(h.connections))])
	case n < 36:
		h.commit()
	case n < 37:
		h.releaseHeld()
	case n < 38:
		h.forget()
	case n < 39 && len(h.connections) < 3:
		h.connect()
	case n == 39:
		h.move()
	}
}

// settle stops injecting failures, and runs until the client has nothing left to send.
func (h *simulation) settle() {
	h.settling = true
	for range 10 {
		for _, c := range h.connections {
			for c.resume != nil || len(c.unread) > 0 {
				h.read(c)
			}
		}
		for range 2 * len(h.messageIDs) {
			h.releaseHeld()
			h.commit()
		}
		h.receive(1000)
		for h.inFlight < len(h.outbox) {
			h.send()
		}
	}
}

// lowRateLimit is low enough that messages get throttled.
var lowRateLimit = Limits{MessageRate: ratelimit.Limit{Burst: 3, Every: time.Second}}

func idsOf(records []roomlog.Record) (ids []string) {
	for _, r := range records {
		ids = append(ids, r.ID)
	}
	return ids
}

// TestRandomFailuresPreserveMessageOrder checks that every message that is not permanently rejected is stored once,
// in the order in which the client sent it.
func TestRandomFailuresPreserveMessageOrder(t *testing.T) {
	for seed := range uint64(3000) {
		h := &simulation{Rand: rand.New(rand.NewPCG(seed, 0)), now: epoch, room: Open("go", InitialState{Head: roomlog.Position{Seq: formerMessages, Epoch: 1}}, lowRateLimit)}
		for seq := range uint64(formerMessages) {
			h.log = append(h.log, roomlog.Record{Room: "go", Kind: roomlog.KindMessage, User: "ada", ID: fmt.Sprint("former-", seq), Content: "x", Seq: seq + 1, Epoch: 1})
		}
		if seed%2 == 0 {
			h.client = "px"
		}
		h.connect()
		for range 20 + h.IntN(60) {
			h.step()
		}
		h.settle()
		stored := slices.DeleteFunc(idsOf(h.log), func(id string) bool { return !slices.Contains(h.messageIDs, id) })
		if !slices.Equal(stored, h.messageIDs) {
			t.Fatalf("seed %d: the client sent %v, but %v is stored:\n%s", seed, h.messageIDs, stored, strings.Join(h.events, ""))
		}
	}
}
