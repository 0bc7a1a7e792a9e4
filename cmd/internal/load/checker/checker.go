package checker

import (
	"fmt"
	"slices"
	"time"

	"positivity-exchange/comms"
)

// Options configures a Checker.
type Options struct {
	// PartitionOf maps a room to its partition; rooms of one partition share epochs. If it is nil, each room has its
	// own epochs.
	PartitionOf func(room string) int
	// Foreign reports whether an author is outside the test, such as a real user in the same rooms. Such messages may
	// be edited, so only their sequences and epochs are checked. Nil means that there are no such authors.
	Foreign func(author string) bool
	// MinSends and MinMoves are the minimum numbers of messages and room moves for a valid run. Zero means 1,
	// and a negative value means no minimum.
	MinSends, MinMoves int
}

// maxListed is how many breaches are listed per invariant and room. The rest are only counted.
const maxListed = 3

// Report is the result of checking a history.
type Report struct {
	Breaches []Breach // the first few violations per invariant and room
	Breached int      // total number of violations, including those omitted from Breaches

	Tally
	Missing                               int64 // acknowledged messages absent from the final history
	Lines, Rooms                          int
	Repeated, Refused, Unknown, Unsettled int
	Moves, Redirects, Disconnects         int
	Events                                []Occurrence  // faults and room moves
	maxSendDelay                          time.Duration // longest delay between a message's due time and its sending
	samples                               map[string][]latencySample
	owners                                map[string][]Occurrence // by room, the successive shards that served it, starting with the first
}

// Occurrence is a fault, or a room's move to another owner.
type Occurrence struct {
	Name string // name of the fault; "" for a move
	Room string // the room that moved
	Code string // a fault's target, or the new owner
	Line int
	At   int64
	Over int64 // when a fault was healed; otherwise equal to At
}

// Checker checks the events of one run, which must be added in order. It is not safe for concurrent use; see History.
type Checker struct {
	opts   Options
	report Report
	rooms  map[string]*room
	owners map[ownership]owner
	count  map[string]int // breaches by invariant and room
	line   int
}

type ownership struct {
	of    any // what is owned: a partition number or a room name
	epoch uint64
}

type owner struct {
	who  string
	line int
}

// New returns an empty Checker.
func New(opts Options) *Checker {
	return &Checker{opts: opts, rooms: map[string]*room{}, owners: map[ownership]owner{}, count: map[string]int{}}
}

func (c *Checker) breach(invariant, room string, lines []int, format string, args ...any) {
	c.report.Breached++
	key := invariant + " " + room
	if c.count[key]++; c.count[key] > maxListed {
		return
	}
	slices.Sort(lines)
	lines = slices.Compact(lines)
	if len(lines) > 0 && lines[0] == 0 {
		lines = lines[1:]
	}
	c.report.Breaches = append(c.report.Breaches, Breach{Invariant: invariant, Room: room, Lines: lines, Text: fmt.Sprintf(format, args...)})
}

func (c *Checker) room(name string) *room {
	r := c.rooms[name]
	if r == nil {
		r = &room{name: name, sends: map[message]*sentMessage{}, orders: map[string]*Order{}, records: map[uint64]*record{}, readers: map[string]*reader{}}
		c.rooms[name] = r
	}
	return r
}

// Add checks the next event.
func (c *Checker) Add(e Event) {
	c.line++
	if e.Kind == Fault || e.Kind == Heal {
		c.recordFaultEvent(e)
		return
	}
	r := c.room(e.Room)
	if (e.Kind == Deliver || e.Kind == Final) && c.opts.Foreign != nil && c.opts.Foreign(e.Author) {
		e.Author, e.ID, e.Hash = externalAuthor, "", 0
	}
	switch e.Kind {
	case Send:
		c.send(r, e)
	case Ack:
		c.ack(r, e)
	case Error, Unknown:
		c.recordFailedSend(r, e)
	case Deliver:
		c.deliver(r, e)
	case Joined:
		c.joined(r, e)
	case Redirect:
		c.report.Redirects++
	case Disconnect:
		c.report.Disconnects++
	case Cut:
		c.breach(I1, r.name, []int{c.line}, "%s was notified that storage lost the records after sequence %d", e.Who, e.Seq)
		if at := r.reader(e.Who); at.Last() > e.Seq { // The shard reuses the lost sequence numbers, so rewind the reader.
			at.Stream = From(e.Seq + 1)
		}
	case Keeps:
		r.retention = int64(e.Seq) * int64(time.Millisecond) // For this event kind, Seq holds the retention period in ms.
	case Removed:
		c.checkExpirySkip(r, e)
	case End:
		r.reader(e.Who).endLine = c.line
	case Final:
		c.observe(r, e).finalLine = c.line
		if want := r.newest() + 1; e.Seq != want && !(r.retention > 0 && len(r.final) == 0) {
			c.breach(I3, r.name, []int{c.line}, "the stored history has sequence %d where sequence %d was expected", e.Seq, want)
		}
		// Record the stored message as this event reports it, even if earlier events disagree.
		r.final = append(r.final, &record{seq: e.Seq, epoch: e.Epoch, message: message{e.Author, e.ID}, hash: e.Hash, line: c.line, finalLine: c.line})
	case Read:
		r.readLine, r.readAt, r.readBackLength = c.line, e.Time, e.Seq
		c.findMissing(r)
	case Reread:
		c.beginReread(r)
	case Forget:
		c.forget(r, e.Seq)
	}
}

