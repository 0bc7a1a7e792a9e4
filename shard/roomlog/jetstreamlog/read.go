package jetstreamlog

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// Limits for one request for messages.
const (
	pageMessages = 500
	pageBytes    = 4 << 20
)

// catchUpTimeout is the longest that a newly elected leader needs to catch up. Messages that it still lacks after
// that are lost.
const catchUpTimeout = time.Second

// errLagging means that a replica is behind the leader.
var errLagging = errors.New("no replica has caught up")

// streamReader answers queries from the streams.
type streamReader struct{ log *Log }

func (s streamReader) read(ctx context.Context, q query) (found result, err error) {
	ctx, done, err := s.log.calls.begin(ctx, readTimeout)
	if err != nil {
		return found, err
	}
	defer done()
	switch p := s.log.partitions[q.Partition]; q.Kind {
	case queryHead:
		found.Head, found.Info, err = s.head(ctx, p, q.Room)
	case queryCreation:
		found.Creation, err = s.creation(ctx, p, q.Room)
	case queryForward:
		found.Records, err = s.forward(ctx, p, q.Room, q.Seq, q.Limit, q.MaxBytes)
	case queryBackward:
		found.Records, err = s.backward(ctx, p, q.Room, q.Seq, q.Limit, q.MaxBytes)
	case queryRooms:
		found.Rooms, err = s.rooms(ctx, p, q.Room, q.Limit)
	default: // Only caches have hints.
	}
	return found, err
}

// head implements Head.
func (s streamReader) head(
	ctx context.Context, p *partitionState, room string,
) (at roomlog.Position, info roomlog.RoomInfo, err error) {
	seen := p.minReadSeq.Load()
	if !validRoom(room) {
		return at, info, fmt.Errorf("%w: %q", roomlog.ErrNoRoom, room)
	}
	subjects := append(infoSubjects(p, room), roomSubject(p, room))
	if seen > 0 {
		subjects = append(subjects, unerasedSubject(p)) // also learn whether the partition has edited or truncated records
	}
	newest, err := s.log.newestMessages(ctx, p, subjects...)
	if err != nil {
		return at, info, err
	}
	at, in, err := decodeHead(newest[roomSubject(p, room)], room)
	if errors.Is(err, roomlog.ErrNoRoom) && seen > 0 && p.mu.TryLock() {
		p.absent = roomAt{room, seen}
		p.mu.Unlock()
	}
	if err != nil {
		return at, info, err
	}
	if info, err = decodeRoomInfo(p, room, newest); err != nil {
		return at, info, err
	}
	s.log.positions.add(roomSubject(p, room), streamPos{at.Seq, in})
	p.cacheHead(room, at.Seq, seen, seen > 0 && newest[unerasedSubject(p)].streamSeq == 0)
	return at, info, nil
}

// cacheHead caches a room's newest sequence, so that the first append to the room need not read it. It also caches
// whether the partition has never had an edit or truncation, which lets reads skip looking for edited records. seen
// is the stream sequence at which the values were read. Nothing is cached if the partition has been written since.
func (p *partitionState) cacheHead(room string, head, seen uint64, neverEditedOrCut bool) {
	if !p.mu.TryLock() {
		return // a write is in progress, so the values may already be outdated
	}
	defer p.mu.Unlock()
	if p.epoch == 0 || p.newestSeq != seen {
		return
	}
	p.neverEditedOrCut.Store(neverEditedOrCut)
	if len(p.heads) < maxHeads {
		p.heads[room] = head
	}
}

// roomHead returns a room's newest position, and the stream sequence of its message.
func (l *Log) roomHead(ctx context.Context, p *partitionState, room string) (roomlog.Position, uint64, error) {
	if !validRoom(room) {
		return roomlog.Position{}, 0, fmt.Errorf("%w: %q", roomlog.ErrNoRoom, room)
	}
	newest, err := l.newestMessages(ctx, p, roomSubject(p, room))
	if err != nil {
		return roomlog.Position{}, 0, err
	}
	return decodeHead(newest[roomSubject(p, room)], room)
}

