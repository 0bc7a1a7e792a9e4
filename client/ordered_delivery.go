package client

import (
	"fmt"
	"math/rand/v2"
	"time"

	"positivity-exchange/comms"
)

// position tracks how far a room's records have been delivered to the application.
type position struct {
	last       comms.Position // newest record delivered
	head       comms.Position // the room's newest record at the last join
	gapRejoins int            // number of rejoins made to fetch the currently missing records
	aheadSince time.Time      // when a record of this session was acknowledged before earlier records had arrived; zero if none
}

const (
	minGapRejoinPause = time.Second      // delay before the second rejoin for the same gap; the first is immediate
	maxGapRejoinPause = 30 * time.Second // maximum delay between rejoins that fetch missing records; the delay doubles each time
)

// begin sets the delivery position at the room's first join. The position becomes after, the argument of Session.Join,
// or the room's head (its newest record) if after is nil.
//
// If after has the head's sequence number but no epoch, the head is used too, because it includes the epoch. That
// matters if storage later loses the record: a shard responds to a rejoin with a Cut if the position has an epoch, and
// rejects the rejoin otherwise.
func (p *position) begin(after *comms.Position) {
	p.last = p.head
	if after != nil && *after != (comms.Position{Seq: p.head.Seq}) {
		p.last = *after
	}
}

// rewind resets the position to sequence number end, after the shard has reported lost or expired records (see Cut).
func (p *position) rewind(end uint64) {
	p.last = comms.Position{Seq: end}
	if end == p.head.Seq {
		// Use the head's position, which has an epoch. For any other record, the epoch stays unknown until the next
		// record arrives.
		p.last = p.head
	}
}

// deliver passes a record from the shard to the application, ensuring that each sequence number is delivered once and
// in order. A record posted by this session also serves as its acknowledgement.
func (r *room) deliver(rec comms.Record) {
	outboxIndex := -1 // index in the outbox, if this session posted the record
	switch {
	case r.session.relay != nil:
		outboxIndex = r.outbox.findByUser(rec.User, rec.ID)
	case rec.User == r.session.user:
		outboxIndex = r.outbox.find(rec.ID)
	}
	next := r.position.last.Seq + 1
	switch {
	case rec.Seq == next:
		r.position.last = comms.Position{Seq: rec.Seq, Epoch: rec.Epoch}
		r.position.gapRejoins, r.position.aheadSince = 0, time.Time{}
	case rec.Seq < next && outboxIndex >= 0:
		// This session resent a message that an earlier session had already stored, and the shard acknowledged it with
		// the stored original. The original is delivered with Mine set, although later records were already delivered.
	case rec.Seq < next:
		return // The record has already been delivered.
	case outboxIndex >= 0:
		// The record acknowledges a resend, but earlier records have not arrived yet. The shard will send it again in
		// sequence, so it is not delivered now.
		if r.position.aheadSince.IsZero() {
			r.position.aheadSince = time.Now()
		}
		return
	default:
		r.rejoinAfterGap()
		return
	}
	m := Message{Room: r.name, Record: rec, Mine: outboxIndex >= 0}
	switch {
	case r.session.relay != nil:
		r.emitRelayed(m, outboxIndex, rec.Seq == next)
	case outboxIndex >= 0:
		r.completeRecord(outboxIndex, outcome{message: m})
	case rec.Kind != "":
		r.session.events.push(queuedEvent{event: m, backlog: rec.Seq <= r.position.head.Seq})
	}
}

// emitRelayed emits a Relay's events for the record m. next reports whether m is next in sequence; otherwise m only
// acknowledges a resend and gets no Message event. outboxIndex is m's index in the outbox, or negative if the Relay did
// not post it.
func (r *room) emitRelayed(m Message, outboxIndex int, next bool) {
	result := outcome{}
	if m.line = r.shard.line; next {
		r.session.events.add(m)
	} else {
		result.message = m
	}
	if outboxIndex >= 0 {
		r.completeRecord(outboxIndex, result)
	}
}

// rejoinAfterGap recovers from a gap in the sequence. It leaves the room and rejoins at the same shard, which then resends
// everything after the last delivered record. Repeated attempts for the same gap back off exponentially. Other rooms
// on the connection are unaffected.
func (r *room) rejoinAfterGap() {
	if r.leave.begun {
		return // The room is being left, so the gap does not matter.
	}
	r.shard.leaveRoom(comms.LeaveRoom{Room: r.name, Back: true}, func(comms.Event) {})
	r.connectionLost(fmt.Errorf("record %d of #%s is missing from the received messages; rejoining the room to fetch it", r.position.last.Seq+1, r.name))
	if r.position.gapRejoins > 0 {
		pause := min(minGapRejoinPause<<min(r.position.gapRejoins-1, 10), maxGapRejoinPause)
		r.locating.retryAt = time.Now().Add(min(pause+rand.N(pause/4), maxGapRejoinPause))
	}
	r.position.gapRejoins++
}