func (c *Checker) send(r *room, e Event) {
	key := message{e.Who, e.ID}
	if s := r.sends[key]; s != nil {
		c.report.Repeated++
		s.resent = s.resent || s.ackLine == 0
		return
	}
	c.report.Sent++
	due := e.Due
	if due == 0 {
		due = e.Time
	}
	c.report.maxSendDelay = max(c.report.maxSendDelay, time.Duration(e.Time-due))
	order := r.orders[e.Who]
	if order == nil {
		order = &Order{}
		r.orders[e.Who] = order
	}
	*order = append(*order, 0)
	r.sends[key] = &sentMessage{line: c.line, at: e.Time, n: len(*order), hash: e.Hash, highestSeqAtSend: r.highestSeq, highestSeqLine: r.highestSeqLine, due: due}
}

func (c *Checker) ack(r *room, e Event) {
	s := r.sends[message{e.Who, e.ID}]
	e.Author = e.Who
	switch {
	case s == nil:
		c.breach(I2, r.name, []int{c.line}, "%s received an acknowledgement for message %s, but never sent that message", e.Who, e.ID)
		return
	case s.failLine != 0:
		c.breach(I2, r.name, []int{s.line, s.failLine, c.line}, "message %s from %s was permanently rejected and then acknowledged", e.ID, e.Who)
	case s.ackLine != 0 && s.ackSeq != e.Seq:
		c.breach(I2, r.name, []int{s.line, s.ackLine, c.line}, "message %s from %s was acknowledged with sequence %d, and with sequence %d when it was resent", e.ID, e.Who, s.ackSeq, e.Seq)
	case e.Hash != 0 && e.Hash != s.hash:
		c.breach(I1, r.name, []int{s.line, c.line}, "message %s from %s was acknowledged with content that differs from what was sent", e.ID, e.Who)
	}
	if s.ackLine == 0 {
		c.report.Acknowledged++
		s.ackLine, s.ackSeq = c.line, e.Seq
		r.acked++
		r.lastDue = max(r.lastDue, s.due)
		if !s.resent {
			r.samples = append(r.samples, latencySample{due: s.due, took: e.Time - s.due, line: c.line})
		}
	}
	e.Hash = s.hash
	c.observe(r, e)
	r.recordSeen(e.Seq, c.line)
}

func (c *Checker) recordFailedSend(r *room, e Event) {
	s := r.sends[message{e.Who, e.ID}]
	switch {
	case s == nil:
		c.breach(Run, r.name, []int{c.line}, "message %s from %s is recorded as failed, but was never sent", e.ID, e.Who)
	case e.Kind == Unknown:
		c.report.Unknown++
		s.unknownLine = c.line
	default:
		c.report.Refused++
		s.failLine = c.line
		if s.ackLine != 0 && !r.mayHaveExpired(s, e.Time) { // A shard may reject the resend of a message that has expired.
			c.breach(I2, r.name, []int{s.line, s.ackLine, c.line}, "message %s from %s was acknowledged and then permanently rejected", e.ID, e.Who)
		}
	}
}

func (c *Checker) deliver(r *room, e Event) {
	if e.Author == externalAuthor {
		c.report.Foreign++
	} else {
		c.report.Delivered++
	}
	rec := c.observe(r, e)
	if rec.delivered == 0 {
		rec.delivered = c.line
	}
	r.recordSeen(e.Seq, c.line)
	at := r.reader(e.Who)
	last := at.Last()
	if at.Take(e.Seq, &c.report.Tally) != Next {
		c.breach(I3, r.name, []int{at.line, c.line}, "%s received sequence %d directly after sequence %d", e.Who, e.Seq, last)
	}
	at.line = c.line
}

