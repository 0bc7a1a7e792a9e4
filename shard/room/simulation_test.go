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

// formerMessages is how many messages the client has said in an earlier session.
const formerMessages = 2

// simulation is a random history of one client that says some messages in a room, of the shard around the
// room, and of the log.
type simulation struct {
	*rand.Rand
	events   []string // what has happened, for the report of a failure
	settling bool     // nothing fails any more, and the client says nothing new

	room      *Room
	effects   Effects
	log       []roomlog.Record // what is stored of the room
	appending []roomlog.Record // the batch that is being stored
	now       time.Time

	// The client, which has three connections at most, one after the other.
	client      string        // id of the client program; "": it gives none
	connections []*connection // the last one is in use
	messageIDs  []string      // ids of all messages that were not refused for good
	repeats     int           // how many messages of its former session it has said again
	outbox      []*unstored   // those that the client does not know to be stored, oldest first
	inFlight    int           // how many of outbox were sent since the last refusal
	newest      uint64        // sequence of the last record that the client has got
}

// unstored is a message that the client does not know to be stored.
type unstored struct {
	comms.SendMessage
	sent bool
}

// connection is one of the client's. The shard may read it late.
type connection struct {
	who    *Person
	unread []comms.SendMessage // what the shard has not read
	resume func()              // what the session's reader does after it has waited; nil: it does not wait
	events []event             // what the client has not read
}

// event tells the client of a record, or of a message that was refused.
type event struct {
	id  string
	seq uint64
	err error
}

func (h *simulation) note(event ...any) { h.events = append(h.events, fmt.Sprintln(event...)) }

// applyEffects does what partition.applyEffects does.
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

// connect has the client join the room over another connection.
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

// send has the client send the next message, which may be a new one, or one of its former session that it does not
// know to be stored.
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

// receive has the client read events. If a message was refused for now, the client begins anew with the oldest.
func (h *simulation) receive(events int) {
	c := h.connections[len(h.connections)-1]
	for ; events > 0 && len(c.events) > 0; events-- {
		e := c.events[0]
		c.events = c.events[1:]
		switch {
		case e.err == nil && e.seq <= h.newest+1: // else it answers a repeat, and comes once more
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

// read has the shard read the next message of a connection, or go on with the last one.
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

// submit does what speaker.submit does. Where that waits, other things happen.
func (h *simulation) submit(c *connection, m comms.SendMessage) {
	if h.settling || h.IntN(6) > 0 {
		h.enqueue(c, m)
		return
	}
	if h.room.Has(c.who) && !h.room.InOrder(&h.effects, c.who, m.ID) {
		h.applyEffects()
		return
	}
	c.resume = func() { // the partition was not to be had at once
		why := &comms.Error{Code: comms.CodeShutdown}
		switch h.IntN(8) {
		case 0:
			why = &comms.Error{Code: comms.CodeNotAllowed} // so it may be stored later than others, if the client does not hear of this
			h.messageIDs = slices.DeleteFunc(h.messageIDs, func(id string) bool { return id == m.ID })
		case 1, 2, 3:
			h.enqueue(c, m)
			return
		}
		h.reject(c, m, why)
	}
}

// reject does what actor.rejectUnqueued does.
func (h *simulation) reject(c *connection, m comms.SendMessage, why *comms.Error) {
	h.note("the shard does not queue", m.ID, why.Code)
	if comms.Retryable(why.Code) && h.room.Has(c.who) {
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
	verdict := h.room.Submit(&h.effects, c.who, rec, Resend{m.Again, m.Seen}, h.now.UnixNano())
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

// commit begins an append, or ends the one that is under way.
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
	case outcome == 2: // the log did not answer, but has the records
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

// move has another shard open the room, to which the client goes. The last owner has left the newest records, or has
// crashed, perhaps while it stored a batch.
func (h *simulation) move() {
	past := InitialState{Away: map[string]time.Time{"ada": h.now.Add(time.Second)}}
	if h.IntN(2) == 0 {
		for len(h.appending) > 0 {
			h.commit()
		}
		tail, _ := h.room.Tail()
		past.Tail = MessagesOf("go", tail)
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

// forget has the room forget what is stored, as if others had said much. The shard can then not recognize a
// message that it reads from a former connection for the first time: see Enter.
func (h *simulation) forget() {
	for _, c := range h.connections[:len(h.connections)-1] {
		if h.client == "" && (c.resume != nil || len(c.unread) > 0) {
			return
		}
	}
	h.room.dedup.forgetOlder(0)
	h.note("the room forgets what is stored")
}

// releaseHeld lets a second pass.
func (h *simulation) releaseHeld() {
	h.now = h.now.Add(time.Second)
	h.room.Release(&h.effects, h.now, false, func(*Person) error { return nil })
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

// settle lets everything end well: the client goes on until it has no more to send.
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

// lowRateLimit has people speak so slowly that messages are held.
var lowRateLimit = Limits{MessageRate: ratelimit.Limit{Burst: 3, Every: time.Second}}

func idsOf(records []roomlog.Record) (ids []string) {
	for _, r := range records {
		ids = append(ids, r.ID)
	}
	return ids
}

// TestRandomFailuresPreserveMessageOrder in random histories: each is stored once, in the order in which the client has
// said them, unless it was refused for good.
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
			t.Fatalf("seed %d: the client has said %v, and %v is stored:\n%s", seed, h.messageIDs, stored, strings.Join(h.events, ""))
		}
	}
}
