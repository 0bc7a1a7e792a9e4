package jetstreamlog

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"positivity-exchange/shard/roomlog"
)

// Bounds of one request for messages.
const (
	pageMessages = 500
	pageBytes    = 4 << 20
)

// catchUpWithin is how long a leader just elected takes at most to catch up. One that
// lacks something after that has lost it.
const catchUpWithin = time.Second

// errLagging means that a replica does not have yet what the leader has.
var errLagging = errors.New("no replica has caught up")

// Head returns the newest position of a room, its description and its facts.
func (l *Log) Head(ctx context.Context, partition int, room string) (at roomlog.Position, info roomlog.RoomInfo, err error) {
	p, err := l.stateOf(partition)
	if err != nil {
		return at, info, err
	}
	ctx, done, err := l.calls.begin(ctx, readFor)
	if err != nil {
		return at, info, err
	}
	defer done()
	seen := p.mustReach.Load()
	if !validRoom(room) {
		return at, info, fmt.Errorf("%w: %q", roomlog.ErrNoRoom, room)
	}
	subjects := []string{roomSubject(p, room), topicSubject(p, room), factsSubject(p, room), beginningSubject(p, room)}
	if seen > 0 {
		subjects = append(subjects, unerasedSubject(p)) // see partitionState.unchanged
	}
	newest, err := l.newestMessages(ctx, p, subjects...)
	if err != nil {
		return at, info, err
	}
	at, in, err := decodeHead(newest[roomSubject(p, room)], room)
	if err != nil {
		return at, info, err
	}
	if info, err = describeOne(p, room, newest); err != nil {
		return at, info, err
	}
	l.places.add(roomSubject(p, room), place{at.Seq, in})
	p.rememberHead(room, at.Seq, seen, seen > 0 && newest[unerasedSubject(p)].streamSeq == 0)
	return at, info, nil
}

