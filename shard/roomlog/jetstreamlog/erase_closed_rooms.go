package jetstreamlog

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// Erasing a closed room can take hours, and read caches keep its text until the stream has a successor. The room is therefore
// blanked completely first. Its records then join the erasure list in batches, because that list is one message.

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

// Blank implements roomlog.Blanker.
func (l *Log) Blank(ctx context.Context, partition int, epoch uint64, room string) error {
	_, info, err := l.Head(ctx, partition, room)
	if err != nil || !info.HasTextToErase() {
		return err
	}
	return l.attemptErasure(ctx, partition, epoch, func(e *erasure, ctx context.Context) error { return e.blankRoom(ctx, info) })
}

// blankRoom replaces the text of a closed room. Normally that does not require all replicas.
func (e *erasure) blankRoom(ctx context.Context, info roomlog.RoomInfo) error {
	var newest []roomlog.Record
	err := e.locked(ctx, func(ctx context.Context) (err error) {
		if newest, _, err = e.newestPack(ctx, info.Name); err != nil {
			return err
		}
		if closedAt := time.UnixMilli(newest[len(newest)-1].Time); closedAt.Before(e.unlisted.Since) {
			e.unlisted.Since = closedAt
		}
		return e.clearRoomState(ctx, info.Name)
	})
	for from := max(info.First, 1); err == nil && from < newest[0].Seq; from += deleteBatchSize {
		limit := min(newest[0].Seq-from, deleteBatchSize)
		err = e.locked(ctx, func(ctx context.Context) error { return e.blankBatch(ctx, info.Name, from, int(limit)) })
	}
	if err != nil {
		return err
	}
	return e.clearNewestPack(ctx, info.Name)
}

// eraseRoom deletes every message of a closed room, as a user would, and erases the text. It marks the room as erased
// last, so that the next call starts over after an interruption.
func (e *erasure) eraseRoom(ctx context.Context, info roomlog.RoomInfo) error {
	room := info.Name
	head, _, err := e.Head(ctx, e.p.number, room)
	if err == nil {
		err = e.clearNewestPack(ctx, room)
	}
	for from := max(info.First, 1); err == nil && from <= head.Seq; from += deleteBatchSize {
		if err = e.eraseListed(ctx); err == nil {
			err = e.locked(ctx, func(ctx context.Context) error { return e.deleteBatch(ctx, room, from) })
		}
	}
	if err == nil {
		err = e.locked(ctx, func(ctx context.Context) error { return e.listRoomState(ctx, room) })
	}
	if err == nil {
		err = e.eraseListed(ctx)
	}
	if err != nil {
		return err
	}
	return e.locked(ctx, func(ctx context.Context) error { return e.markErased(ctx, room) })
}

// clearRoomState removes the text from a closed room's topic, settings and truncation marker. Their old versions stay in
// the stream, so that they can be found and erased.
func (e *erasure) clearRoomState(ctx context.Context, room string) error {
	p := e.p
	newest, err := e.newestMessages(ctx, p, infoSubjects(p, room)...)
	if err != nil {
		return err
	}
	info, err := decodeRoomInfo(p, room, newest)
	if err != nil {
		return err
	}
	var cleared []*nats.Msg
	for _, subject := range []string{topicSubject(p, room), positionsSubject(p, room)} {
		if len(newest[subject].data) > 0 {
			cleared = append(cleared, nats.NewMsg(subject))
		}
	}
	if lasting := roomlog.FactsAfterErase(room, info.Facts); len(lasting) < len(info.Facts) {
		m, err := e.snapshotMessage(p, room, lasting, message{}, true)
		if err != nil {
			return err
		}
		cleared = append(cleared, m)
	}
	if info.First > 0 { // the truncation marker holds the creation record
		creation, err := e.readCreation(ctx, p, room)
		if err != nil {
			return err
		}
		if creation.Content != "" {
			creation.Content = ""
			marker, err := markerMessage(p, &creation, info.First)
			if err != nil {
				return err
			}
			cleared = append(cleared, marker)
		}
	}
	return e.publishAuxiliary(ctx, p, cleared...)
}

// newestPack returns the records of a room's newest pack, and its stream sequence.
func (e *erasure) newestPack(ctx context.Context, room string) ([]roomlog.Record, uint64, error) {
	messages, err := e.newestMessages(ctx, e.p, roomSubject(e.p, room))
	if err != nil {
		return nil, 0, err
	}
	newest := messages[roomSubject(e.p, room)]
	records, err := decodeRecords(room, newest)
	return records, newest.streamSeq, err
}

