package jetstreamlog

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"strings"

	"github.com/nats-io/nats.go"

	"positivity-exchange/shard/roomlog"
)

// NATS sends every read from a leader (STREAM.MSG.GET) to all servers, and all except the leader discard it. If every node
// polled that way, each server's idle load would grow with the size of the cluster. A publish reaches only the leader, and
// its rejection names the subject's newest stream sequence. Polls therefore publish with a condition that cannot hold.

// impossibleSeq is a stream sequence that no stream reaches.
const impossibleSeq = math.MaxInt64 / 2

// pollNewestSeq returns the stream sequence of a subject's newest message, or 0 if it has none. It stores nothing, and does
// not retry. If ok is false, as during an election or a write to the subject, the caller must read the message instead.
func (l *Log) pollNewestSeq(ctx context.Context, stream, subject string) (streamSeq uint64, ok bool) {
	ctx, cancel := l.beginRequest(ctx, stream)
	defer cancel()
	m := nats.NewMsg(subject)
	expectNewest(m, subject, impossibleSeq)
	reply, err := l.request(ctx, m)
	var ack publishAck
	if err != nil || json.Unmarshal(reply.Data, &ack) != nil || ack.Error == nil {
		return 0, false
	}
	namesSeq := ack.Error.ErrorCode == codeStale && strings.HasPrefix(ack.Error.Description, wrongSequencePrefix)
	return conflictingSeq(ack.Error), namesSeq
}

// polledHead is a result of Newest.
type polledHead struct {
	subject   string
	streamSeq uint64
	at        roomlog.Position
	err       error // nil or roomlog.ErrNoRoom
}

// Newest implements roomlog.Poller. It remembers the result for one room, and reads that room's head again only if the room
// has changed or a poll has failed.
func (l *Log) Newest(ctx context.Context, partition int, room string) (roomlog.Position, error) {
	p, err := l.stateOf(partition)
	if err != nil {
		return roomlog.Position{}, err
	}
	ctx, done, err := l.calls.begin(ctx, readTimeout)
	if err != nil {
		return roomlog.Position{}, err
	}
	defer done()
	subject := roomSubject(p, room)
	if last := l.lastPolled.Load(); last != nil && last.subject == subject {
		if streamSeq, ok := l.pollNewestSeq(ctx, p.stream, subject); ok && streamSeq == last.streamSeq {
			return last.at, last.err
		}
	}
	l.lastPolled.Store(nil)
	at, streamSeq, err := l.roomHead(ctx, p, room)
	isKnown := err == nil || errors.Is(err, roomlog.ErrNoRoom)
	if isKnown && validRoom(room) {
		l.lastPolled.Store(&polledHead{subject: subject, streamSeq: streamSeq, at: at, err: err})
	}
	return at, err
}
