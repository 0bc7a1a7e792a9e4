package room

import (
	"slices"
	"time"

	"positivity-exchange/shard/roomlog"
)

// queued is a record that is waiting to be stored.
type queued struct {
	from     *Person  // the sender, who receives the response
	message  *Message // the record's entry in the deduplication window
	size     int64    // bytes counted against the sender's limit on data that is not stored yet
	accepted int64    // when the record was queued, in monotonic nanoseconds; 0 unless it is a message or topic
	again    bool     // the client marked the record as a resend
	change   *Change  // validates and answers a change of settings or messages; nil for a new message or topic
}

// Change is a record that changes permissions, settings or other records. Its author gets an explicit response,
// whereas a message is acknowledged by the published record itself.
type Change struct {
	// Decide validates the change when its batch is built, and fills in the record. It returns false if there is
	// nothing to change.
	Decide func(*roomlog.Record) (changes bool, err error)
	Answer func(error) // responds to the author; the error is nil on success

	Replaced    []roomlog.Record // new versions of the messages that the record changes; set by Decide
	FormerTopic *FormerTopic     // finds the topic to restore; nil unless the change deletes a topic
}

// queuedRecordOverhead is how many bytes a queued record counts against its sender's limit on uncommitted bytes, in addition to its
// text.
const queuedRecordOverhead = 256

// Propose queues a change behind the records that are already queued. id must be a new record ID.
func (r *Room) Propose(effects *Effects, person *Person, kind roomlog.Kind, id string, c *Change) {
	q := queued{from: person, message: r.trackPending(roomlog.Record{Kind: kind, User: person.User, ID: id}), size: queuedRecordOverhead, change: c}
	effects.add(Effect{To: person, Bytes: q.size})
	r.queue = append(r.queue, q)
}

// HasQueued reports whether any records are queued, not counting the current batch.
func (r *Room) HasQueued() bool { return len(r.queue) > 0 }

// Backlog returns the number of unstored records, including the current batch, and how long the oldest message has
// waited. now is in monotonic nanoseconds.
func (r *Room) Backlog(now int64) (records int, waited time.Duration) {
	for _, list := range [][]queued{r.batch, r.queue} {
		records += len(list)
		if i := slices.IndexFunc(list, func(q queued) bool { return q.accepted != 0 }); i >= 0 {
			waited = max(waited, time.Duration(now-list[i].accepted))
		}
	}
	return records, waited
}

// reject adds the response for a record that will not be stored. The caller removes the record from the queue.
func (r *Room) reject(effects *Effects, q *queued, err error) {
	delete(r.dedup.byID, q.message.id())
	if q.change != nil {
		effects.add(Effect{Type: Answered, To: q.from, Bytes: -q.size, Change: q.change, Err: err})
		return
	}
	effects.add(Effect{Type: Rejected, To: q.from, Bytes: -q.size, ID: q.message.Record.ID, Err: err})
}

// deleteQueued removes the records for which del returns true, both from the queue and from those that the rate limit
// is delaying.
func (r *Room) deleteQueued(del func(*queued) bool) {
	each := func(q queued) bool { return del(&q) }
	r.queue = slices.DeleteFunc(r.queue, each)
	for _, sender := range r.limiter.holding {
		sender.held = slices.DeleteFunc(sender.held, each)
	}
	r.limiter.pruneHolding()
}

// findQueued returns the queue entry of a message that is not stored yet.
func (r *Room) findQueued(m *Message) *queued {
	is := func(q queued) bool { return q.message == m }
	for _, records := range [][]queued{r.batch, r.queue, r.limiter.heldOf(m.Record.User)} {
		if i := slices.IndexFunc(records, is); i >= 0 {
			return &records[i]
		}
	}
	return nil
}
