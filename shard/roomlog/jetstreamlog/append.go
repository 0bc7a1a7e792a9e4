package jetstreamlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/nats-io/nats.go"

	"positivity-exchange/shard/failpoint"
	"positivity-exchange/shard/roomlog"
)

// roomSubject and topicSubject return the NATS subjects of a room's records and of its topic.
func roomSubject(p *partitionState, room string) string  { return p.filter[:len(p.filter)-1] + room }
func topicSubject(p *partitionState, room string) string { return roomSubject(p, room) + ".topic" }

// validRoom reports whether a room name is a valid subject token and not reserved for px. The names of private rooms
// contain a special character: see comms.IsPrivate.
func validRoom(name string) bool {
	inRoom := func(c rune) bool { return isTokenChar(c) || strings.ContainsRune("@+~", c) }
	return name != "" && name[0] != '_' && !strings.ContainsFunc(name, func(c rune) bool { return !inRoom(c) })
}

// IsRemote implements roomlog.Remote.
func (l *Log) IsRemote() bool { return true }

// Append stores all records in one batch, or none.
func (l *Log) Append(ctx context.Context, partition int, epoch uint64, records []roomlog.Record) error {
	p, err := l.stateOf(partition)
	if err != nil {
		return err
	}
	ctx, done, err := l.calls.begin(ctx, appendTimeout)
	if err != nil {
		return err
	}
	defer done()
	p.mu.Lock()
	defer p.mu.Unlock()
	failpoint.Hit("roomlog.append.beforeBegin")
	if failpoint.Fails("roomlog.append.refuse") {
		return fmt.Errorf("%w: a failpoint", roomlog.ErrRefused)
	}
	if err := l.disks.current().checkAppend(records, l.imports); err != nil {
		return fmt.Errorf("append to partition %d: %w", partition, err)
	}
	for {
		err := l.tryAppend(ctx, p, epoch, records)
		if errors.Is(err, errStale) {
			p.dropWriteCache() // another shard took over, or an earlier write that timed out was stored late
			continue
		}
		if errors.Is(err, roomlog.ErrUnknown) {
			p.dropWriteCache()
		}
		if err != nil {
			return fmt.Errorf("append to partition %d: %w", partition, err)
		}
		failpoint.Hit("roomlog.append.afterCommit")
		if failpoint.Fails("roomlog.append.lose") {
			p.dropWriteCache()
			return fmt.Errorf("%w: a failpoint", roomlog.ErrUnknown)
		}
		return nil
	}
}

// tryAppend makes one attempt to append. It returns errStale if the partition has a newer message than expected. The
// caller holds p.mu.
func (l *Log) tryAppend(ctx context.Context, p *partitionState, epoch uint64, records []roomlog.Record) error {
	if err := l.prepareWrite(ctx, p, epoch); err != nil {
		return err
	}
	if len(records) == 0 {
		return l.confirmOwner(ctx, p)
	}
	if err := l.narrowFenceIfDue(ctx, p); err != nil {
		return err
	}
	firstSeqs := firstSeqsOfNewRooms(records)
	heads, replaced, err := l.checkSequences(ctx, p, records, firstSeqs)
	if err != nil {
		return err
	}
	msgs, unsaved, err := l.factsMessages(ctx, p, records)
	if err != nil {
		return err
	}
	topics := map[string]string{}
	for i := range records {
		r := &records[i]
		if r.Kind == roomlog.KindCreated || r.Kind == roomlog.KindTopic {
			topics[r.Room] = r.Content
		}
	}
	for room, text := range topics {
		// Omit the rollup header, so that eraseOldVersions can find the previous topic. A rollup would hide that
		// message but leave its text in the servers' files.
		m := nats.NewMsg(topicSubject(p, room))
		m.Data = []byte(text)
		msgs = append(msgs, m)
	}
	unpacked, hasChanges := slices.Clone(replaced), len(replaced) > 0 // unpacked: records that get a NATS message each
	for _, r := range records {
		switch {
		case r.IsStateOnly(): // only updates the room's settings or topic; no record is stored
			unpacked = append(unpacked, r)
		case r.Kind == roomlog.KindCreated && firstSeqs[r.Room] > 1:
			unpacked, hasChanges = append(unpacked, r), true
			r.Epoch = epoch
			m, err := markerMessage(p, &r, firstSeqs[r.Room])
			if err != nil {
				return err
			}
			msgs = append(msgs, m)
		}
	}
	if hasChanges {
		changes, err := l.changeMessages(ctx, p, replaced, !roomlog.IsReactionOnly(records))
		if err != nil {
			return err
		}
		msgs = append(msgs, changes...)
	}
	if len(unpacked) > 0 {
		records = slices.DeleteFunc(slices.Clone(records), func(r roomlog.Record) bool { return slices.Contains(unpacked, r) })
	}
	var newest *roomlog.Record // last record of the last message
	for _, records := range packByRoom(records) {
		m, err := encodeRecords(p, epoch, records)
		if err != nil {
			return err
		}
		msgs, newest = append(msgs, m), records[len(records)-1]
	}
	if newest == nil {
		return l.publishAuxiliary(ctx, p, msgs...)
	}
	at, err := l.publishNext(ctx, p, msgs, "roomlog.append.inTx", func(ctx context.Context, conflictSeq uint64) (uint64, bool, error) {
		return l.findStored(ctx, p, epoch, newest, conflictSeq)
	})
	if err != nil {
		return err
	}
	if at == 0 { // the append was stored, but is not the partition's newest message
		p.dropWriteCache()
		return nil
	}
	if len(p.heads)+len(heads) > maxHeads {
		p.heads = map[string]uint64{}
	}
	for room, seq := range heads {
		p.heads[room] = seq
	}
	maps.Copy(p.unsaved, unsaved)
	return nil
}

