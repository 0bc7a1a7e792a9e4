package jetstreamlog

import (
	"context"
	"math"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// deletedAtOnce is how many records of a closed room are deleted before their text is erased. With
// the list of what is to be erased, they make one batch: see maxBatch.
const deletedAtOnce = 900

// closedRooms returns the partition's closed rooms that still have their text.
func (l *Log) closedRooms(ctx context.Context, p *partitionState) (closed []roomlog.RoomInfo, err error) {
	for after := ""; ; {
		rooms, err := l.Rooms(ctx, p.number, after, pageMessages)
		if err != nil {
			return nil, err
		}
		for i := range rooms {
			if rooms[i].HasTextToErase() {
				closed = append(closed, rooms[i])
			}
		}
		if len(rooms) < pageMessages {
			return closed, nil
		}
		after = rooms[len(rooms)-1].Name
	}
}

// eraseRoom deletes what was said in a closed room, as if its owners had deleted each message, and
// erases it. The room's facts say so last: after an interruption the next call begins anew.
func (l *Log) eraseRoom(ctx context.Context, p *partitionState, epoch uint64, info roomlog.RoomInfo, cuts *purges) error {
	room := info.Name
	if !p.keepsAll {
		if err := l.clearNewest(ctx, p, epoch, room); err != nil {
			return err
		}
	}
	for next := max(info.First, 1); next > 0; {
		var err error
		if next, err = l.deleteSome(ctx, p, epoch, room, next); err != nil {
			return err
		}
		if err := l.eraseListed(ctx, p, epoch, cuts); err != nil {
			return err
		}
	}
	return l.clearDescription(ctx, p, epoch, room, info.First)
}

// clearNewest replaces the room's newest message if that has text. It cannot be erased like the
// others, since it tells where the room ends.
func (l *Log) clearNewest(ctx context.Context, p *partitionState, epoch uint64, room string) error {
	ctx, done, err := l.beginErasing(ctx, p, epoch)
	if err != nil {
		return err
	}
	defer done()
	messages, err := l.newestMessages(ctx, p, roomSubject(p, room))
	if err != nil {
		return err
	}
	newest := messages[roomSubject(p, room)]
	records, err := decodeRecords(room, newest)
	if err != nil {
		return err
	}
	var cleared []*roomlog.Record
	changes, factsAlone := false, true
	for _, r := range records {
		without := r.WithoutText()
		if r.Kind == roomlog.KindCreated { // after an import it may stand beside the newest record
			without.Content = ""
		}
		changes, factsAlone = changes || without != r, factsAlone && r.Kind == roomlog.KindSet && without == r
		cleared = append(cleared, &without)
	}
	if factsAlone {
		return nil // nearly always: the record that closed the room
	}
	at := newest.streamSeq
	if changes {
		m, err := encodeRecords(p, records[0].Epoch, cleared)
		if err != nil {
			return err
		}
		if err := l.publishAside(ctx, p, m); err != nil {
			return err
		}
		at = p.newestSeq
	}
	return l.eraseCopies(ctx, p, room, records[0].Seq, at)
}

// eraseCopies erases the messages before the one at a stream sequence that have its records, too.
// first is the first of these. An earlier call of clearNewest may have been interrupted before that.
func (l *Log) eraseCopies(ctx context.Context, p *partitionState, room string, first, at uint64) error {
	for from := uint64(1); ; {
		m, err := l.askLeader(ctx, p.stream, request{Seq: from, NextFor: roomSubject(p, room)})
		if err != nil || m.streamSeq >= at {
			return err
		}
		found, err := decodeSpan(m)
		if err == nil && found.first >= first {
			err = l.eraseMessage(ctx, p.stream, m.streamSeq)
		}
		if err != nil {
			return err
		}
		from = m.streamSeq + 1
	}
}

// deleteSome deletes what was said in a closed room from a sequence on, and returns the sequence to
// go on with; 0 at the end of the room.
func (l *Log) deleteSome(ctx context.Context, p *partitionState, epoch uint64, room string, from uint64) (next uint64, err error) {
	ctx, done, err := l.beginErasing(ctx, p, epoch)
	if err != nil {
		return 0, err
	}
	defer done()
	head, headAt, err := l.roomHead(ctx, p, room)
	if err != nil {
		return 0, err
	}
	to := min(from+deletedAtOnce-1, head.Seq)
	records, err := l.readPage(ctx, p, room, from, to, deletedAtOnce, math.MaxInt, place{head.Seq, headAt})
	if err != nil {
		return 0, err
	}
	var deleted []roomlog.Record
	for _, r := range records {
		if without := r.WithoutText(); without != r {
			deleted = append(deleted, without)
		}
	}
	if len(deleted) > 0 {
		msgs, err := l.changeMessages(ctx, p, deleted, true)
		if err != nil {
			return 0, err
		}
		if err := l.publishAside(ctx, p, msgs...); err != nil {
			return 0, err
		}
	}
	if to == head.Seq {
		return 0, nil
	}
	return to + 1, nil
}

// clearDescription takes a closed room's description away, and notes in its facts that the room has
// no text any more. first is where the room begins if it was cut.
func (l *Log) clearDescription(ctx context.Context, p *partitionState, epoch uint64, room string, first uint64) error {
	ctx, done, err := l.beginErasing(ctx, p, epoch)
	if err != nil {
		return err
	}
	defer done()
	newest, err := l.newestMessages(ctx, p, factsSubject(p, room))
	if err != nil {
		return err
	}
	facts, err := decodeFacts(newest[factsSubject(p, room)])
	if err != nil {
		return err
	}
	facts = roomlog.LastingFacts(room, facts)
	lasting, err := encodeFacts(p, room, facts)
	if err != nil {
		return err
	}
	lasting.Header.Del(headerRollup) // the former ones stay, for eraseFormer
	cleared := []*nats.Msg{nats.NewMsg(topicSubject(p, room)), lasting}
	if first > 0 { // the message that says so has the creation
		creation, err := l.readCreation(ctx, p, room)
		if err != nil {
			return err
		}
		creation.Content = ""
		beginning, err := beginningMessage(p, &creation, first)
		if err != nil {
			return err
		}
		cleared = append(cleared, beginning)
	}
	if err := l.publishAside(ctx, p, cleared...); err != nil {
		return err
	}
	if !p.keepsAll {
		end := time.Now().Add(eraseStepFor) // of ctx: there are few descriptions
		for _, m := range cleared {
			if _, err := l.eraseFormer(ctx, p, m.Subject, end); err != nil {
				return err
			}
		}
		if _, err := l.eraseRecord(ctx, p, room, 0, end); err != nil { // the creation has it, too
			return err
		}
	}
	if err := l.awaitCopies(ctx, p.stream); err != nil {
		return err
	}
	m, err := encodeFacts(p, room, roomlog.WithFact(facts, comms.Fact{Key: comms.FactClosed, Value: roomlog.ClosedErased}))
	if err != nil {
		return err
	}
	return l.publishAside(ctx, p, m)
}
