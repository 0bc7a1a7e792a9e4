package jetstreamlog

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/nats-io/nats.go"

	"positivity-exchange/shard/roomlog"
)

// A truncated room has a truncation marker: a NATS message that gives the sequence of the room's oldest remaining
// record. The marker also holds the room's creation record, which would otherwise be purged with the oldest records.
// Reads skip older records as soon as the marker is stored, and Erase purges them later.

// headerRoomFirstSeq is the truncation marker's header for the sequence of the room's oldest record.
const headerRoomFirstSeq = "Px-Begins"

func markerSubject(p *partitionState, room string) string { return roomSubject(p, room) + ".begins" }

// markerMessage returns a room's truncation marker, the NATS message that holds the room's first remaining sequence
// and its creation record. The message has no rollup header, so the previous marker stays in the stream, where
// eraseOldVersions can find and erase it.
func markerMessage(p *partitionState, creation *roomlog.Record, first uint64) (*nats.Msg, error) {
	m, err := encodeRecords(p, creation.Epoch, []*roomlog.Record{creation})
	if err == nil {
		m.Subject = markerSubject(p, creation.Room)
		m.Header.Set(headerRoomFirstSeq, strconv.FormatUint(first, 10))
	}
	return m, err
}

// decodeMarker returns the first sequence stored in a truncation marker, or 0 for the zero message.
func decodeMarker(m message) (first uint64, err error) {
	if m.streamSeq == 0 {
		return 0, nil
	}
	if first, err = strconv.ParseUint(m.header.Get(headerRoomFirstSeq), 10, 64); err != nil {
		return 0, damagedError(m, err)
	}
	return first, nil
}

// readFirstSeq returns a truncated room's first sequence, or 0 if the room was never truncated.
func (l *Log) readFirstSeq(ctx context.Context, p *partitionState, room string) (uint64, error) {
	newest, err := l.newestMessages(ctx, p, markerSubject(p, room))
	if err != nil {
		return 0, err
	}
	return decodeMarker(newest[markerSubject(p, room)])
}

// Cut stores a truncation marker for the room. If the stream is full or nearly so, it also purges the removed
// records.
func (l *Log) Cut(ctx context.Context, partition int, epoch uint64, room string, before uint64) error {
	p, err := l.stateOf(partition)
	if err == nil {
		err = roomlog.CheckCut(room)
	}
	if err != nil {
		return err
	}
	if err = l.storeTruncationMarker(ctx, p, epoch, room, before); isFull(err) {
		err = l.storeTruncationMarker(ctx, p, epoch, room, before) // the retry rereads the owner record, since a former owner must not purge
	}
	switch {
	case isFull(err):
		if err = l.Reclaim(ctx, partition, room, before); err == nil {
			err = l.storeTruncationMarker(ctx, p, epoch, room, before)
		}
	case err == nil && l.isNearlyFull(ctx, p.stream):
		err = l.Reclaim(ctx, partition, room, before)
	}
	if err != nil {
		return fmt.Errorf("cannot remove old records of partition %d: %w", partition, err)
	}
	p.purgedCreations.Delete(room)
	return nil
}

// storeTruncationMarker stores the room's truncation marker, and adds the room to the erasure list so that Erase
// purges its removed records.
func (l *Log) storeTruncationMarker(ctx context.Context, p *partitionState, epoch uint64, room string, before uint64) error {
	ctx, done, err := l.calls.begin(ctx, appendTimeout)
	if err != nil {
		return err
	}
	defer done()
	p.mu.Lock()
	defer p.mu.Unlock()
	err = errStale
	for errors.Is(err, errStale) { // another shard took over, or an earlier write that timed out was stored late
		err = l.tryCut(ctx, p, epoch, room, before)
	}
	return err
}

// tryCut makes one attempt to store the marker. It returns errStale if the partition has a newer message than
// expected. The caller holds p.mu.
func (l *Log) tryCut(ctx context.Context, p *partitionState, epoch uint64, room string, before uint64) error {
	if err := l.prepareWrite(ctx, p, epoch); err != nil {
		return err
	}
	head, known, err := l.headForWrite(ctx, p, room)
	if err == nil && !known {
		err = fmt.Errorf("%w: %s", roomlog.ErrNoRoom, room)
	}
	if err != nil {
		return err
	}
	newest, err := l.newestMessages(ctx, p, markerSubject(p, room), unerasedSubject(p))
	if err != nil {
		return err
	}
	begins, err := decodeMarker(newest[markerSubject(p, room)])
	if err != nil {
		return err
	}
	first := min(before, head)
	if first <= max(begins, 1) {
		return nil
	}
	creation, err := l.readCreation(ctx, p, room)
	if err != nil {
		return err
	}
	marker, err := markerMessage(p, &creation, first)
	if err != nil {
		return err
	}
	list, err := decodeErasureList(newest[unerasedSubject(p)])
	if err != nil {
		return err
	}
	list[room] = append([]uint64{}, list[room]...) // list the room even if it has no changed records
	listed, err := l.erasureListMessage(p, list, newest[unerasedSubject(p)])
	if err != nil {
		return err
	}
	p.neverEditedOrCut.Store(false)
	return l.publishAuxiliary(ctx, p, listed, marker) // the list goes first: reads ignore a marker without it, and a full server may store only one
}

// findPurgeBound returns the stream sequence below which the room's messages may be purged, because they hold only
// records older than the sequence "first".
func (l *Log) findPurgeBound(ctx context.Context, p *partitionState, room string, first uint64) (at uint64, err error) {
	head, headAt, err := l.roomHead(ctx, p, room)
	if err != nil {
		return 0, err
	}
	for at, err = l.seekWithHints(ctx, p, room, first, streamPos{head.Seq, headAt}); err == nil; {
		m, err := l.getFromLeader(ctx, p.stream, getMessageRequest{Seq: at, NextFor: roomSubject(p, room)})
		if err != nil {
			return 0, err
		}
		found, err := decodeRecordRange(m)
		if err != nil || found.first > first { // the message with the record at sequence first was erased
			return at, err
		}
		if at = m.streamSeq; found.last >= first {
			return at, nil
		}
		at++
	}
	return 0, err
}
