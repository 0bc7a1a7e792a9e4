package room

import (
	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// Repeat is what a client knows of a message that it says, as in comms.SendMessage.
type Repeat struct {
	Again bool
	Seen  uint64 // the message is not among the records up to this sequence
}

// Verdict is what becomes of a message that somebody says.
type Verdict int

const (
	Settled Verdict = iota // it is answered, or waits already
	Queued                 // it waits to be stored
	Held                   // its author speaks too fast, and Release queues it later
	Search                 // the log must be searched for it, from Seen to KnowsAfter: see Found. If it is not there, it is to be said again, with that as Seen
)

var (
	errNotJoined  = &comms.Error{Code: comms.CodeNotJoined, Message: "join the room before you speak in it"}
	errIDConflict = &comms.Error{Code: comms.CodeConflict, Message: "another message has this id; use a new id for other content"}
)

// Say takes a message, or another record, that somebody in the room says now, a Unix time in ns.
func (r *Room) Say(effects *Effects, who *Person, rec roomlog.Record, repeat Repeat, now int64) Verdict {
	seat := r.seats[who]
	if seat == nil {
		effects.add(Effect{Type: Refused, To: who, ID: rec.ID, Err: errNotJoined})
		return Settled
	}
	inOrder := seat.takes(rec.ID)
	is, known := r.recent.recognize(&rec)
	switch {
	case is == taken:
		effects.add(Effect{Type: Refused, To: who, ID: rec.ID, Err: errIDConflict})
		return Settled
	case is == stored:
		seat.isStored()
		effects.add(Effect{Type: Repeated, To: who, Record: known.answerTo(&rec)})
		return Settled
	case !inOrder:
		effects.add(Effect{Type: Refused, To: who, ID: rec.ID, Err: errOutOfOrder})
		return Settled
	case is == waiting:
		r.reassign(effects, known, who)
		return Settled
	case repeat.Again && repeat.Seen < r.recent.completeAfter:
		return Search
	}
	if err := r.checkSlow(&rec); err != nil {
		effects.add(Effect{Type: Refused, To: who, ID: rec.ID, Err: err})
		return Settled
	}
	seat.behind = nil
	q := queued{from: who, message: r.expect(rec), size: int64(overhead + len(rec.ID) + len(rec.Content)), accepted: now, again: repeat.Again}
	effects.add(Effect{To: who, Bytes: q.size})
	if r.hold(&q, seat, now) {
		return Held
	}
	r.queue = append(r.queue, q)
	return Queued
}

// Found answers a message for which Say wanted a search: the log has a record under its id.
func (r *Room) Found(effects *Effects, who *Person, rec, found *roomlog.Record) {
	if isRepeat(found, rec) {
		if seat := r.seats[who]; seat != nil {
			seat.isStored()
		}
		effects.add(Effect{Type: Repeated, To: who, Record: found})
	} else {
		effects.add(Effect{Type: Refused, To: who, ID: rec.ID, Err: errIDConflict})
	}
}

// reassign follows a message that waits to be stored and comes again. If it came over another connection,
// the older of the two was given up: its seat ends, and what it has said counts as said over the newer one.
func (r *Room) reassign(effects *Effects, m *Message, who *Person) {
	q := r.waiting(m)
	q.again = true
	from := q.from
	if from == who {
		return
	}
	former, next := from, who
	if f := r.seats[from]; f != nil && f.number > r.seats[who].number {
		former, next = who, from
	}
	if former == from {
		effects.add(Effect{To: former, Bytes: -q.size})
		effects.add(Effect{To: next, Bytes: q.size})
		q.from = next
	}
	if r.seats[former] != nil {
		effects.add(Effect{Type: Replaced, To: former})
	}
}
