package room

import (
	"slices"

	"positivity-exchange/shard/roomlog"
)

// BeginBatch starts a batch. It takes up to limit queued records, assigns their sequence numbers, the epoch and the time
// now (Unix milliseconds), and appends them to records, which may hold other rooms' records. It rejects records whose
// authors lack permission.
//
// A Change (a setting, an edit or a reaction) shares its batch only with the records that it causes, because the
// permissions for later records depend on whether it is stored.
func (r *Room) BeginBatch(effects *Effects, records []roomlog.Record, limit int, epoch uint64, now int64) []roomlog.Record {
	taken := 0
	for i := range r.queue[:min(limit, len(r.queue))] {
		q := &r.queue[i]
		if q.change != nil && len(records) > 0 {
			break // It begins the next batch.
		}
		taken++
		switch {
		case q.change == nil && r.validateMessage(effects, q, now):
			records = r.addToBatch(records, q, epoch, now)
		case q.change != nil && r.validateChange(effects, q):
			records = r.addChange(records, q, epoch, now)
		}
		if r.BatchIsChange() {
			break
		}
	}
	r.queue = slices.Delete(r.queue, 0, taken)
	return records
}

// validateMessage reports whether a message's author may post it now. If not, it adds the rejection to effects.
func (r *Room) validateMessage(effects *Effects, q *queued, now int64) (store bool) {
	err := r.facts.Allowed(q.from, actOf(q.message.Record.Kind))
	if err == nil {
		err = r.checkHere(q, now)
	}
	if err != nil {
		r.reject(effects, q, err)
	}
	return err == nil
}

// addChange appends a change to the batch, together with the records that it causes and the messages that it modifies.
// Those messages come last. They keep their sequence numbers and get no entry in r.batch, because EndBatch pairs that with
// the room's records by index.
func (r *Room) addChange(records []roomlog.Record, q *queued, epoch uint64, now int64) []roomlog.Record {
	for _, removal := range r.botRemovals(q) { // A user who is removed from a private room takes their bots along.
		records = r.addToBatch(records, &removal, epoch, now)
	}
	records = r.addToBatch(records, q, epoch, now)
	if topic := q.change.FormerTopic.restoreRecord(r); topic != nil { // Deleting the topic brings back the one before.
		records = r.addToBatch(records, topic, epoch, now)
	}
	return append(records, q.change.Replaced...)
}

// addToBatch assigns a record its sequence number and appends it to the batch.
func (r *Room) addToBatch(records []roomlog.Record, q *queued, epoch uint64, now int64) []roomlog.Record {
	rec := r.withFiles(q.message, records)
	rec.Seq = r.sequencer.assign()
	rec.Epoch = epoch
	rec.Time = now
	rec.Own = q.from.Key != "" // The author has authenticated, and is no guest.
	r.batch = append(r.batch, *q)
	return append(records, rec)
}

// BatchIsChange reports whether the current batch is a Change. If so, no other room may add to the batch. The bot
// removals that addChange puts before it are Changes too.
func (r *Room) BatchIsChange() bool { return len(r.batch) > 0 && r.batch[0].change != nil }

// validateChange runs a change's Decide function, and reports whether the change is to be stored. If not, it adds the
// response for the change's author to effects.
func (r *Room) validateChange(effects *Effects, q *queued) (store bool) {
	changes, err := q.change.Decide(&q.message.Record)
	if err != nil || !changes {
		r.reject(effects, q, err) // If err is nil, the change has no effect, and its author is told that it has succeeded.
		return false
	}
	if outdated := r.replacedClientState(&q.message.Record); outdated != nil {
		q.change.Replaced = outdated // A client's saved state is a record too, and saving it deletes the previous one.
	}
	return true
}

// EndBatch finishes the batch. records are this room's records from BeginBatch, as the log now has them. If err is not
// nil, stored marks the records that were stored despite the error, and a nil slice means that none was. EndBatch
// returns how many records were stored and how many were rejected.
func (r *Room) EndBatch(effects *Effects, records []roomlog.Record, stored []bool, err error) (kept, refused int) {
	r.sequencer.discardAssignments()
	var unstored []queued
	for i := range r.batch {
		q := &r.batch[i]
		if err != nil && (stored == nil || !stored[i]) {
			r.reject(effects, q, err)
			unstored = append(unstored, *q)
			continue
		}
		r.publish(effects, q, &records[i])
		kept++
	}
	clear(r.batch)
	r.batch = r.batch[:0]
	if len(unstored) > 0 {
		r.rejectFollowingMessages(effects, unstored)
	}
	return kept, len(unstored)
}

// publish makes a stored record the room's newest, updates the settings and the deduplication window, and adds the
// resulting effects.
func (r *Room) publish(effects *Effects, q *queued, rec *roomlog.Record) {
	published := Effect{Type: Published, To: q.from, Bytes: -q.size, Record: rec, Shown: rec, Accepted: q.accepted}
	c := q.change
	modifiesMessages := c != nil && len(c.Replaced) > 0
	if modifiesMessages {
		published.Shown = r.applyReplacements(effects, rec, c.Replaced)
	}
	q.message.Record = *rec
	r.dedup.add(q.message)
	r.sequencer.advance(rec)
	r.trackHere(rec)
	r.trackTimeLimit(rec)
	if c != nil && r.facts.grantsMembership(rec) {
		effects.add(Effect{Type: MemberAdded, Record: rec})
	}
	if changesRoomLists := r.facts.add(rec); changesRoomLists {
		effects.add(Effect{Type: Listed})
	}
	if r.facts.Closed() {
		effects.add(Effect{Type: Changed}) // This effect names no messages, so it discards the text of all.
	}
	effects.add(published)
	if c == nil {
		return
	}
	effects.add(Effect{Type: Answered, To: q.from, Change: c})
	if !modifiesMessages { // Edits and reactions do not change permissions.
		r.evictUnauthorized(effects)
	}
}

// applyReplacements handles the messages that an edit, a deletion or a reaction has modified. It returns rec as
// subscribers receive it.
func (r *Room) applyReplacements(effects *Effects, rec *roomlog.Record, replaced []roomlog.Record) *roomlog.Record {
	r.dedup.replace(replaced)
	what := Changed
	if _, reacts := rec.Reaction(); reacts {
		what = Reacted
	}
	effects.add(Effect{Type: what, Messages: replaced})
	if _, single := ChangedMessage(rec); single {
		edited := WithText(rec, &replaced[0])
		return &edited
	}
	return rec
}

// evictUnauthorized evicts the connections whose users may no longer be in the room.
func (r *Room) evictUnauthorized(effects *Effects) {
	for person := range r.seats {
		if r.facts.Allowed(person, ActJoin) != nil {
			effects.add(Effect{Type: Evicted, To: person})
		}
	}
}

// RejectAllPending rejects all records that are queued or delayed by the rate limit. It is called when the room has
// moved to another shard.
func (r *Room) RejectAllPending(effects *Effects, why error) {
	r.deleteQueued(func(q *queued) bool {
		r.reject(effects, q, why)
		return true
	})
}
