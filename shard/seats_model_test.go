package shard_test

import (
	"slices"
	"strings"
	"testing"
)

// This file models how seats prevent duplicate messages from relayed clients.
//
// A router may freeze while it holds a client's messages. The client abandons the connection, joins through another
// router and resends them there. Later the first router resumes and forwards its old copies. The partition owner
// deduplicates only against the room's newest messages, and by then the originals may have left that window.
//
// The owner therefore issues a seat for each join, with these rules:
//
//  1. A new seat ends the previous seat of the same user and client.
//  2. A message carries the seat that its connection had when the router forwarded it. The owner rejects messages
//     whose seat has ended.
//  3. A router answers a join only after the owner has issued the seat.
//  4. When the room moves, all seats end. Routers do not renew the seats of px clients. They make the clients rejoin
//     and resend their unacknowledged messages.
//
// The tests explore every interleaving of one client, two routers and the successive owners.

// design selects the protocol rules to omit. The zero value is the real protocol.
type design struct {
	acceptsEndedSeats bool // omit rules 1 and 2
	answersEarly      bool // omit rule 3
	renewsSeats       bool // omit rule 4
}

// bounds limits how often each event can happen in a search.
type bounds struct {
	messages   uint8 // messages that the client sends
	reconnects uint8 // times the client abandons its connection for the other router
	moves      uint8 // ownership changes
	breaks     uint8 // times a router loses its connection to the owner
	floods     uint8 // times other users' messages overflow the dedup window
}

// modelState is one state of the model.
type modelState struct {
	left   bounds // remaining events; messages is not decremented
	client clientState
	conns  [3]conn // the client's successive connections, alternating between routers
	links  [2]link // by router

	log    [6]uint8 // the client's stored messages; 0 is an empty slot
	recent set      // messages in the owner's dedup window
	seat   uint8    // the client's seat; 0 if none
	seats  uint8    // seats issued so far
}

// clientState tracks the client's connection and the progress of its messages.
type clientState struct {
	conn     uint8 // index of the current connection
	joined   bool  // the join on that connection was answered
	sent     set   // sent since that join
	everSent set   // sent at least once
	acked    set   // acknowledged
}

// conn is a client's connection to a router, and the router's state for it.
type conn struct {
	lines queue // not yet read by the router
	asked bool  // a seat request is pending
	seat  uint8 // 0 if none
}

// link is a router's connection to the owner.
type link struct {
	lines queue // not yet read by the owner
	late  queue // left on the previous, broken connection; the owner still reads them
	dead  bool  // the room has moved, and the router has not noticed yet
}

// line is a join or a message.
type line struct {
	message uint8 // message number from 1, or 0 for a join
	again   bool  // the client has sent this message before
	conn    uint8 // index of the client connection
	seat    uint8 // attached by the router
}

// queue holds lines, the oldest first.
type queue struct {
	lines [6]line
	n     uint8
}

func (q *queue) push(l line) { q.lines[q.n] = l; q.n++ }

func (q *queue) pop() (first line) {
	first = q.lines[0]
	copy(q.lines[:], q.lines[1:])
	q.lines[len(q.lines)-1] = line{}
	q.n--
	return first
}

// set is a set of messages.
type set uint8

func (s set) has(message uint8) bool { return s&(1<<message) != 0 }
func (s set) with(message uint8) set { return s | 1<<message }

// owner returns the link of the router that serves a client connection.
func (w *modelState) owner(conn int) *link { return &w.links[conn%len(w.links)] }

// rejoin clears the router's state for connection k. If the client still uses that connection, it rejoins.
func (w *modelState) rejoin(k int) {
	w.conns[k].seat, w.conns[k].asked = 0, false
	if int(w.client.conn) == k {
		w.client.joined, w.client.sent = false, 0
		w.conns[k].lines.push(line{})
	}
}