// rememberHead spares the first append to a room a read of its head, and reads of pages a look
// at changed records if there are none. That was read when the stream had been written up to
// seen; it counts only if that is still so.
func (p *partitionState) rememberHead(room string, head, seen uint64, unchanged bool) {
	if !p.mu.TryLock() {
		return // a write is under way
	}
	defer p.mu.Unlock()
	if p.epoch == 0 || p.newestSeq != seen {
		return
	}
	p.unchanged.Store(unchanged)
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

// decodeHead is roomHead of a room whose newest message is given; zero: there is none.
func decodeHead(newest message, room string) (roomlog.Position, uint64, error) {
	if newest.streamSeq == 0 {
		return roomlog.Position{}, 0, fmt.Errorf("%w: %s", roomlog.ErrNoRoom, room)
	}
	at, err := decodePosition(newest)
	return at, newest.streamSeq, err
}

// newestMessages returns, by subject, the newest message of each subject that has one.
// It asks a replica that has our own writes, or the leader if there are none.
func (l *Log) newestMessages(ctx context.Context, p *partitionState, subjects ...string) (map[string]message, error) {
	newest := map[string]message{}
	seen := p.mustReach.Load()
	if seen == 0 {
		for _, s := range subjects {
			m, err := l.askLeader(ctx, p.stream, request{LastFor: s})
			if err == nil {
				newest[s] = m
			} else if !errors.Is(err, errNoMessage) {
				return nil, err
			}
		}
		return newest, nil
	}
	return l.newestSince(ctx, p, seen, subjects...)
}

// newestSince is newestMessages of a replica that has the stream up to sequence seen.
// Subjects may have wildcards.
func (l *Log) newestSince(ctx context.Context, p *partitionState, seen uint64, subjects ...string) (map[string]message, error) {
	newest := map[string]message{}
	for began := time.Now(); ; {
		// The owner record is always there, and makes the answer tell how far it is.
		found, upTo, err := l.askReplica(ctx, p.stream, request{MultiLast: append(slices.Clone(subjects), p.ownerSubject)})
		if err == nil && upTo < seen && time.Since(began) > catchUpWithin {
			seen = l.lowerMustReach(ctx, p, seen)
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
		if ctx.Err() != nil || pause(ctx, 5*time.Millisecond) != nil {
			return nil, unreachable(p.stream, err)
		}
	}
}

// lowerMustReach is called when no replica has reached `seen` for a while. If the
// stream's leader has not either, the stream has lost its end: what it has is then enough,
// since the rest would be waited for until the next write. It returns the sequence that
// must be reached now.
func (l *Log) lowerMustReach(ctx context.Context, p *partitionState, seen uint64) uint64 {
	info, err := l.fetchInfo(ctx, p.stream, "", 0)
	if err != nil || !info.leaderHasMajority() || info.State.LastSeq >= seen {
		return seen
	}
	if p.mustReach.CompareAndSwap(seen, info.State.LastSeq) {
		l.logger.Warn("a stream has lost its end, which was acknowledged", "stream", p.stream, "ends", info.State.LastSeq, "ended", seen)
	}
	return info.State.LastSeq
}

// Creation returns the record that made a room. It is gone once the message that has it was erased.
func (l *Log) Creation(ctx context.Context, partition int, room string) (roomlog.Record, error) {
	none := roomlog.Record{Room: room}
	p, err := l.stateOf(partition)
	if err != nil {
		return none, err
	}
	ctx, done, err := l.calls.begin(ctx, readFor)
	if err != nil {
		return none, err
	}
	defer done()
	if _, _, err := l.roomHead(ctx, p, room); err != nil {
		return none, err
	}
	return l.readCreation(ctx, p, room)
}

// readCreation is Creation of a room that exists.
func (l *Log) readCreation(ctx context.Context, p *partitionState, room string) (roomlog.Record, error) {
	none := roomlog.Record{Room: room}
	first, err := l.askLeader(ctx, p.stream, request{LastFor: beginningSubject(p, room)})
	if errors.Is(err, errNoMessage) { // the room was not cut
		if purged, is := p.purgedCreations.Load(room); is {
			return purged.(roomlog.Record), nil
		}
		first, err = l.askLeader(ctx, p.stream, request{Seq: 1, NextFor: roomSubject(p, room)})
	}
	if err != nil {
		return none, unreachable(p.stream, err)
	}
	records, err := decodeRecords(room, first)
	if err != nil || records[0].Kind != roomlog.KindCreated {
		return none, err
	}
	changed := singleRecords{log: l, partition: p, room: room, upTo: p.mustReach.Load()}
	if deleted, is, err := changed.find(ctx, 0); is || err != nil {
		return deleted, err
	}
	return records[0], nil
}

// Read returns records from from on, ascending.
func (l *Log) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	p, err := l.stateOf(partition)
	if err != nil {
		return nil, err
	}
	ctx, done, err := l.calls.begin(ctx, readFor)
	if err != nil {
		return nil, err
	}
	defer done()
	head, headAt, err := l.roomHead(ctx, p, room)
	from = max(from, 1) // the creation is no record of the conversation
	if err != nil || from > head.Seq || limit < 1 {
		return nil, err
	}
	return l.readPage(ctx, p, room, from, head.Seq, limit, maxBytes, place{head.Seq, headAt})
}

// ReadBack returns the newest records below before, ascending.
func (l *Log) ReadBack(ctx context.Context, partition int, room string, before uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	p, err := l.stateOf(partition)
	if err != nil {
		return nil, err
	}
	ctx, done, err := l.calls.begin(ctx, readFor)
	if err != nil {
		return nil, err
	}
	defer done()
	// Others than the owner read the head, which tells how far a replica must be to have the
	// newest changes of messages.
	if high, known := l.places.of(roomSubject(p, room), max(before, 1)-1); known && p.mustReach.Load() > 0 {
		records, err := l.readBack(ctx, p, room, before, limit, maxBytes, high)
		if err == nil {
			return records, nil
		}
		l.places.forget(roomSubject(p, room)) // it is wrong if the stream has lost its end
		return nil, err
	}
	head, at, err := l.roomHead(ctx, p, room)
	if err != nil {
		return nil, err
	}
	return l.readBack(ctx, p, room, before, limit, maxBytes, place{head.Seq, at})
}

// readBack is ReadBack. high is the place of the newest record before `before`, or of the
// room's head.
func (l *Log) readBack(ctx context.Context, p *partitionState, room string, before uint64, limit, maxBytes int, high place) ([]roomlog.Record, error) {
	var records []roomlog.Record // descending
	for to := min(max(before, 1)-1, high.seq); to > 0 && len(records) < limit && maxBytes > 0; {
		n := min(uint64(limit-len(records)), pageMessages, to)
		page, err := l.readPage(ctx, p, room, to-n+1, to, int(n), math.MaxInt, high)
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
			break // the room was cut
		}
	}
	slices.Reverse(records)
	return records, nil
}

