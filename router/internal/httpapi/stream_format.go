package httpapi

import (
	"encoding/json"
	"fmt"
	"time"

	"positivity-exchange/comms"
)

// streamFormat encodes the objects that px tail --json prints, as lines or as server-sent events. It implements
// relay.Format.
type streamFormat struct{ sse bool }

// AppendRecord implements relay.Format.
func (f streamFormat) AppendRecord(to []byte, room string, r comms.Record) []byte {
	return appendObject(to, r.Object(room), f.sse)
}

// Removed implements relay.Format.
func (f streamFormat) Removed(room string, upTo uint64) []byte {
	return appendObject(nil, removedObject(room, upTo), f.sse)
}

// KeepAlive implements relay.Format. It returns an empty line, or an SSE comment.
func (f streamFormat) KeepAlive() string {
	if f.sse {
		return ":\n\n"
	}
	return "\n"
}

// Terminator implements relay.Format.
func (f streamFormat) Terminator() string {
	if f.sse {
		return "\n\n"
	}
	return "\n"
}

// appendObject appends an object as a line, or as a server-sent event.
func appendObject(to []byte, o comms.RecordObject, sse bool) []byte {
	text, err := json.Marshal(o)
	if err != nil {
		panic(err) // the object contains only strings and numbers
	}
	if sse {
		return append(append(append(to, "id: "+o.Pos+"\ndata: "...), text...), "\n\n"...)
	}
	return append(append(to, text...), '\n')
}

// startEvent returns the first server-sent event of a stream, whose ID is the position after which the stream begins.
// The event has a data field because some clients ignore the ID of an event without data, and would reconnect with no
// position. It has its own event type so that clients' message handlers do not receive it.
func startEvent(room string, after comms.Position) []byte {
	start := comms.RecordObject{Kind: "start", Room: room, Seq: after.Seq, Epoch: after.Epoch, Pos: after.String(), Time: time.Now().UnixMilli()}
	return appendObject([]byte("event: start\n"), start, true)
}

// gapObject returns the JSON object that tells an HTTP reader about a gap in the room's records. The stream continues
// after the position at, and why explains the gap.
func gapObject(room string, at comms.Position, why string) comms.RecordObject {
	return comms.RecordObject{Kind: "cut", Room: room, Seq: at.Seq, Epoch: at.Epoch, Pos: at.String(), Time: time.Now().UnixMilli(), Content: why}
}

// removedObject returns the JSON object that tells an HTTP reader that retention has removed the records up to upTo.
func removedObject(room string, upTo uint64) comms.RecordObject {
	return gapObject(room, comms.Position{Seq: upTo}, fmt.Sprintf("the messages up to #%d are removed", upTo))
}
