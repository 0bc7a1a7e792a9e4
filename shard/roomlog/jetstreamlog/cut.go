package jetstreamlog

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/nats-io/nats.go"

	"positivity-exchange/shard/roomlog"
)

// A room that was cut has a message of its own that says where it begins. It also has the room's
// creation, which goes with the oldest records. Readers heed it from then on, and Erase has the
// servers remove what is below.

// headerBegins is the sequence of the room's oldest record in such a message.
const headerBegins = "Px-Begins"

func beginningSubject(p *partitionState, room string) string { return roomSubject(p, room) + ".begins" }

// beginningMessage makes the message that says where a room begins. The former one stays, for eraseFormer.
func beginningMessage(p *partitionState, creation *roomlog.Record, first uint64) (*nats.Msg, error) {
	m, err := encodeRecords(p, creation.Epoch, []*roomlog.Record{creation})
	if err == nil {
		m.Subject = beginningSubject(p, creation.Room)
		m.Header.Set(headerBegins, strconv.FormatUint(first, 10))
	}
	return m, err
}

// decodeBeginning returns where a room begins; 0: it was not cut, and m is zero.
func decodeBeginning(m message) (first uint64, err error) {
	if m.streamSeq == 0 {
		return 0, nil
	}
	if first, err = strconv.ParseUint(m.header.Get(headerBegins), 10, 64); err != nil {
		return 0, damagedError(m, err)
	}
	return first, nil
}

// readBeginning returns where a room begins; 0 if it was not cut.
func (l *Log) readBeginning(ctx context.Context, p *partitionState, room string) (uint64, error) {
	newest, err := l.newestMessages(ctx, p, beginningSubject(p, room))
	if err != nil {
		return 0, err
	}
	return decodeBeginning(newest[beginningSubject(p, room)])
}

// Cut stores where the room begins from now on. If the stream is full or nearly so, it also purges the removed records.
func (l *Log) Cut(ctx context.Context, partition int, epoch uint64, room string, before uint64) error {
	p, err := l.stateOf(partition)
	if err == nil {
		err = roomlog.AllowCuts(ctx, l, room)
	}
	if err != nil {
		return err
	}
	if err = l.markCut(ctx, p, epoch, room, before); isFull(err) {
		err = l.markCut(ctx, p, epoch, room, before) // reads the owner record again: a deposed owner must not purge
	}
	switch {
	case isFull(err):
		if err = l.Reclaim(ctx, partition, room, before); err == nil {
			err = l.markCut(ctx, p, epoch, room, before)
		}
	case err == nil && l.isNearlyFull(ctx, p.stream):
		err = l.Reclaim(ctx, partition, room, before)
	}
	if err != nil {
		return fmt.Errorf("remove old records of partition %d: %w", partition, err)
	}
	p.purgedCreations.Delete(room)
	return nil
}

// markCut stores where the room begins, and lists the room for Erase.
func (l *Log) markCut(ctx context.Context, p *partitionState, epoch uint64, room string, before uint64) error {
	ctx, done, err := l.calls.begin(ctx, appendFor)
	if err != nil {
		return err
	}
	defer done()
	p.mu.Lock()
	defer p.mu.Unlock()
	err = errStale
	for errors.Is(err, errStale) { // deposed, or an earlier write of ours came late
		err = l.tryCut(ctx, p, epoch, room, before)
	}
	return err
}

// tryCut cuts once; errStale if the partition has a newer message than expected. The caller holds
// p.mu.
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
	newest, err := l.newestMessages(ctx, p, beginningSubject(p, room), unerasedSubject(p))
	if err != nil {
		return err
	}
	begins, err := decodeBeginning(newest[beginningSubject(p, room)])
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
	beginning, err := beginningMessage(p, &creation, first)
	if err != nil {
		return err
	}
	list, err := decodeUnerased(newest[unerasedSubject(p)])
	if err != nil {
		return err
	}
	list[room] = append([]uint64{}, list[room]...) // its records need not be changed for Erase to look at it
	listed, err := list.message(p)
	if err != nil {
		return err
	}
	p.unchanged.Store(false)
	return l.publishAside(ctx, p, listed, beginning) // a full server may store only the first, and readers need the list to heed the second
}

// findBeginning returns a stream sequence below which the room's subject has only records below first.
func (l *Log) findBeginning(ctx context.Context, p *partitionState, room string, first uint64) (at uint64, err error) {
	head, headAt, err := l.roomHead(ctx, p, room)
	if err != nil {
		return 0, err
	}
	for at, err = l.seekRecord(ctx, p.stream, roomSubject(p, room), first, place{head.Seq, headAt}); err == nil; {
		m, err := l.askLeader(ctx, p.stream, request{Seq: at, NextFor: roomSubject(p, room)})
		if err != nil {
			return 0, err
		}
		found, err := decodeSpan(m)
		if err != nil || found.first > first { // the message that had it was erased
			return at, err
		}
		if at = m.streamSeq; found.last >= first {
			return at, nil
		}
		at++
	}
	return 0, err
}
