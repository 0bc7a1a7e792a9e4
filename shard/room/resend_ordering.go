package room

import (
	"slices"
	"strings"

	"positivity-exchange/comms"
)

// This file keeps each client's messages in order. Clients send without waiting for responses, so later messages may be
// in flight when one is rejected. After every rejection, a client resends its messages, starting with the oldest one
// that it does not know to be stored. Until that message arrives, the room rejects the later ones too.
//
// The client stays in the room meanwhile. Forcing a rejoin would also preserve the order, but a client forgets at each
// join why its messages are waiting, and could then not report a long storage outage.

// seat is the state of one connection that has joined the room.
type seat struct {
	joinOrder  uint64      // serial number of the join; a later join has a higher number
	rejections *rejections // messages that the client must resend; nil if there are none
	// deferred holds the rejections that were left when the client seemed to start resending. They apply again if the
	// resent message turns out to be stored already; see markAlreadyStored. It may be nil.
	deferred     *rejections
	firstLostSeq uint64       // after data loss, the sequence of the first lost record that the client saw; otherwise 0
	sender       *senderLimit // the user's rate limit state; nil before the first message
	away         bool         // in a personal room, the client has reported that it is idle
}

// rejections lists the messages that a client must resend.
type rejections struct {
	ids []string // IDs of the rejected messages, in sending order as far as that is known
	// arrived is 1 plus the index in ids of the last message that has arrived since the rejection. It is 0 if no such
	// message has a known position.
	arrived int
	stored  bool // ids[0] was a resend and may already be stored, so the client may resume with a later message
}

// maxRejections limits the size of one connection's list of rejected messages. Clients have far fewer messages in
// flight.
const maxRejections = 1024

// errOutOfOrder rejects a message that was sent after a rejected one.
var errOutOfOrder = &comms.Error{Code: comms.CodeOutOfOrder, Message: "an earlier message was rejected and must be resent first", Retry: 1}

// noteArrival reports whether an incoming message is in order, and records it as rejected if not. After a rejection, it
// accepts only the message with which the client starts resending. That is normally the first rejected message. If that
// one may already be stored, it can also be a later one that arrives again, which shows that the client has gone back
// to it.
func (s *seat) noteArrival(id string) bool {
	if s.rejections == nil {
		return true
	}
	i := slices.Index(s.rejections.ids, id)
	arrivesAgain := 0 < i && i < s.rejections.arrived
	if i == 0 || (s.rejections.stored && arrivesAgain) {
		s.deferred = s.rejections.after(i)
		s.rejections = nil
		return true
	}
	s.reject(id, false)
	return false
}

// markAlreadyStored is called after noteArrival if the message turns out to be stored already. Such a message does not
// prove that the client has started resending in order: it may be an old message that was sent after the rejected ones.
// The rejections that noteArrival has set aside therefore apply again.
func (s *seat) markAlreadyStored() {
	if s.rejections == nil {
		s.rejections = s.deferred
	}
	s.deferred = nil
}

// markQueued is called after noteArrival if the message is new. The client has started resending in order, so the rejections
// that noteArrival has set aside no longer matter.
func (s *seat) markQueued() { s.deferred = nil }

// after returns the rejections that follow index i, or nil if there are none.
func (r *rejections) after(i int) *rejections {
	if i+1 == len(r.ids) {
		return nil
	}
	return &rejections{ids: r.ids[i+1:], arrived: max(0, r.arrived-i-1), stored: true}
}

// reject records that an incoming message was rejected and must be resent. again tells whether it was already a
// resend.
func (s *seat) reject(id string, again bool) {
	if s.rejections == nil {
		s.rejections = &rejections{stored: again}
	}
	r := s.rejections
	i := slices.Index(r.ids, id)
	if i < 0 && len(r.ids) < maxRejections {
		i = len(r.ids)
		// Clone the ID, which would otherwise keep the message's text in memory.
		r.ids = append(r.ids, strings.Clone(id))
		if r.arrived < i { // The message's place in the order is unknown until the earlier ones are resent.
			return
		}
	}
	r.arrived = i + 1
}

// rejectFollowingMessages is called after some or all of a batch was rejected. It also rejects the messages that the
// same clients have sent since. Records of type Change are exempt from this ordering.
func (r *Room) rejectFollowingMessages(effects *Effects, unstored []queued) {
	refused := map[*Person]*rejections{}
	for _, q := range unstored {
		if q.change != nil {
			continue
		}
		if refused[q.from] == nil {
			refused[q.from] = &rejections{stored: q.again}
		}
		refused[q.from].add(&q)
	}
	r.deleteQueued(func(q *queued) bool {
		for person, all := range refused {
			said := q.from == person
			// A message from the client's previous connection is rejected too. The client will resend it over its
			// current connection.
			former := r.seats[q.from] == nil && q.from.isSameClient(person)
			if q.change != nil || !said && !former {
				continue
			}
			if said {
				all.add(q)
			}
			r.reject(effects, q, errOutOfOrder)
			return true
		}
		return false
	})
	for person, all := range refused {
		if seat := r.seats[person]; seat != nil {
			// The messages in seat.rejections arrived after the failed batch and were never queued, so they go last.
			if seat.rejections != nil {
				all.ids = append(all.ids, seat.rejections.ids...)
			}
			seat.rejections = all
		}
	}
}

// add appends the ID of a queued message.
func (r *rejections) add(q *queued) { r.ids = append(r.ids, strings.Clone(q.message.Record.ID)) }

// InOrder reports whether a message from a person in the room passes the ordering check. If not, it adds the
// rejection to effects.
func (r *Room) InOrder(effects *Effects, person *Person, id string) bool {
	if r.seats[person].noteArrival(id) {
		return true
	}
	effects.add(Effect{Type: Rejected, To: person, ID: id, Err: errOutOfOrder})
	return false
}

// Reject rejects a message from a person in the room that the caller cannot queue now, and expects it to be resent.
// again tells whether it was already a resend.
func (r *Room) Reject(effects *Effects, person *Person, id string, again bool, why error) {
	r.seats[person].reject(id, again)
	effects.add(Effect{Type: Rejected, To: person, ID: id, Err: why})
}

// ClampSeenSeq corrects the sequence up to which a client claims to have read the room. The claim is too high if the
// log has lost records and the client has not yet read the comms.HistoryCut event that reports this, because other
// records now have those sequence numbers.
func (r *Room) ClampSeenSeq(person *Person, seen uint64) uint64 {
	if seat := r.seats[person]; seat != nil && seat.firstLostSeq > 0 {
		return min(seen, seat.firstLostSeq-1)
	}
	return seen
}
