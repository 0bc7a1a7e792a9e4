package router

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/fanout"
)

// feed is a room as its readers get it by HTTP: the objects that px tail --json prints, a line each, or as
// server-sent events. Each record is encoded once for all. It implements fanout.Source.
type feed struct {
	*audience
	events bool           // it has server-sent events
	ring   *fanout.Ring   // numbered by the records' sequences
	newest comms.Position // of the ring's newest record
	gate   *tokenGate     // nil if the feed is for anonymous readers
	early  []*reader      // have read on elsewhere: they wait for a record that this router has yet to get
	rested comms.Position // audience.head at the last call of rest
}

// feedOf returns the room's feed of a form, for readers with or without tokens. Only relay.run calls it.
func (a *audience) feedOf(events, tokens bool) *feed {
	for _, f := range a.feeds {
		if f.events == events && (f.gate != nil) == tokens {
			return f
		}
	}
	f := &feed{audience: a, events: events, newest: a.head}
	if tokens {
		f.gate = &tokenGate{feed: f, readers: map[*reader]struct{}{}}
	}
	end := "\n"
	if events {
		end = "\n\n"
	}
	f.ring = a.relay.router.pool.NewRingOf(end, a.head.Seq, f)
	a.feeds = append(a.feeds, f)
	return f
}

// hear passes a record on, through the gate if the feed has one.
func (f *feed) hear(r comms.Record) {
	if f.gate != nil {
		f.gate.hold(r)
	} else {
		f.publish(r)
	}
}

// publish gives a record to the readers.
func (f *feed) publish(r comms.Record) {
	var event []byte
	if f.ring.Members() > 0 {
		event = f.encode(nil, r)
	}
	f.ring.Append(r.Seq, event)
	f.newest = positionOf(r)
	early := f.early
	f.early = nil
	for _, l := range early {
		f.admit(l)
	}
}

// admit lets a reader have the records after those that it has.
func (f *feed) admit(l *reader) {
	if l.after.Seq > f.newest.Seq {
		f.early = append(f.early, l)
		return
	}
	l.out.Attach(f.ring, l.after.Seq, nil)
	l.out.Flush()
}

// encode appends a record as readers get it.
func (f *feed) encode(to []byte, r comms.Record) []byte {
	if r.Kind == "" { // it came with a later version, and shows nothing
		return append(to, f.beat()...)
	}
	return appendObject(to, r.Object(f.room), f.events)
}

// appendObject appends an object as a line, or as a server-sent event.
func appendObject(to []byte, o comms.RecordObject, event bool) []byte {
	text, err := json.Marshal(o)
	if err != nil {
		panic(err) // it has nothing but texts and numbers
	}
	if event {
		return append(append(append(to, "id: "+o.Pos+"\ndata: "...), text...), "\n\n"...)
	}
	return append(append(to, text...), '\n')
}

// startEvent returns the first server-sent event of a stream that begins after a position. It has data because some
// clients ignore the id of an event without any, and would reconnect with no position. It has its own type so that
// handlers of messages do not get it.
func startEvent(room string, after comms.Position) []byte {
	start := comms.RecordObject{Kind: "start", Room: room, Seq: after.Seq, Epoch: after.Epoch, Pos: after.String(), Time: time.Now().UnixMilli()}
	return appendObject([]byte("event: start\n"), start, true)
}

// cutObject tells a reader why the room goes on after a position.
func cutObject(room string, at comms.Position, why string) comms.RecordObject {
	return comms.RecordObject{Kind: "cut", Room: room, Seq: at.Seq, Epoch: at.Epoch, Pos: at.String(), Time: time.Now().UnixMilli(), Content: why}
}

// removedObject tells a reader who lacks some records that those up to a sequence are removed.
func removedObject(room string, upTo uint64) comms.RecordObject {
	return cutObject(room, comms.Position{Seq: upTo}, fmt.Sprintf("the messages up to #%d are removed", upTo))
}

// beat is what readers get while nothing is said, so that neither they nor proxies take the connection for
// broken: an empty line, or a comment.
func (f *feed) beat() string {
	if f.events {
		return ":\n\n"
	}
	return "\n"
}

// rest releases memory if nothing was said for a while, and tells the readers that the room is only silent.
func (f *feed) rest() {
	if f.rested == f.head {
		f.ring.Forget()
	}
	f.rested = f.head
	f.ring.Notice([]byte(f.beat()))
	f.noteChange()
}

// Records implements fanout.Source.
func (f *feed) Records(ctx context.Context, after, upTo uint64, maxBytes int) (events []byte, last uint64, err error) {
	removed := func(upTo uint64) []byte { return appendObject(nil, removedObject(f.room, upTo), f.events) }
	return f.past.encoded(ctx, after, upTo, maxBytes, f.encode, removed)
}

// Snapshot implements fanout.Source. Whoever has missed comments has missed nothing.
func (f *feed) Snapshot() []byte { return nil }

// GiveUp implements fanout.Source. The reader comes back with the position of the last record that it has got.
func (f *feed) GiveUp(o *fanout.Outlet, err error) {
	room, why := logWords(f.room, err)
	f.relay.router.logger.Warn("a reader by HTTP who is behind is disconnected, as the room's owner does not give what is missing", "room", room, "err", why)
	o.Close(nil, 0)
}