// steps calls next with each successor of w.
func (d design) steps(w modelState, next func(what string, after modelState)) {
	d.clientSteps(w, next)
	for k := range w.conns {
		if w.conns[k].lines.n > 0 {
			d.routerReads(w, k, next)
		}
	}
	for x := range w.links {
		if w.links[x].dead {
			d.routerNotices(w, x, next)
			continue
		}
		if w.links[x].lines.n > 0 {
			w := w
			l := w.links[x].lines.pop()
			d.ownerReads(w, l, false, next)
		}
		if w.links[x].late.n > 0 {
			w := w
			l := w.links[x].late.pop()
			d.ownerReads(w, l, true, next)
		}
		if w.left.breaks > 0 {
			w := w
			w.left.breaks--
			w.links[x] = link{late: w.links[x].lines}
			d.routerNotices(w, x, next)
		}
	}
	if w.left.floods > 0 && w.recent != 0 {
		w := w
		w.left.floods--
		w.recent = 0
		next("others say much", w)
	}
	if w.left.moves > 0 {
		w := w
		w.left.moves--
		w.seat = 0
		for x := range w.links {
			w.links[x] = link{dead: true}
		}
		next("the room gets another owner", w)
	}
}

func (d design) clientSteps(w modelState, next func(string, modelState)) {
	if w.left.reconnects > 0 {
		w := w
		w.left.reconnects--
		w.client.conn++
		w.client.joined, w.client.sent = false, 0
		w.conns[w.client.conn].lines.push(line{})
		next("the client gives its connection up and joins through the other router", w)
	}
	if !w.client.joined {
		return
	}
	for _, m := range w.log {
		if m != 0 && !w.client.acked.has(m) {
			w := w
			w.client.acked = w.client.acked.with(m)
			next("the client hears "+digit(m), w)
			break
		}
	}
	lines := &w.conns[w.client.conn].lines
	for m := uint8(1); m <= w.left.messages; m++ {
		if w.client.acked.has(m) || w.client.sent.has(m) {
			continue
		}
		if lines.n < 3 {
			lines.push(line{message: m, again: w.client.everSent.has(m)})
			w.client.sent, w.client.everSent = w.client.sent.with(m), w.client.everSent.with(m)
			next("the client says "+digit(m), w)
		}
		break
	}
}

// routerReads lets a router read the next line of a client's connection.
func (d design) routerReads(w modelState, k int, next func(string, modelState)) {
	c, owner := &w.conns[k], w.owner(k)
	if c.asked && c.lines.lines[0].message != 0 || owner.lines.n > 3 {
		return // retry in a later step
	}
	l := c.lines.pop()
	l.conn, l.seat = uint8(k), c.seat
	what := "a router passes a message on"
	switch {
	case l.message == 0:
		what = "a router asks the owner for a seat"
		c.asked, l.seat = true, 0
		if d.answersEarly && int(w.client.conn) == k {
			w.client.joined = true
		}
	case c.seat == 0:
		next("a router drops a message from before the join", w)
		return
	}
	if !owner.dead {
		owner.lines.push(l)
	}
	next(what, w)
}

// routerNotices lets a router notice that its connection has ended, or that the room has
// another owner.
func (d design) routerNotices(w modelState, x int, next func(string, modelState)) {
	w.links[x].dead = false
	for k := x; k < len(w.conns); k += len(w.links) {
		c := &w.conns[k]
		switch {
		case d.renewsSeats && c.seat != 0:
			c.seat, c.asked = 0, true
			w.links[x].lines.push(line{conn: uint8(k)})
		case c.seat != 0 || c.asked:
			w.rejoin(k)
		}
	}
	next("a router connects anew to the owner", w)
}

