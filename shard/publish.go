package shard

import (
	"errors"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// applyEffects executes and clears the effects that a room method has added to p.effects. The caller holds mu.
func (p *partition) applyEffects(r *openRoom) {
	for i := range p.effects {
		t := &p.effects[i]
		switch t.Type {
		case room.Refused:
			p.reject(t, r.Name())
		case room.Repeated: // Only the session's own reader gets here. Holding mu orders the reply before any later edit.
			actorOf(t.To).session.out.Queue(room.AppendRecord(nil, t.Record, p.server.opts.Names))
		case room.Answered:
			t.Change.Answer(clientError(t.Err, r.Name()))
		case room.Published:
			p.publish(r, t)
		case room.Changed:
			p.updatePendingReads(r.Name(), t.Messages)
			r.discardDeletedText(time.Now())
		case room.Reacted: // Readers get the reaction after the message, so the ring stays valid.
			p.updatePendingReads(r.Name(), t.Messages)
		case room.Listed:
			p.server.roomsChanged(p.id)
		case room.Replaced:
			r.removeWithError(actorOf(t.To), comms.Error{Code: comms.CodeReplaced, Message: "you have joined the room over another connection"})
		case room.Readmitted:
			p.reinvite(t.Record)
		case room.PutOut:
			r.evict(actorOf(t.To))
		}
		if t.Bytes != 0 {
			actorOf(t.To).session.uncommitted.add(t.Bytes) // Do this last, so that a waiting session finds its response.
		}
	}
	clear(p.effects)
	p.effects = p.effects[:0]
}

// scheduleRoom adds a room to the commit queue if it has records to store. The caller holds mu.
func (p *partition) scheduleRoom(r *openRoom) {
	if !r.waiting && r.Waits() {
		r.waiting = true
		p.commits.waiting = append(p.commits.waiting, r)
	}
}

// buildBatch collects the next batch from the waiting rooms, which assign the sequence numbers.
func (p *partition) buildBatch() []roomlog.Record {
	c := &p.commits
	c.parts, c.records = c.parts[:0], c.records[:0]
	now := time.Now().UnixMilli()
	served := 0
	for _, r := range c.waiting {
		if len(c.records) >= batchSize {
			break
		}
		served++
		before := len(c.records)
		c.records = r.Batch(&p.effects, c.records, batchSize-before, p.epoch, now)
		p.applyEffects(r)
		if n := len(c.records) - before; n > 0 {
			c.parts = append(c.parts, batchPart{r, n})
		}
		if r.waiting = r.Waits(); r.waiting {
			c.waiting = append(c.waiting, r) // Requeue at the back, for fairness.
		}
		if r.Changes() {
			break
		}
	}
	c.waiting = slices.Delete(c.waiting, 0, served)
	return c.records
}

// reject tells a sender that a message was not stored.
func (p *partition) reject(t *room.Effect, name string) {
	who := actorOf(t.To)
	switch {
	case who == nil: // The room itself created the record.
	case errors.Is(t.Err, roomlog.ErrFenced):
		who.send(comms.Redirect{Room: name, Partition: p.id, ID: t.ID, Retry: 50})
	default:
		who.reject(clientError(t.Err, name), name, t.ID)
	}
}

// publish appends a stored record to the room's ring. Subscribers receive it once the ring is woken.
func (p *partition) publish(r *openRoom, t *room.Effect) {
	if t.Record.Kind == roomlog.KindName {
		entry, ok := t.Record.Name()
		p.server.opts.Names.Apply(comms.Position{Seq: t.Record.Seq, Epoch: t.Record.Epoch}, entry, ok)
	}
	if fact, _ := t.Record.Fact(); fact.Key == comms.FactKeeps {
		p.retention.next = time.Time{}
	}
	p.commits.event = room.AppendRecord(p.commits.event[:0], t.Shown, p.server.opts.Names)
	r.ring.Append(t.Record.Seq, p.commits.event)
	r.countStored(p.commits.endedAt, t.Accepted, len(t.Record.Content), len(p.commits.event)*len(r.subscribers))
	p.notifyRecipients(r, t.Record)
}

const (
	// batchSize is the maximum number of records in one commit.
	batchSize = 256
	// readerBatches is how many batches a session's reader commits before a goroutine takes
	// over. Waking a goroutine costs more than a commit, but the reader has to return to
	// its session.
	readerBatches = 4
	// burstPause is the pause between two full batches, which lets other users' messages be read. With one processor,
	// the scheduler polls the network only when nothing else can run, or every 10 ms.
	burstPause = time.Millisecond
	// busyGap is the longest time between a commit and the next message at which the shard
	// counts as busy.
	busyGap = 2 * time.Millisecond
	// stuckAfter is how long a reader may be blocked in a commit before its session gets a new reader.
	stuckAfter = 100 * time.Millisecond
	// largeFanout is the number of subscribers from which fan-out takes longer than a commit or two.
	largeFanout = 32
)