// confirmOwner stores an empty message, because only a write shows that a majority of the replicas agrees.
func (l *Log) confirmOwner(ctx context.Context, p *partitionState) error {
	marker := takeoverMarker(p)
	if !l.mayRollUp(p, 0) { // Clients can cause any number of these messages, so they must not accumulate.
		newest, err := l.newestMessages(ctx, p, marker.Subject)
		if err != nil {
			return err
		}
		l.limitRollup(p, marker, newest[marker.Subject])
	}
	return l.publishAuxiliary(ctx, p, marker)
}

// publishNext calls publish, expecting that the partition has no message newer than p.newestSeq. The caller holds
// p.mu and has called prepareWrite.
func (l *Log) publishNext(ctx context.Context, p *partitionState, msgs []*nats.Msg, failpointName string, findOutcome outcomeFinder) (uint64, error) {
	msgs = l.endInsideFence(p, msgs)
	fence := p.fenceFilter(p.narrow)
	expectNewest(msgs[0], fence, p.newestSeq)
	expectNewest(msgs[len(msgs)-1], fence, p.newestSeq)
	at, err := l.publish(ctx, write{stream: p.stream, msgs: msgs, failpoint: failpointName, findOutcome: findOutcome, owned: p})
	if errors.Is(err, errStale) && 0 < at && at < p.newestSeq {
		// Do not call p.dropWriteCache: every further write must fail until the owner acquires the partition again.
		return 0, fmt.Errorf("%w: %w: the partition ends at %d of stream %s, not at %d", roomlog.ErrRefused, roomlog.ErrLostTail, at, p.stream, p.newestSeq)
	}
	if err == nil && at > 0 {
		p.newestSeq = at
		p.minReadSeq.Store(at)
	}
	return at, err
}

// findStored checks whether r was stored under epoch, after a publish that got no reply. at is the stream sequence of
// r's message, or 0 if that is not the partition's newest message. conflictSeq is the stream sequence of the message
// with which the retry conflicted, which may be r's own. findStored reads from a replica that has that message, or
// from the leader if conflictSeq is 0.
func (l *Log) findStored(ctx context.Context, p *partitionState, epoch uint64, r *roomlog.Record, conflictSeq uint64) (at uint64, stored bool, err error) {
	p.minReadSeq.Store(conflictSeq)
	head, headAt, err := l.roomHead(ctx, p, r.Room)
	if errors.Is(err, roomlog.ErrNoRoom) || err == nil && head.Seq < r.Seq {
		return 0, false, nil
	}
	if err != nil {
		return 0, false, err
	}
	from, err := l.seekRecord(ctx, p.stream, roomSubject(p, r.Room), r.Seq, streamPos{head.Seq, headAt})
	for err == nil {
		var m message
		if m, err = l.nextMessage(ctx, p.stream, roomSubject(p, r.Room), from); err != nil {
			break
		}
		var found []roomlog.Record
		if found, err = decodeRecords(r.Room, m); err != nil || found[len(found)-1].Seq < r.Seq {
			from = m.streamSeq + 1
			continue
		}
		want := *r
		want.Epoch = epoch
		if !slices.Contains(found, want) {
			return 0, false, nil
		}
		newest, err := l.newestSeq(ctx, p, p.narrow)
		if newest != m.streamSeq {
			return 0, true, err
		}
		return m.streamSeq, true, err
	}
	return 0, false, err
}

