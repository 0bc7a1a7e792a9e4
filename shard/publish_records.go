package shard

import (
	"errors"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/comms/roles"
	"positivity-exchange/comms/schedule"
	"positivity-exchange/comms/server/clocks"
	"positivity-exchange/comms/server/fanout"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// finishBatch publishes the stored records of a batch and rejects the rest. It appends the event buffers that have new
// events to rings. If err is not nil, stored marks the records that were stored nevertheless; nil means none. The
// caller holds mu.
func (p *partition) finishBatch(rings []*fanout.Ring, stored []bool, err error) []*fanout.Ring {
	now := time.Now()
	p.commits.endedAt = clocks.Monotonic(now)
	p.server.counts.lastCommit.Store(p.commits.endedAt)
	p.erase.storedAt = now
	start := 0 // index of the room's first record in the batch
	for _, part := range p.commits.parts {
		r, end := part.room, start+part.records
		var storedInRoom []bool
		if stored != nil {
			storedInRoom = stored[start:end]
		}
		kept, rejected := r.EndBatch(&p.effects, p.commits.records[start:end], storedInRoom, err)
		p.applyEffects(r)
		if kept > 0 {
			r.touch(now)
			rings = append(rings, r.ring)
		}
		// ErrFenced means that the partition has a new owner. Clients resend the records there, so they do not count as
		// rejected.
		if rejected > 0 && !errors.Is(err, roomlog.ErrFenced) {
			r.countRejected(p.commits.endedAt, rejected)
		}
		start = end
	}
	if hasFailedWholly := err != nil && stored == nil; hasFailedWholly && p.wasTakenOver(err) {
		p.reportFenced(p.epoch, len(p.commits.records))
	}
	clear(p.commits.parts)
	clear(p.commits.records)
	return rings
}

// wasTakenOver reports whether an append has failed with err because another shard has taken the partition. The caller
// holds mu.
func (p *partition) wasTakenOver(err error) bool {
	if errors.Is(err, roomlog.ErrFenced) {
		return true
	}
	// A shard that was suspended may get a connection error instead, while its manager notices the takeover and ends the
	// partition. Apart from that, only reloadAfterLoss ends a partition during an append: a planned move waits for it.
	isReloading := p.appends.reacquiring.Load()
	return p.ended && !isReloading
}

// applyEffects executes and clears the effects that a room method has added to p.effects. The caller holds mu.
func (p *partition) applyEffects(r *openRoom) {
	for i := range p.effects {
		effect := &p.effects[i]
		switch effect.Type {
		case room.Rejected:
			p.reject(effect, r.Name())
		case room.Duplicate:
			// This effect occurs only on the sender's reader goroutine, which flushes the queued response later.
			// Queuing it with mu held ensures that it precedes the event of any later edit of the message.
			actorOf(effect.To).session.out.Queue(room.AppendRecord(nil, effect.Record, p.server.opts.Accounts))
		case room.Answered:
			effect.Change.Answer(clientError(effect.Err, r.Name()))
		case room.Published:
			p.publish(r, effect)
		case room.Changed:
			p.updateReaders(r.Name(), effect.Messages)
			r.discardDeletedText(time.Now(), len(effect.Messages))
		case room.Reacted:
			// Unlike an edit, a reaction leaves the event buffer valid: subscribers get the buffered message first and
			// the reaction afterwards.
			p.updateReaders(r.Name(), effect.Messages)
		case room.Listed:
			p.server.roomsChanged(p.id)
		case room.Replaced:
			const message = "you have joined the room on another connection, which replaces this one"
			r.removeWithError(actorOf(effect.To), comms.Error{Code: comms.CodeReplaced, Message: message})
		case room.MemberAdded:
			p.inviteMember(effect.Record)
		case room.Orphaned:
			p.server.deleteUnpostedFile(effect.Record)
		case room.Evicted:
			r.evict(actorOf(effect.To))
		case room.Counted: // It has only Bytes, which any effect may have.
		}
		if effect.Bytes != 0 {
			// Update the count of uncommitted bytes last. That may wake the session, which expects the response to be
			// queued already.
			actorOf(effect.To).session.uncommitted.add(effect.Bytes)
		}
	}
	clear(p.effects)
	p.effects = p.effects[:0]
}

// reject tells a sender that a message was not stored.
func (p *partition) reject(effect *room.Effect, name string) {
	a := actorOf(effect.To)
	switch {
	case a == nil: // The room itself created the record.
	case errors.Is(effect.Err, roomlog.ErrFenced):
		a.send(comms.Redirect{Room: name, Partition: p.id, ID: effect.ID, Retry: 50})
	default:
		a.reject(clientError(effect.Err, name), name, effect.ID)
	}
}

// publish appends a stored record to the room's event buffer, and starts its notifications. Subscribers receive the
// record once Ring.Wake is called.
func (p *partition) publish(r *openRoom, effect *room.Effect) {
	p.applyToShard(r, effect.Record)
	event := room.AppendRecord(p.commits.event[:0], effect.Shown, p.server.opts.Accounts)
	p.commits.event = event
	r.ring.Append(effect.Record.Seq, event)
	r.countStored(p.commits.endedAt, effect.Accepted, len(effect.Record.Content), len(event)*len(r.subscribers))
	p.addRecipients(r, effect.Record)
	p.noticeRecord(effect.Record)
}

// applyToShard updates what the shard derives from a stored account change or setting. It ignores messages.
func (p *partition) applyToShard(r *openRoom, rec *roomlog.Record) {
	if rec.Kind == roomlog.KindName {
		entry, ok := rec.Name()
		p.server.opts.Accounts.ApplyDated(comms.Position{Seq: rec.Seq, Epoch: rec.Epoch}, rec.Time, entry, ok)
	}
	switch fact, _ := rec.Fact(); {
	case fact.Key == comms.FactKeeps:
		p.retention.next = time.Time{} // Apply the new retention period at once.
	case strings.HasPrefix(fact.Key, later.Prefix), schedule.IsKey(fact.Key):
		p.server.scheduler.Reread(p.id)
	case roles.IsKey(fact.Key), strings.HasPrefix(fact.Key, comms.FactUntil):
		r.announceAudience()
	}
}