// decodeHead returns the results of roomHead given the room's newest message, which is zero if there is none.
func decodeHead(newest message, room string) (roomlog.Position, uint64, error) {
	if newest.streamSeq == 0 {
		return roomlog.Position{}, 0, fmt.Errorf("%w: %s", roomlog.ErrNoRoom, room)
	}
	at, err := decodePosition(newest)
	return at, newest.streamSeq, err
}

// newestMessages returns the newest message of each subject that has one. It reads from a replica that has this
// process's writes, or from the leader if there are no such writes.
func (l *Log) newestMessages(ctx context.Context, p *partitionState, subjects ...string) (map[string]message, error) {
	newest := map[string]message{}
	seen := p.minReadSeq.Load()
	if seen == 0 {
		for _, s := range subjects {
			m, err := l.getFromLeader(ctx, p.stream, getMessageRequest{LastFor: s})
			if err == nil {
				newest[s] = m
			} else if !errors.Is(err, errNoMessage) {
				return nil, err
			}
		}
		return newest, nil
	}
	return l.newestFromReplica(ctx, p, seen, subjects...)
}

// newestFromReplica returns the newest message of each subject. It reads from a replica that has all messages up to
// the stream sequence in the parameter seen. Subjects may contain wildcards.
func (l *Log) newestFromReplica(ctx context.Context, p *partitionState, seen uint64, subjects ...string) (map[string]message, error) {
	newest := map[string]message{}
	// An empty reply does not report the replica's newest stream sequence. The request therefore includes the owner
	// record, which exists unless storage is damaged. An old one costs loading its block, and is added only if necessary.
	var filler []string
	if owner := p.knownOwner.Load(); owner == nil || l.isRecent(p.stream, owner.streamSeq) {
		filler = []string{p.ownerSubject}
	}
	for began := time.Now(); ; {
		found, upTo, err := l.getFromReplica(ctx, p.stream, getMessageRequest{MultiLast: slices.Concat(subjects, filler)})
		if err == nil && len(found) == 0 && filler == nil {
			filler = []string{p.ownerSubject}
			continue
		}
		if err == nil && len(found) == 0 { // The owner record is lost, or the replica is empty.
			if m, err := l.getFromLeader(ctx, p.stream, getMessageRequest{LastFor: p.filter}); err == nil {
				filler = []string{m.subject}
			}
		}
		if err == nil && upTo < seen && time.Since(began) > catchUpTimeout {
			seen = l.lowerMinReadSeq(ctx, p, seen)
		}
		if err == nil && upTo >= seen {
			for _, m := range found {
				newest[m.subject] = m
			}
			return newest, nil
		}
		if err == nil {
			err = errLagging
		}
		if ctxtime.Backoff(ctx, began, 5*time.Millisecond) != nil {
			return nil, unreachableError(p.stream, err)
		}
	}
}

// lowerMinReadSeq is called when, for a while, no replica has reached the stream sequence in the parameter seen. If
// the leader has not reached it either, the stream has lost its newest messages, and p.minReadSeq is lowered to the
// leader's last sequence; otherwise reads would fail until the next write. It returns the sequence that replicas must
// now reach.
func (l *Log) lowerMinReadSeq(ctx context.Context, p *partitionState, seen uint64) uint64 {
	info, err := l.fetchInfo(ctx, p.stream, "", 0)
	if err != nil || !l.trustsLeader(info) || info.State.LastSeq >= seen {
		return seen
	}
	if p.minReadSeq.CompareAndSwap(seen, info.State.LastSeq) {
		l.logger.Warn("data loss: acknowledged records are missing from the end of a stream", "stream", p.stream, "ends", info.State.LastSeq, "ended", seen)
	}
	return info.State.LastSeq
}

