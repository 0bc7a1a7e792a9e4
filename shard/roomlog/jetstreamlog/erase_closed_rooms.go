package jetstreamlog

import (
	"context"
	"math"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// deleteBatchSize is the number of a closed room's records that are deleted before each round of erasure. Their NATS
// messages and the updated erasure list are published as one atomic batch, so they must fit in maxBatch.
const deleteBatchSize = 900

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

// eraseRoom deletes every message of a closed room, as a user would, and erases the text. It marks the room as erased
// last, so that the next call starts over after an interruption.
func (l *Log) eraseRoom(ctx context.Context, p *partitionState, epoch uint64, info roomlog.RoomInfo, purges *purgeTracker) error {
	room := info.Name
	if !p.denyDelete {
		if err := l.clearNewestPack(ctx, p, epoch, room); err != nil {
			return err
		}
	}
	for next := max(info.First, 1); next > 0; {
		var err error
		if next, err = l.deleteBatch(ctx, p, epoch, room, next); err != nil {
			return err
		}
		if err := l.eraseListed(ctx, p, epoch, purges); err != nil {
			return err
		}
	}
	return l.clearTopic(ctx, p, epoch, room, info.First)
}

// clearNewestPack replaces the room's newest pack (a NATS message that holds a batch of records) if it contains text.
// That pack cannot simply be erased, because it is the only record of the room's newest sequence.
func (l *Log) clearNewestPack(ctx context.Context, p *partitionState, epoch uint64, room string) error {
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
		if r.Kind == roomlog.KindCreated { // after an import, the creation record may be in the newest message
			without.Content = ""
		}
		changes, factsAlone = changes || without != r, factsAlone && r.Kind == roomlog.KindSet && without == r
		cleared = append(cleared, &without)
	}
	if factsAlone {
		return nil // usually the newest message holds only the record that closed the room
	}
	at := newest.streamSeq
	if changes {
		m, err := encodeRecords(p, records[0].Epoch, cleared)
		if err != nil {
			return err
		}
		if err := l.publishAuxiliary(ctx, p, m); err != nil {
			return err
		}
		at = p.newestSeq
	}
	return l.eraseOldPackCopies(ctx, p, room, records[0].Seq, at)
}

// eraseOldPackCopies erases older copies of a pack (a NATS message that holds a batch of records). first is the
// sequence of the pack's first record, and at is the pack's stream sequence. An interrupted clearNewestPack may have
// left such copies behind.
func (l *Log) eraseOldPackCopies(ctx context.Context, p *partitionState, room string, first, at uint64) error {
	for from := uint64(1); ; {
		m, err := l.getFromLeader(ctx, p.stream, getMessageRequest{Seq: from, NextFor: roomSubject(p, room)})
		if err != nil || m.streamSeq >= at {
			return err
		}
		found, err := decodeRecordRange(m)
		if err == nil && found.first >= first {
			err = l.eraseMessage(ctx, p.stream, m.streamSeq)
		}
		if err != nil {
			return err
		}
		from = m.streamSeq + 1
	}
}

// deleteBatch deletes a batch of a closed room's messages, starting at from. It returns the next sequence, or 0 at
// the end of the room.
func (l *Log) deleteBatch(ctx context.Context, p *partitionState, epoch uint64, room string, from uint64) (next uint64, err error) {
	ctx, done, err := l.beginErasing(ctx, p, epoch)
	if err != nil {
		return 0, err
	}
	defer done()
	head, _, err := l.roomHead(ctx, p, room)
	if err != nil {
		return 0, err
	}
	to := min(from+deleteBatchSize-1, head.Seq)
	records, err := l.Read(ctx, p.number, room, from, deleteBatchSize, math.MaxInt)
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
		if err := l.publishAuxiliary(ctx, p, msgs...); err != nil {
			return 0, err
		}
	}
	if to == head.Seq {
		return 0, nil
	}
	return to + 1, nil
}

// clearTopic removes a closed room's topic and marks the room as erased in its settings. first is the room's first
// sequence if it was truncated, and otherwise 0.
func (l *Log) clearTopic(ctx context.Context, p *partitionState, epoch uint64, room string, first uint64) error {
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
	facts = roomlog.FactsAfterErase(room, facts)
	lasting, err := encodeFacts(p, room, facts)
	if err != nil {
		return err
	}
	lasting.Header.Del(headerRollup) // keep old versions visible, so that they can be found and erased
	cleared := []*nats.Msg{nats.NewMsg(topicSubject(p, room)), lasting}
	if first > 0 { // the truncation marker holds the creation record
		creation, err := l.readCreation(ctx, p, room)
		if err != nil {
			return err
		}
		creation.Content = ""
		marker, err := markerMessage(p, &creation, first)
		if err != nil {
			return err
		}
		cleared = append(cleared, marker)
	}
	if err := l.publishAuxiliary(ctx, p, cleared...); err != nil {
		return err
	}
	if !p.denyDelete {
		end := time.Now().Add(eraseStepTimeout) // allow as much time as ctx does; a room has few old topics
		for _, m := range cleared {
			if _, err := l.eraseOldVersions(ctx, p, m.Subject, end); err != nil {
				return err
			}
		}
		if _, err := l.eraseRecord(ctx, p, room, 0, end); err != nil { // the creation record contains a topic too
			return err
		}
	}
	if err := l.awaitReplicas(ctx, p.stream, 0); err != nil {
		return err
	}
	m, err := encodeFacts(p, room, roomlog.WithFact(facts, comms.Fact{Key: comms.FactClosed, Value: roomlog.ClosedErased}))
	if err != nil {
		return err
	}
	l.omitCostlyRollup(p, m)
	return l.publishAuxiliary(ctx, p, m)
}