// ownerReads lets the owner read a line from a router. If late is set, the line's connection has broken and the
// response is lost.
func (d design) ownerReads(w modelState, l line, late bool, next func(string, modelState)) {
	switch {
	case l.message == 0:
		for k := range w.conns {
			if w.seat != 0 && w.conns[k].seat == w.seat {
				w.rejoin(k)
			}
		}
		w.seats++
		w.seat = w.seats
		if late {
			next("the owner gives a seat for a join that came late", w)
			return
		}
		w.conns[l.conn].seat, w.conns[l.conn].asked = w.seat, false
		if w.client.conn == l.conn {
			w.client.joined = true
		}
		next("the owner gives a seat", w)
	case l.seat != w.seat && !d.acceptsEndedSeats:
		next("the owner refuses a message whose seat has ended", w)
	case w.recent.has(l.message), l.again && slices.Contains(w.log[:], l.message):
		next("the owner knows the message", w)
	default:
		w.log[slices.Index(w.log[:], 0)] = l.message
		w.recent = w.recent.with(l.message)
		next("the owner stores "+digit(l.message), w)
	}
}

func digit(message uint8) string { return string('0' + rune(message)) }

// violation returns the invariant that w violates, or "".
func (w *modelState) violation() string {
	var seen set
	last := uint8(0)
	for _, m := range w.log {
		switch {
		case m == 0:
			return ""
		case seen.has(m):
			return "stored twice"
		case m < last:
			return "out of order"
		}
		seen, last = seen.with(m), m
	}
	return ""
}

// search explores all states within the bounds. It returns their number, and the shortest trace to each violation.
func (d design) search(b bounds) (states int, violations map[string]string) {
	type reached struct {
		modelState
		before int // index of the predecessor
		what   string
	}
	start := modelState{left: b}
	start.conns[0].lines.push(line{})
	all, known := []reached{{modelState: start}}, map[modelState]struct{}{start: {}}
	violations = map[string]string{}
	for i := 0; i < len(all); i++ {
		w := all[i].modelState
		violation := w.violation()
		if violation == "" {
			next := 0
			d.steps(w, func(what string, after modelState) {
				next++
				if _, is := known[after]; !is {
					known[after] = struct{}{}
					all = append(all, reached{after, i, what})
				}
			})
			if next == 0 && w.client.acked != 1<<(b.messages+1)-2 {
				violation = "lost"
			}
		}
		if violation != "" && violations[violation] == "" {
			var trace []string
			for at := i; at > 0; at = all[at].before {
				trace = append(trace, all[at].what)
			}
			slices.Reverse(trace)
			violations[violation] = strings.Join(trace, "; ")
		}
	}
	return len(all), violations
}

func TestSeatModelStoresMessagesOnceInOrder(t *testing.T) {
	t.Parallel()
	for name, b := range map[string]bounds{
		"one change of owner, two connections given up":            {messages: 2, reconnects: 2, moves: 1, floods: 1},
		"two changes of owner, one connection given up":            {messages: 2, reconnects: 1, moves: 2, floods: 1},
		"a broken connection of a router, one connection given up": {messages: 2, reconnects: 1, moves: 1, breaks: 1, floods: 1},
		"three messages": {messages: 3, reconnects: 1, moves: 1, floods: 1},
	} {
		t.Run(name, func(t *testing.T) {
			states, violations := design{}.search(b)
			t.Logf("%d states", states)
			for violation, trace := range violations {
				t.Errorf("%s: %s", violation, trace)
			}
		})
	}
}

// TestSeatModelNeedsEveryRule omits one rule at a time, and expects a message to be stored twice.
func TestSeatModelNeedsEveryRule(t *testing.T) {
	for name, d := range map[string]design{
		"the owner takes messages whose seat has ended": {acceptsEndedSeats: true},
		"routers answer joins before the owner does":    {answersEarly: true},
		"routers renew the seats of px's clients":       {renewsSeats: true},
	} {
		t.Run(name, func(t *testing.T) {
			states, violations := d.search(bounds{messages: 1, reconnects: 1, moves: 1, floods: 1})
			if violations["stored twice"] == "" {
				t.Errorf("nothing is stored twice in %d states; wrong is %v", states, violations)
			}
			t.Logf("%d states: %s", states, violations["stored twice"])
		})
	}
}