// clearNewestPack replaces the room's newest pack (a NATS message that holds a batch of records) if it contains text.
// That pack cannot simply be erased, because it is the only record of the room's newest sequence.
func (e *erasure) clearNewestPack(ctx context.Context, room string) error {
	if e.p.denyDelete {
		return nil
	}
	return e.locked(ctx, func(ctx context.Context) error {
		records, at, err := e.newestPack(ctx, room)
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
		if err := e.requireReplicas(ctx); err != nil {
			return err
		}
		if changes {
			m, err := encodeRecords(e.p, records[0].Epoch, cleared)
			if err != nil {
				return err
			}
			if err := e.publishAuxiliary(ctx, e.p, m); err != nil {
				return err
			}
			at = e.p.newestSeq
		}
		return e.eraseOldPackCopies(ctx, e.p, room, records[0].Seq, at)
	})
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

// readUndeleted reads records of a closed room, and returns those that Record.WithoutText changes.
func (e *erasure) readUndeleted(ctx context.Context, room string, from uint64, limit int) ([]roomlog.Record, error) {
	records, err := e.Read(ctx, e.p.number, room, from, limit, math.MaxInt)
	return slices.DeleteFunc(records, func(r roomlog.Record) bool { return r.WithoutText() == r }), err
}

// blankBatch replaces a batch of a closed room's records by placeholders.
func (e *erasure) blankBatch(ctx context.Context, room string, from uint64, limit int) error {
	records, err := e.readUndeleted(ctx, room, from, limit)
	if err != nil {
		return err
	}
	e.unlisted.Count += len(records)
	var blanks []roomlog.Record
	for _, r := range records {
		if blank := placeholderFor(r); blank != r {
			blanks = append(blanks, blank)
		}
	}
	return e.storeChanges(ctx, blanks, false)
}

// placeholderFor returns a deleted message that differs from Record.WithoutText. Every release therefore still deletes it
// and erases its earlier versions, although it is not on the erasure list.
func placeholderFor(r roomlog.Record) roomlog.Record {
	r = r.WithoutText()
	text, fields, _ := comms.SplitContent(r.Content)
	r.Content = comms.JoinContent(text, fields.With("unerased", "yes"))
	return r
}

// deleteBatch deletes a batch of a closed room's records, and lists them for erasure.
func (e *erasure) deleteBatch(ctx context.Context, room string, from uint64) error {
	records, err := e.readUndeleted(ctx, room, from, deleteBatchSize)
	if err != nil {
		return err
	}
	e.unlisted.Count -= len(records)
	for i := range records {
		records[i] = records[i].WithoutText()
	}
	return e.storeChanges(ctx, records, true)
}

// storeChanges publishes the result of changeMessages.
func (e *erasure) storeChanges(ctx context.Context, changed []roomlog.Record, erase bool) error {
	if len(changed) == 0 {
		return nil
	}
	msgs, err := e.changeMessages(ctx, e.p, changed, erase)
	if err != nil {
		return err
	}
	return e.publishAuxiliary(ctx, e.p, msgs...)
}

// listRoomState lists a room's creation record for erasure, and with it the room's old topics and settings.
func (e *erasure) listRoomState(ctx context.Context, room string) error {
	if err := e.clearRoomState(ctx, room); err != nil || e.p.denyDelete { // blankRoom may have failed
		return err
	}
	list, former, err := e.readList(ctx)
	if err != nil {
		return err
	}
	list[room] = append(list[room], 0)
	m, err := e.erasureListMessage(e.p, list, former)
	if err != nil {
		return err
	}
	return e.publishAuxiliary(ctx, e.p, m)
}

// markErased records in a closed room's settings that its text is erased.
func (e *erasure) markErased(ctx context.Context, room string) error {
	facts, _, err := e.factsForWrite(ctx, e.p, room, true)
	if err != nil {
		return err
	}
	m, err := encodeFacts(e.p, room, roomlog.WithFact(facts, comms.Fact{Key: comms.FactClosed, Value: roomlog.ClosedErased}))
	if err != nil {
		return err
	}
	e.omitCostlyRollup(e.p, m)
	return e.publishAuxiliary(ctx, e.p, m)
}
