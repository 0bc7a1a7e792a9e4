package client

import "time"

// eventQueue holds the events that the application has not read yet. Only the loop uses it.
type eventQueue struct {
	out       chan Event    // the channel returned by Session.Events
	waiting   []queuedEvent // events that do not fit into the out channel yet, oldest first
	limit     int           // reads pause when more events than this are waiting (see full); negative: events are dropped
	backlog   int           // number of waiting events that are history requested by Join
	sentCount uint64        // number of events sent to out
	lastFull  time.Time     // when reads were last paused because the queue was full
}

// hasBeenReading reports whether the session has read from its connections for longer than d without a pause. Otherwise a
// response that seems overdue may only be unread.
func (s *Session) hasBeenReading(d time.Duration, now time.Time) bool {
	return now.Sub(s.events.lastFull) > d
}

// queuedEvent is an unread event.
type queuedEvent struct {
	event     Event
	outcomeOf *outgoing // the posted record whose outcome this event reports, if any
	backlog   bool      // the event is a record that predates the join
}

// newEventQueue returns an empty queue. limit is Options.EventBuffer.
func newEventQueue(limit int) eventQueue {
	return eventQueue{out: make(chan Event, max(limit, 0)), limit: limit}
}

// add queues an event for the application.
func (q *eventQueue) add(e Event) { q.push(queuedEvent{event: e}) }

// push queues an event together with its metadata.
func (q *eventQueue) push(e queuedEvent) {
	if q.limit < 0 {
		return
	}
	q.waiting = append(q.waiting, e)
	if e.backlog {
		q.backlog++
	}
}

// full reports whether the session must stop reading from its connections because too many events are unread. There is
// no limit while an API call is waiting for a server (callWaits): the caller may be the goroutine that reads events,
// and the response arrives after everything that the server sent earlier.
//
// The exception is an application that has not read any event. It may never do so, and lifting the limit for its calls
// would exhaust memory. The limit therefore still applies to it, but the history requested by Join does not count
// towards the limit.
func (q *eventQueue) full(callWaits bool) bool {
	counted := len(q.waiting)
	if callWaits {
		if q.sentCount > uint64(len(q.out)) {
			return false // The application has read at least one event.
		}
		counted -= q.backlog
	}
	return counted > max(q.limit, 0)
}

// next returns the oldest event and the channel to send it on. If the queue is empty, the channel is nil, so a select
// never chooses it.
func (q *eventQueue) next() (chan<- Event, Event) {
	if len(q.waiting) == 0 {
		return nil, nil
	}
	return q.out, q.waiting[0].event
}

// popSent removes the event that next returned.
func (q *eventQueue) popSent() {
	if q.waiting[0].backlog {
		q.backlog--
	}
	q.waiting[0] = queuedEvent{} // Let the event be garbage collected; the backing array may be long-lived.
	q.waiting = q.waiting[1:]
	q.sentCount++
}

// flush moves as many events as fit into the channel's buffer.
func (q *eventQueue) flush() {
	for len(q.waiting) > 0 && len(q.out) < cap(q.out) {
		q.out <- q.waiting[0].event // Cannot block: there is no other sender.
		q.popSent()
	}
}

// close closes the channel. The application can still read the events that fit into its buffer.
func (q *eventQueue) close() {
	q.flush()
	close(q.out)
}