// readPage returns the records from..to, fewer once there are limit or maxBytes of content. All
// of them exist: to is at most the sequence of head. A replica's answer counts only as
// far as it has no gap but for records that are stored singly; if it ends too early another
// replica is asked. Those below the room's beginning are left out.
func (l *Log) readPage(ctx context.Context, p *partitionState, room string, from, to uint64, limit, maxBytes int, head place) ([]roomlog.Record, error) {
	subject := roomSubject(p, room)
	singles := singleRecords{log: l, partition: p, room: room, upTo: max(p.mustReach.Load(), head.streamSeq)}
	from, err := singles.skipRemoved(ctx, from)
	if err != nil || from > to {
		return nil, err
	}
	if span := uint64(limit); span <= to-from {
		to = from + span - 1
	}
	at, err := l.seekRecord(ctx, p.stream, subject, from, head)
	if err != nil {
		return nil, err
	}
	var records []roomlog.Record
	var last place
	take := func(r roomlog.Record) {
		records = append(records, r)
		from++
		maxBytes -= len(r.Content)
	}
	for wait := time.Millisecond; from <= to && maxBytes > 0; {
		want := min(to-from+1+nearEnough, pageMessages)
		most := min(min(maxBytes, pageBytes)*3/2+1<<10, int(want)*512+16<<10) // a message may hold many records
		found, _, err := l.askReplica(ctx, p.stream, request{Seq: at, NextFor: subject, Batch: int(want), MaxBytes: most})
		progress := false
		for _, m := range found {
			pack, err := decodeRecords(room, m)
			if err != nil {
				return nil, err
			}
			for from < pack[0].Seq && from <= to && maxBytes > 0 { // the pack that they were in was erased
				single, there, err := singles.find(ctx, from)
				if err != nil {
					return nil, err
				}
				if !there {
					break
				}
				take(single)
				progress = true
			}
			if pack[0].Seq > from {
				break // a gap
			}
			for _, r := range pack {
				if r.Seq != from || from > to || maxBytes <= 0 {
					continue
				}
				last = place{r.Seq, m.streamSeq}
				single, there, err := singles.find(ctx, from)
				if err != nil {
					return nil, err
				}
				if there {
					r = single
				}
				take(r)
			}
			at, progress = m.streamSeq+1, true
		}
		if progress {
			continue
		}
		if err == nil {
			err = errLagging
		}
		if ctx.Err() != nil || pause(ctx, wait) != nil {
			return nil, unreachable(p.stream, err)
		}
		wait = min(2*wait, 50*time.Millisecond)
		singles.forget() // the gap's may be stored singly or cut by now
		begins, err := singles.skipRemoved(ctx, from)
		if err == nil && begins == from && len(found) > 0 {
			begins, err = singles.skipPurged(ctx, from)
		}
		if err != nil || begins > from && len(records) > 0 || begins > to {
			return records, err
		}
		from = begins
		if len(records) == 0 { // the place may be wrong, since the stream has lost its end
			l.places.forget(subject)
			if at, err = l.seekRecord(ctx, p.stream, subject, from, head); err != nil {
				return nil, err
			}
		}
	}
	if last.streamSeq > 0 {
		l.places.add(subject, last)
	}
	return records, nil
}