// firstSeqsOfNewRooms finds the rooms that have a creation record in records. For each, it returns the sequence of
// the first record that follows the creation record.
func firstSeqsOfNewRooms(records []roomlog.Record) map[string]uint64 {
	first := map[string]uint64{}
	for _, r := range records {
		if seq, made := first[r.Room]; r.Kind == roomlog.KindCreated || made && seq == 0 {
			first[r.Room] = r.Seq
		}
	}
	return first
}

// checkSequences checks that records continue from their rooms' heads. It returns the new heads, and the records that
// replace existing ones. firstSeqs is the result of firstSeqsOfNewRooms.
func (l *Log) checkSequences(ctx context.Context, p *partitionState, records []roomlog.Record, firstSeqs map[string]uint64) (heads map[string]uint64, replaced []roomlog.Record, err error) {
	heads = map[string]uint64{}
	for i := range records {
		r := &records[i]
		if !validRoom(r.Room) {
			return nil, nil, fmt.Errorf("%w: %q cannot name a room", roomlog.ErrRefused, r.Room)
		}
		head, known := heads[r.Room]
		if !known {
			if head, known, err = l.headForWrite(ctx, p, r.Room); err != nil {
				return nil, nil, err
			}
		}
		switch {
		case r.Kind == roomlog.KindCreated && known:
			return nil, nil, fmt.Errorf("%w: %s", roomlog.ErrRoomExists, r.Room)
		case r.Kind == roomlog.KindCreated:
			heads[r.Room] = 0
		case !known:
			return nil, nil, fmt.Errorf("%w: %s", roomlog.ErrNoRoom, r.Room)
		case r.IsStateOnly():
		case r.Kind == roomlog.KindChanged && r.Seq <= head:
			replaced = append(replaced, *r)
		case head == 0 && r.Seq > 0 && r.Seq == firstSeqs[r.Room]:
			heads[r.Room] = r.Seq
		case r.Seq > head+1:
			l.positions.forget(roomSubject(p, r.Room))
			// The head is as old as p.newestSeq, which prepareWrite may have read from an outdated leader.
			if current, err := l.endsBefore(ctx, p, p.newestSeq+1, tailCheckInterval); !current {
				return nil, nil, cmp.Or(err, errStale)
			}
			return nil, nil, fmt.Errorf("%w: %w: %s ends at %d, and %d is to follow", roomlog.ErrRefused, roomlog.ErrLostTail, r.Room, head, r.Seq)
		case r.Seq != head+1:
			return nil, nil, fmt.Errorf("%w: sequence %d of %s, not %d", roomlog.ErrRefused, r.Seq, r.Room, head+1)
		default:
			heads[r.Room] = r.Seq
		}
	}
	return heads, replaced, nil
}

// headForWrite returns a room's newest sequence as of p.newestSeq. known is false if the room does not exist.
func (l *Log) headForWrite(ctx context.Context, p *partitionState, room string) (seq uint64, known bool, err error) {
	if seq, known = p.heads[room]; known {
		return seq, true, nil
	}
	if p.absent == (roomAt{room, p.newestSeq}) {
		return 0, false, nil
	}
	at, _, err := l.roomHead(ctx, p, room)
	if errors.Is(err, roomlog.ErrNoRoom) {
		return 0, false, nil
	}
	return at.Seq, err == nil, err
}

// publishAuxiliary publishes NATS messages that add no new records, such as truncation markers and the erasure list.
// After an error they may or may not be stored, and the caller must retry. The caller holds p.mu and has called
// prepareWrite, usually through erasure.locked.
func (l *Log) publishAuxiliary(ctx context.Context, p *partitionState, msgs ...*nats.Msg) error {
	if len(msgs) == 0 {
		return nil
	}
	_, err := l.publishNext(ctx, p, msgs, "roomlog.erase.inTx", func(context.Context, uint64) (uint64, bool, error) { return 0, false, roomlog.ErrNoAnswer })
	if err != nil && !errors.Is(err, roomlog.ErrLostTail) {
		p.dropWriteCache()
	}
	return err
}
