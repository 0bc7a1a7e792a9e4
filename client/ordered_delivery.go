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

// deliver handles a record from the shard. The application receives each sequence number once and in order, except that
// a record which this session has posted is always emitted, because it is also the acknowledgement.
func (r *room) deliver(rec comms.Record) {
	outboxIndex := r.findInOutbox(rec)
	isMine := outboxIndex >= 0
	next := r.position.last.Seq + 1
	switch {
	case rec.Seq == next:
		r.position.last = comms.Position{Seq: rec.Seq, Epoch: rec.Epoch}
		r.position.gapRejoins, r.position.aheadSince = 0, time.Time{}
		r.emitRecord(rec, outboxIndex)
	case rec.Seq < next && isMine:
		// This session has resent a message that was stored long ago, and the shard has responded with the original.
		r.completeRecord(outboxIndex, outcome{message: r.messageFor(rec, isMine)})
	case rec.Seq < next:
		// The record has already been delivered.
	case isMine:
		// The record acknowledges a resend, but earlier records have not arrived yet. The shard will send it again in
		// sequence.
		if r.position.aheadSince.IsZero() {
			r.position.aheadSince = time.Now()
		}
	default:
		r.rejoinAfterGap()
	}
}

// findInOutbox returns the index of a record in the outbox, or -1 if this session has not posted it.
func (r *room) findInOutbox(rec comms.Record) int {
	switch {
	case r.session.relay != nil:
		return r.outbox.findByUser(rec.User, rec.ID)
	case rec.User == r.session.user:
		return r.outbox.find(rec.ID)
	default:
		return -1
	}
}

// messageFor returns the event for the record that the shard's connection has just read.
func (r *room) messageFor(rec comms.Record, isMine bool) Message {
	m := Message{Room: r.name, Record: rec, Mine: isMine}
	if r.session.relay != nil {
		m.line = r.shard.line // A Relay passes the shard's line on to its clients unchanged.
	}
	return m
}

// emitRecord emits the room's next record. outboxIndex is the result of findInOutbox.
func (r *room) emitRecord(rec comms.Record, outboxIndex int) {
	isMine := outboxIndex >= 0
	isPlaceholder := rec.Kind == "" // It stands for a record that this client cannot show, and only advances the sequence.
	m := r.messageFor(rec, isMine)
	switch {
	case r.session.relay != nil: // A Relay needs the record for all its clients, and the outcome for the sender.
		r.session.events.add(m)
		if isMine {
			r.completeRecord(outboxIndex, outcome{})
		}
	case isMine:
		r.completeRecord(outboxIndex, outcome{message: m})
	case !isPlaceholder:
		r.session.events.push(queuedEvent{event: m, backlog: rec.Seq <= r.position.head.Seq})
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
	const format = "record %d of #%s is missing from the received messages; rejoining the room to fetch it"
	r.connectionLost(fmt.Errorf(format, r.position.last.Seq+1, r.name))
	if r.position.gapRejoins > 0 {
		pause := min(minGapRejoinPause<<min(r.position.gapRejoins-1, 10), maxGapRejoinPause)
		r.locating.retryAt = time.Now().Add(min(pause+rand.N(pause/4), maxGapRejoinPause))
	}
	r.position.gapRejoins++
}
