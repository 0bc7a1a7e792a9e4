package router

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/fanout"
)

// feed is a room's stream for HTTP readers: the objects that px tail --json prints, as lines or as server-sent
// events. Each record is encoded once for all readers. It implements fanout.Source.
type feed struct {
	*relayRoom
	sse      bool            // the format is server-sent events
	ring     *fanout.Ring    // numbered by the records' sequences
	newest   comms.Position  // position of the ring's newest record
	gate     *tokenGate      // nil if the feed is for anonymous readers
	ahead    []*streamReader // readers that are ahead of this router and wait for it to catch up
	idleHead comms.Position  // relayRoom.head at the last call of releaseIdle
}

// feedOf returns the room's feed for the given format and kind of reader, and creates it if necessary. Only relay.run
// calls it.
func (a *relayRoom) feedOf(events, tokens bool) *feed {
	for _, f := range a.feeds {
		if f.sse == events && (f.gate != nil) == tokens {
			return f
		}
	}
	f := &feed{relayRoom: a, sse: events, newest: a.head}
	if tokens {
		f.gate = &tokenGate{feed: f, readers: map[*streamReader]struct{}{}}
	}
	end := "\n"
	if events {
		end = "\n\n"
	}
	f.ring = a.relay.router.pool.NewRingOf(end, a.head.Seq, f)
	a.feeds = append(a.feeds, f)
	return f
}

// handleRecord publishes a record, through the gate if the feed has one.
func (f *feed) handleRecord(r comms.Record) {
	if f.gate != nil {
		f.gate.hold(r)
	} else {
		f.publish(r)
	}
}

// publish appends a record to the ring.
func (f *feed) publish(r comms.Record) {
	var event []byte
	if f.ring.Subscribers() > 0 {
		event = f.encode(nil, r)
	}
	f.ring.Append(r.Seq, event)
	f.newest = positionOf(r)
	early := f.ahead
	f.ahead = nil
	for _, l := range early {
		f.attach(l)
	}
}

// attach starts sending a reader the records after its position, or defers that until the feed has reached the
// position.
func (f *feed) attach(l *streamReader) {
	if l.after.Seq > f.newest.Seq {
		f.ahead = append(f.ahead, l)
		return
	}
	l.out.Attach(f.ring, l.after.Seq, nil)
	l.out.Flush()
}

// encode appends a record in the feed's format.
func (f *feed) encode(to []byte, r comms.Record) []byte {
	if r.Kind == "" { // unknown record kind from a newer version: send a keep-alive instead
		return append(to, f.keepAlive()...)
	}
	return appendObject(to, r.Object(f.room), f.sse)
}

// appendObject appends an object as a line, or as a server-sent event.
func appendObject(to []byte, o comms.RecordObject, event bool) []byte {
	text, err := json.Marshal(o)
	if err != nil {
		panic(err) // the object contains only strings and numbers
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

// cutObject returns the object that tells a reader of a gap: the stream continues after at, for the reason why.
func cutObject(room string, at comms.Position, why string) comms.RecordObject {
	return comms.RecordObject{Kind: "cut", Room: room, Seq: at.Seq, Epoch: at.Epoch, Pos: at.String(), Time: time.Now().UnixMilli(), Content: why}
}

// removedObject returns the object that tells a reader that retention has removed the records up to upTo.
func removedObject(room string, upTo uint64) comms.RecordObject {
	return cutObject(room, comms.Position{Seq: upTo}, fmt.Sprintf("the messages up to #%d are removed", upTo))
}

// keepAlive returns what an idle stream sends so that clients and proxies do not time out: an empty line, or an SSE
// comment.
func (f *feed) keepAlive() string {
	if f.sse {
		return ":\n\n"
	}
	return "\n"
}

// releaseIdle releases memory if the room has been idle, and sends the readers a keep-alive.
func (f *feed) releaseIdle() {
	if f.idleHead == f.head {
		f.ring.Invalidate()
	}
	f.idleHead = f.head
	f.ring.Notice([]byte(f.keepAlive()))
	f.markDirty()
}

// Records implements fanout.Source.
func (f *feed) Records(ctx context.Context, after, upTo uint64, maxBytes int) (events []byte, last uint64, err error) {
	removed := func(upTo uint64) []byte { return appendObject(nil, removedObject(f.room, upTo), f.sse) }
	return f.cache.encoded(ctx, after, upTo, maxBytes, f.encode, removed)
}

// Snapshot implements fanout.Source. The only notices are keep-alives, which need no replay.
func (f *feed) Snapshot() []byte { return nil }

// GiveUp implements fanout.Source. It disconnects the reader, which can resume from its last position.
func (f *feed) GiveUp(o *fanout.Writer, err error) {
	room, why := redactRoom(f.room, err)
	f.relay.router.logger.Warn("a reader by HTTP who is behind is disconnected, as the room's owner does not give what is missing", "room", room, "err", why)
	o.Close(nil, 0)
}