// joined records the room's owner and the reader's position.
func (c *Checker) joined(r *room, e Event) {
	at := r.reader(e.Who)
	if !at.Begun() {
		at.Stream, at.line = From(e.Seq+1), c.line
	} else if e.Seq != at.Last() {
		c.breach(I3, r.name, []int{at.line, c.line}, "%s had received records up to sequence %d, but resumed after sequence %d", e.Who, at.Last(), e.Seq)
	}
	if e.Epoch == 0 || e.Owner == "" {
		return
	}
	key := c.ownership(r, e.Epoch)
	if was, ok := c.owners[key]; !ok {
		c.owners[key] = owner{e.Owner, c.line}
	} else if was.who != e.Owner {
		c.breach(I6, r.name, []int{was.line, c.line}, "epoch %d has two owners, %s and %s", e.Epoch, was.who, e.Owner)
	}
	if e.Epoch > r.epoch {
		now := Occurrence{Room: r.name, Code: e.Owner, Line: c.line, At: e.Time, Over: e.Time}
		if r.owner != "" && r.owner != e.Owner {
			c.report.Moves++
			c.report.Events = append(c.report.Events, now)
		}
		if r.owner != e.Owner {
			r.ownerChanges = append(r.ownerChanges, now)
		}
		r.epoch, r.owner = e.Epoch, e.Owner
	}
}

// ownership returns the key that identifies a room's ownership in an epoch.
func (c *Checker) ownership(r *room, epoch uint64) ownership {
	if c.opts.PartitionOf != nil {
		return ownership{c.opts.PartitionOf(r.name), epoch}
	}
	return ownership{r.name, epoch}
}

// observe compares a record with earlier observations of its sequence or, the first time, with what was sent.
func (c *Checker) observe(r *room, e Event) *record {
	rec := r.records[e.Seq]
	now := record{seq: e.Seq, epoch: e.Epoch, message: message{e.Author, e.ID}, hash: e.Hash, line: c.line}
	if s := r.sends[now.message]; e.Hash == Hash(comms.DeletedWords) && r.mayHaveExpired(s, e.Time) {
		now.hash = s.hash
	}
	if rec == nil {
		rec = &now
		r.records[e.Seq] = rec
		if rec.author != externalAuthor {
			c.checkNewRecord(r, rec)
		}
		return rec
	}
	if rec.epoch != now.epoch || rec.message != now.message || rec.hash != now.hash {
		c.breach(I4, r.name, []int{rec.line, c.line}, "sequence %d was seen as two different records: %s and %s", e.Seq, rec, &now)
	}
	return rec
}

// checkNewRecord checks a record that is seen for the first time.
func (c *Checker) checkNewRecord(r *room, rec *record) {
	s := r.sends[rec.message]
	if r.isExpiryNotice(rec) {
		return
	}
	if s == nil {
		c.breach(I2, r.name, []int{rec.line}, "sequence %d holds %s, which was never sent to this room", rec.seq, rec)
		return
	}
	if rec.hash != s.hash {
		c.report.Altered++
		c.breach(I1, r.name, []int{s.line, rec.line}, "the content at sequence %d differs from message %s as %s sent it", rec.seq, rec.id, rec.author)
	}
	if rec.seq <= s.highestSeqAtSend {
		c.breach(I5, r.name, []int{s.highestSeqLine, s.line, rec.line}, "message %s from %s was sent after a client had seen sequence %d, but has sequence %d, which is not higher", rec.id, rec.author, s.highestSeqAtSend, rec.seq)
	}
	switch r.orders[rec.author].Put(s.n, rec.seq, &c.report.Tally) {
	case Again:
		c.breach(I2, r.name, []int{s.line, s.placedLine, rec.line}, "message %s from %s is stored twice, the second time at sequence %d", rec.id, rec.author, rec.seq)
	case Late:
		c.breach(I4, r.name, []int{s.line, rec.line}, "message %s from %s has sequence %d, which breaks the order in which that user sent messages", rec.id, rec.author, rec.seq)
	}
	s.placedLine = rec.line
}

func (c *Checker) recordFaultEvent(e Event) {
	if e.Kind == Fault {
		c.report.Events = append(c.report.Events, Occurrence{Name: e.Who, Code: e.Code, Line: c.line, At: e.Time, Over: e.Time})
		return
	}
	for i := len(c.report.Events) - 1; i >= 0; i-- {
		if o := &c.report.Events[i]; o.Name == e.Who && o.Over == o.At {
			o.Over = e.Time
			return
		}
	}
	c.breach(Run, "", []int{c.line}, "the injected fault %q is recorded as ended, but not as started", e.Who)
}
