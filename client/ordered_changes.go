package client

import (
	"context"
	"slices"

	"positivity-exchange/comms"
)

// Calls such as Edit retry independently, and their responses can overtake their records. After an outage, the first of
// two concurrent edits may therefore win. This file gives changes the order that messages have.

// Change is a change of a room whose result follows its records. See [Session.QueueChange] and [Session.NewChange].
type Change struct {
	session *Session
	room    string
	number  uint64 // see changeQueues.count; 0 if the change has no place in the order

	// Only the loop uses the fields below.

	head    uint64        // the room's newest record after the change; 0 if unknown
	isReady func() bool   // the condition for which Apply waits; nil if there is none
	ready   chan struct{} // signals that isReady has become true
}

// changeKey is the context key under which SetFact finds its Change.
type changeKey struct{}

// Changed reports that a [Change] has ended. It follows the Message events that the change has caused, unless Apply's
// context has ended first.
type Changed struct {
	Change *Change
	Err    error
}

func (Changed) event() {}

// changeQueues holds the changes that have not ended. Only the loop uses it.
type changeQueues struct {
	byRoom    map[string][]*Change // oldest first, and never empty
	unordered []*Change            // those of NewChange
	count     uint64               // the number of the session's newest change
}

// QueueChange reserves the place after the room's posted messages and queued changes. Later ones wait until the change
// has ended, so the caller must call Apply, usually in another goroutine.
func (s *Session) QueueChange(room string) *Change {
	c := &Change{session: s, room: room, ready: make(chan struct{}, 1)}
	s.update(func() {
		s.changes.count++
		c.number = s.changes.count
		s.changes.byRoom[room] = append(s.changes.byRoom[room], c)
	})
	return c
}

// NewChange is like QueueChange, but the change neither waits for other messages and changes, nor delays them.
func (s *Session) NewChange(room string) *Change {
	c := &Change{session: s, room: room, ready: make(chan struct{}, 1)}
	s.update(func() { s.changes.unordered = append(s.changes.unordered, c) })
	return c
}

// Apply waits for the change's turn, and calls change, which may use methods such as Edit and SetFact. A [Changed] event
// reports the result. If change is nil, that event only marks the point at which a joined room has caught up.
func (c *Change) Apply(ctx context.Context, change func(context.Context) error) {
	s := c.session
	err := c.await(ctx, c.followsNoMessage)
	if err == nil && change != nil {
		if err = change(context.WithValue(ctx, changeKey{}, c)); err == nil {
			c.fetchMissingHead(ctx)
		}
	}
	if err == nil {
		c.await(ctx, c.isDelivered) //nolint:errcheck // the change is stored in any case
	}
	s.update(func() {
		queues, isThis := s.changes.byRoom, func(other *Change) bool { return other == c }
		s.changes.unordered = slices.DeleteFunc(s.changes.unordered, isThis)
		queues[c.room] = slices.DeleteFunc(queues[c.room], isThis)
		if len(queues[c.room]) == 0 {
			delete(queues, c.room)
		}
		s.events.add(Changed{c, err})
	})
}

// fetchMissingHead requests the room's head if the response lacked comms.Done.Head.
func (c *Change) fetchMissingHead(ctx context.Context) {
	isMissing := false
	c.session.updateRoom(c.room, func(*room) { isMissing = c.head == 0 })
	if !isMissing {
		return
	}
	page, err := c.session.History(ctx, comms.History{Room: c.room, Before: comms.MaxSeq, Limit: 1})
	if err == nil && len(page.Records) > 0 {
		c.noteHead(page.Records[0].Seq)
	}
}

// noteHead records a room's newest record after a change.
func (c *Change) noteHead(head uint64) {
	c.session.update(func() { c.head = max(c.head, head) })
}

func (c *Change) followsNoMessage() bool {
	r := c.session.joinedRoom(c.room)
	return r == nil || len(r.outbox.records) == 0 || r.outbox.records[0].afterChange >= c.number
}

func (c *Change) isDelivered() bool {
	r := c.session.joinedRoom(c.room)
	return r == nil || r.position.last.Seq >= max(c.head, r.position.head.Seq)
}

// await waits until it is the change's turn, and the loop finds a condition true.
func (c *Change) await(ctx context.Context, isReady func() bool) error {
	c.session.waitingCalls.Add(1)
	defer c.session.waitingCalls.Add(-1)
	c.session.update(func() { c.isReady = isReady })
	select {
	case <-c.ready:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-c.session.ctx.Done():
		return ErrClosed
	}
}

// step wakes the changes that can continue.
func (q *changeQueues) step() {
	for _, queue := range q.byRoom {
		queue[0].wakeIfReady()
	}
	for _, c := range q.unordered {
		c.wakeIfReady()
	}
}

func (c *Change) wakeIfReady() {
	if c.isReady != nil && c.isReady() {
		c.isReady = nil
		c.ready <- struct{}{}
	}
}

// limitHeads follows a join, because storage may have lost the records for which a room's changes wait.
func (q *changeQueues) limitHeads(room string, head uint64) {
	for _, c := range slices.Concat(q.byRoom[room], q.unordered) {
		if c.room == room {
			c.head = min(c.head, head)
		}
	}
}

// holdsBack reports whether a record must wait for an earlier change.
func (q *changeQueues) holdsBack(o *outgoing) bool {
	queue := q.byRoom[o.Room]
	return len(queue) > 0 && queue[0].number <= o.afterChange
}