// creation implements Creation.
func (s streamReader) creation(ctx context.Context, p *partitionState, room string) (roomlog.Record, error) {
	if _, _, err := s.log.roomHead(ctx, p, room); err != nil {
		return roomlog.Record{Room: room}, err
	}
	return s.log.readCreation(ctx, p, room)
}

// readCreation implements Creation for a room that exists.
func (l *Log) readCreation(ctx context.Context, p *partitionState, room string) (roomlog.Record, error) {
	none := roomlog.Record{Room: room}
	first, err := l.getFromLeader(ctx, p.stream, getMessageRequest{LastFor: markerSubject(p, room)})
	if errors.Is(err, errNoMessage) { // the room was never truncated
		if purged, is := p.purgedCreations.Load(room); is {
			return purged.(roomlog.Record), nil
		}
		first, err = l.getFromLeader(ctx, p.stream, getMessageRequest{Seq: 1, NextFor: roomSubject(p, room)})
	}
	if err != nil {
		return none, unreachableError(p.stream, err)
	}
	records, err := decodeRecords(room, first)
	if err != nil || records[0].Kind != roomlog.KindCreated {
		return none, err
	}
	changed, err := l.newestMessages(ctx, p, singleSubject(p, room, 0))
	if deleted, is := changed[singleSubject(p, room, 0)]; is {
		records, err = decodeRecords(room, deleted)
	}
	if err != nil {
		return none, err
	}
	return records[0], nil
}

// forward implements Read.
func (s streamReader) forward(
	ctx context.Context, p *partitionState, room string, from uint64, limit, maxBytes int,
) ([]roomlog.Record, error) {
	head, headAt, err := s.log.roomHead(ctx, p, room)
	from = max(from, 1) // skip the creation record
	if err != nil || from > head.Seq || limit < 1 {
		return nil, err
	}
	return s.readPage(ctx, p, room, from, head.Seq, limit, maxBytes, streamPos{head.Seq, headAt})
}

// backward implements ReadBack.
func (s streamReader) backward(
	ctx context.Context, p *partitionState, room string, before uint64, limit, maxBytes int,
) ([]roomlog.Record, error) {
	// Only the partition's owner, whose p.minReadSeq is set, can skip reading the room's head. Other processes must
	// read it to learn which stream sequence a replica must have reached to have the latest edits.
	if high, known := s.log.positions.lookup(roomSubject(p, room), max(before, 1)-1); known && p.minReadSeq.Load() > 0 {
		records, err := s.readBack(ctx, p, room, before, limit, maxBytes, high)
		if err == nil {
			return records, nil
		}
		s.log.positions.forget(roomSubject(p, room)) // the cached position is wrong if the stream has lost its newest messages
		return nil, err
	}
	head, at, err := s.log.roomHead(ctx, p, room)
	if err != nil {
		return nil, err
	}
	return s.readBack(ctx, p, room, before, limit, maxBytes, streamPos{head.Seq, at})
}

// readBack implements backward. high is the stream position of the record with sequence before-1, or of the room's
// newest record.
func (s streamReader) readBack(
	ctx context.Context, p *partitionState, room string, before uint64, limit, maxBytes int, high streamPos,
) ([]roomlog.Record, error) {
	var records []roomlog.Record // newest first
	for to := min(max(before, 1)-1, high.seq); to > 0 && len(records) < limit && maxBytes > 0; {
		n := min(uint64(limit-len(records)), pageMessages, to)
		page, err := s.readPage(ctx, p, room, to-n+1, to, int(n), math.MaxInt, high)
		if err != nil {
			return nil, err
		}
		to -= n
		for _, r := range slices.Backward(page) {
			if maxBytes <= 0 {
				break
			}
			records = append(records, r)
			maxBytes -= len(r.Content)
		}
		if uint64(len(page)) < n {
			break // the room was truncated
		}
	}
	slices.Reverse(records)
	return records, nil
}
