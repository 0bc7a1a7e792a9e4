package stress

import (
	"bytes"
	"fmt"
	"time"

	"positivity-exchange/cmd/internal/load/checker"
)

// room is a room of the run, with the messages that its readers have seen.
type room struct {
	Room
	subscriptions []*subscription
	senders       []*sender // senders that have not left
	senderCount   int       // number of senders that the room has ever had
	base          uint64    // newest sequence before the run's first message
	hasBase       bool      // a join response has set base, the room's newest sequence before the run
	origins       []origin  // if the protocol has sequence numbers: which message was first seen at base+1, base+2, ...
}

// origin identifies a message by its sender and number. The zero value means that no reader has seen the sequence
// yet.
type origin struct{ sender, n uint32 } // sender is the sender's id + 1, or externalSender for a user outside this run

// externalSender is the sender ID of all messages that this run did not send.
const externalSender = ^uint32(0)

// sender is the sending state of one session in one room.
type sender struct {
	id           uint32
	index        int // position among the room's senders, from 0
	subscription *subscription
	sent         uint32
	acked        uint32
	order        checker.Order   // if the protocol has sequence numbers: the room sequence of each sent message
	times        []time.Duration // scheduled send time of each message; message n is at index n-1
}

// subscription is one session's membership of one room.
type subscription struct {
	room    *room
	session *session
	link    *link
	sender  *sender // nil if the session only reads this room
	joined  bool    // the server answered the join
	leaving bool    // the command to leave the room was sent
	tries   int     // failed join attempts

	stream   checker.Stream   // if the protocol has sequence numbers: detects gaps and duplicates in the room
	bySender []checker.Stream // if the protocol has no sequence numbers: detects gaps and duplicates per sender
}

// accept checks a received message and counts it. The caller holds the engine's lock.
func (s *subscription) accept(e *engine, f *Frame, now time.Duration) {
	if !s.joined && e.numbered {
		e.recordViolation(fmt.Errorf("#%s: received a message before the join response", s.room.Name))
		return
	}
	if e.numbered && !e.isIDFromThisRun(f.ID) {
		e.tally.Foreign++
		s.acceptNumbered(e, f.Seq, origin{externalSender, uint32(f.Seq)})
		return
	}
	id, n, ok := parseContent(f.Content, e.profile.Size)
	if !ok || int(id) >= len(e.senders) || e.numbered && !bytes.Equal(f.ID[len(e.nonce)+1:], f.Content[:headSize]) {
		e.recordAltered(s, f)
		return
	}
	sp := e.senders[id]
	if sp.subscription.room != s.room || n == 0 || n > sp.sent {
		e.recordAltered(s, f)
		return
	}
	if e.numbered {
		ok = s.acceptNumbered(e, f.Seq, origin{id + 1, n})
	} else {
		ok = s.acceptUnnumbered(e, sp, n)
	}
	if !ok {
		return
	}
	e.tally.Delivered++
	took := now - sp.times[n-1]
	if e.recording {
		record(e.latencies, took)
	}
	if s.sender == sp && n > sp.acked {
		if e.recording {
			record(e.ackTimes, took)
		}
		sp.acked++
		e.tally.Acknowledged++
		p := &e.profile
		if e.sending && p.Window > 0 && (p.Talk == 0 || int(sp.sent) < p.Talk) {
			e.sendNext(sp, now)
		}
		e.recheck = e.recheck || p.Talk > 0 && int(sp.acked) >= p.Talk || p.Messages > 0 && e.tally.Acknowledged >= int64(p.Messages)
	}
}

// recordAltered reports a received message whose content matches nothing that was sent.
func (e *engine) recordAltered(s *subscription, f *Frame) {
	e.tally.Altered++
	e.recordViolation(fmt.Errorf("#%s: received content that no session sent: sequence %d, id %q, content %q", s.room.Name, f.Seq, f.ID, f.Content))
}

