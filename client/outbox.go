package client

import (
	"slices"
	"time"

	"positivity-exchange/comms"
)

// outbox holds a room's posted but unacknowledged records.
//
// A router uses a session too, as a Relay for many users. Each record then names its user's Seat in the room. Who resends a
// record depends on its sender:
//
//   - The session's own user: the session.
//   - A relayed user without a px client, such as a webhook (Seat.Client is empty): the Relay.
//   - A relayed px client: that client. The Relay forwards the record only once.
type outbox struct {
	records      []*outgoing // unacknowledged records, oldest first, which is the sending order
	inFlight     int         // number of leading records that were passed to sendRecord since the last rejection or join
	waitingSince time.Time   // when the oldest record began waiting for the current shard; zero if empty
	pausedUntil  time.Time   // sending is paused until then after a temporary rejection
	heldReported bool        // a Held event with an error has been emitted
}

const (
	window      = 32          // maximum unacknowledged records in flight, per room and user
	relayWindow = 32 * window // maximum in flight per room for all users of a Relay
	heldAfter   = time.Second // how long a shard may reject records before Held is emitted
)

// find returns the index of the record with the given ID, or -1.
func (b *outbox) find(id string) int {
	return slices.IndexFunc(b.records, func(o *outgoing) bool { return o.ID == id })
}

// findByUser returns the index of the record that a relayed user posted with the given ID, or -1. A Relay calls it for
// every record of the room, so it must not search all of a long outbox. It searches the records in flight, and a few more
// in case inFlight was just reset. Any margin is safe: a record that is missed only stays unacknowledged until a retry.
func (b *outbox) findByUser(user, id string) int {
	sent := b.records[:min(b.inFlight+window, len(b.records))]
	return slices.IndexFunc(sent, func(o *outgoing) bool { return o.ID == id && o.seat.User == user })
}

// findBySeat returns the index of the record with the given ID from the relayed user with the given seat number, or
// -1.
func (b *outbox) findBySeat(seat uint64, id string) int {
	return slices.IndexFunc(b.records, func(o *outgoing) bool { return o.ID == id && o.seat.number == seat })
}

// take removes and returns the record at index i. It shifts only the records before it, because acknowledgements are
// for the first few and the outbox may be long.
func (b *outbox) take(i int) *outgoing {
	o := b.records[i]
	copy(b.records[1:i+1], b.records[:i])
	b.records[0] = nil
	b.records = b.records[1:]
	if i < b.inFlight {
		b.inFlight--
	}
	if len(b.records) == 0 {
		b.waitingSince = time.Time{}
	} else if i == 0 {
		b.waitingSince = time.Now()
	}
	return o
}

// oldestWait returns how long the oldest record has been waiting for the current shard to store it.
func (b *outbox) oldestWait(now time.Time) time.Duration {
	if b.waitingSince.IsZero() {
		return 0
	}
	return now.Sub(b.waitingSince)
}

// resendAfter schedules all records to be resent after a pause. When a shard temporarily rejects one record, it also
// rejects all later ones. It deduplicates any that it has already stored.
func (b *outbox) resendAfter(pause time.Duration) {
	b.inFlight = 0
	if now := time.Now(); !b.pausedUntil.After(now) {
		b.pausedUntil = now.Add(max(pause, minBackoff))
	}
}

// restart makes sendRecords begin with the oldest record again, for the shard at which the room is being joined.
func (b *outbox) restart() {
	b.inFlight = 0
	b.waitingSince = time.Time{}
}

// rewindSeen lowers each record's Seen, the point after which a shard searches for duplicates, to at most end. It is
// called when storage has lost the room's records after sequence number end. The later numbers are reused, so the
// duplicate of a resent record may be anywhere after end.
func (b *outbox) rewindSeen(end uint64) {
	for _, o := range b.records {
		o.Seen = min(o.Seen, end)
	}
}

// postWaiting moves a relayed user's waiting records into the room's outbox once the shard has admitted the user, at
// most window at a time. The limit keeps a throttled user from delaying others in the room.
func (r *room) postWaiting(seat *Seat) {
	isAdmitted := seat.number != 0
	n := min(len(seat.waiting), window-seat.posted)
	if isAdmitted && n > 0 {
		r.outbox.records = append(r.outbox.records, seat.waiting[:n]...)
		seat.waiting = slices.Delete(seat.waiting, 0, n)
		seat.posted += n
	}
}

// sendRecords sends the oldest records that are not in flight, as far as the window and the connection's buffer
// allow.
func (r *room) sendRecords(now time.Time) {
	b := &r.outbox
	if len(b.records) > 0 && b.waitingSince.IsZero() {
		b.waitingSince = now
	}
	limit := window
	if r.session.relay != nil {
		limit = relayWindow
	}
	if now.Before(b.pausedUntil) {
		return
	}
	for b.inFlight < min(len(b.records), limit) && !r.shard.writer.full() {
		o := b.records[b.inFlight]
		if r.session.changes.holdsBack(o) {
			return // An edit or a setting that the user has entered before it must be applied first.
		}
		b.inFlight++
		r.sendRecord(o)
	}
}

// sendRecord sends one record of the outbox to the shard.
//
// A Relay forwards a client's record only once, and leaves retries to that client. A resend by the Relay could be stored
// ahead of an earlier record that was rejected and that the client has yet to retry. A forwarded record stays in the outbox
// until the shard responds, or until renewSeats fails it after a move.
func (r *room) sendRecord(o *outgoing) {
	if o.forwarded {
		return
	}
	var who comms.Person
	if isRelayed := o.seat != nil; isRelayed {
		who.Seat = o.seat.number
		clientRetriesItself := o.seat.Client != ""
		o.forwarded = clientRetriesItself
	}
	r.shard.sendFor(o.command(o.sentBefore), who, "")
	if !o.sentBefore {
		o.sentBefore = true
		o.Seen = r.position.last.Seq // A resend carries Seen, so that the shard searches only later records for this copy.
	}
}

// reportHeld emits Held, once, if the shard has been rejecting records for longer than heldAfter.
func (r *room) reportHeld(now time.Time) {
	if r.lastErr != nil && !r.outbox.heldReported && r.outbox.oldestWait(now) > heldAfter {
		r.outbox.heldReported = true
		r.session.events.add(Held{r.name, r.lastErr})
	}
}

// completeRecord removes the record at index i from the outbox and reports its outcome. It also clears any Held state, since
// the shard is processing records again.
func (r *room) completeRecord(i int, result outcome) {
	o := r.outbox.take(i)
	r.session.reportOutcome(o, result)
	if o.seat != nil {
		o.seat.posted--
		r.postWaiting(o.seat)
	}
	r.lastErr = nil
	if r.outbox.heldReported {
		r.outbox.heldReported = false
		r.session.events.add(Held{Room: r.name}) // Without an error, the event ends the state.
	}
}

// reportOutcome emits the event for a record's outcome, and wakes Session.Send if it is waiting. The record counts as
// unacknowledged until the event is in the Events channel.
func (s *Session) reportOutcome(o *outgoing, result outcome) {
	if o.seat != nil {
		s.events.add(Said{Seat: o.seat, Record: o.Pending, Err: result.err, Retry: result.retry, Line: result.message.line})
		return // A Relay receives the Message separately.
	}
	if o.caller != nil {
		o.caller <- result
	}
	if result.err != nil {
		s.events.push(queuedEvent{event: SendFailed{o.Room, o.ID, result.err}, outcomeOf: o})
		return
	}
	s.events.push(queuedEvent{event: result.message, outcomeOf: o})
}