// acceptNumbered checks a message's sequence against the one that this reader expects, and against the message that
// other readers received under it. It returns false for a duplicate.
func (s *subscription) acceptNumbered(e *engine, seq uint64, from origin) bool {
	if !s.advance(e, &s.stream, nil, seq) {
		return false
	}
	r := s.room
	if seq <= r.base {
		return true
	}
	at := int(seq - r.base - 1)
	for len(r.origins) <= at {
		r.origins = append(r.origins, origin{})
	}
	switch known := r.origins[at]; {
	case known == from:
	case known != origin{}:
		e.tally.OutOfOrder++
		e.recordViolation(fmt.Errorf("#%s: readers received different messages with sequence %d", r.Name, seq))
	default:
		r.origins[at] = from
		if from.sender != externalSender {
			e.recordSequence(e.senders[from.sender-1], from.n, seq)
		}
	}
	return true
}

// recordSequence records the sequence under which a sender's message was first received.
func (e *engine) recordSequence(sp *sender, n uint32, seq uint64) {
	switch sp.order.Put(int(n), seq, &e.tally) {
	case checker.Again:
		e.recordViolation(fmt.Errorf("#%s: message %d of sender %d has two sequence numbers, %d and %d", sp.subscription.room.Name, n, sp.id, sp.order[n-1], seq))
	case checker.Late:
		e.recordViolation(fmt.Errorf("#%s: message %d of sender %d is out of order, at sequence %d", sp.subscription.room.Name, n, sp.id, seq))
	}
}

// acceptUnnumbered checks a message's number against the last one that this reader received from the same sender. It
// returns false for a duplicate.
func (s *subscription) acceptUnnumbered(e *engine, sp *sender, n uint32) bool {
	s.addSenders(sp.index+1, s.joined)
	return s.advance(e, &s.bySender[sp.index], sp, uint64(n))
}

// advance adds message n to the stream of the room or of one sender. It returns false for a duplicate.
func (s *subscription) advance(e *engine, of *checker.Stream, sp *sender, n uint64) bool {
	last := of.Last()
	place := of.Take(n, &e.tally)
	if place == checker.Next || place == checker.Late { // A late message needs no report: it was reported as missing when it was skipped.
		return true
	}
	what := fmt.Sprintf("received sequence %d after sequence %d", n, last)
	if sp != nil {
		what = fmt.Sprintf("received message %d of sender %d after that sender's message %d", n, sp.id, last)
	}
	if place == checker.Again {
		e.recordViolation(fmt.Errorf("#%s: duplicate message: %s", s.room.Name, what))
		return false
	}
	e.recordViolation(fmt.Errorf("#%s: messages lost or out of order: %d; %s", s.room.Name, n-last-1, what))
	return true
}

// addSenders extends bySender to the given length. If fromFirst is set, the senders started after the reader joined,
// so the reader must receive their first messages.
func (s *subscription) addSenders(count int, fromFirst bool) {
	for len(s.bySender) < count {
		var stream checker.Stream
		if fromFirst {
			stream = checker.From(1)
		}
		s.bySender = append(s.bySender, stream)
	}
}

// undelivered counts the outstanding acknowledgements and deliveries.
func (e *engine) undelivered() (n int64) {
	for _, r := range e.rooms {
		top := r.base + uint64(len(r.origins))
		for _, sp := range r.senders {
			n += int64(sp.sent - sp.acked)
		}
		for _, s := range r.subscriptions {
			switch {
			case !s.joined || s.leaving:
			case e.numbered:
				n += int64(top - s.stream.Last())
			default:
				for _, sp := range r.senders {
					switch {
					case sp.index >= len(s.bySender):
						n += int64(sp.sent)
					case s.bySender[sp.index].Begun():
						n += int64(sp.sent) - int64(s.bySender[sp.index].Last())
					}
				}
			}
		}
	}
	return n
}
