package jetstreamlog

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/shard/roomlog"
)

const (
	// eraseBurst is how long erasure may block appends at a time. Erasing one message takes a server 5 to 50 ms,
	// because it rewrites the whole block file of up to 8 MiB.
	eraseBurst          = 40 * time.Millisecond
	eraseStepTimeout    = 5 * time.Second        // longest that appends are blocked if servers do not respond
	eraseRetryDelay     = 100 * time.Millisecond // delay between attempts to erase a message
	replicaPollInterval = 10 * time.Millisecond  // interval for polling the replicas
	eraseMaxLag         = 100                    // operations that a replica may lag, since other partitions keep writing
)

// Erase makes the servers overwrite the old text of replaced records and the text of closed rooms. Streams created by
// px's first release forbid erasing messages. In those streams, old text is only hidden from reads, and stays on disk
// until the log is exported and imported into new streams.
func (l *Log) Erase(ctx context.Context, partition int, epoch uint64) error {
	p, err := l.stateOf(partition)
	if err != nil {
		return err
	}
	ctx, done, err := l.calls.begin(ctx, eraseTimeout)
	if err != nil {
		return err
	}
	defer done()
	err = errStale
	for errors.Is(err, errStale) { // an earlier write that timed out was stored late, so start over
		err = l.eraseAll(ctx, p, epoch)
	}
	if isFull(err) {
		if err = l.purgeListed(ctx, p); err == nil {
			err = l.eraseAll(ctx, p, epoch)
		}
	}
	if err != nil {
		return fmt.Errorf("cannot erase the text of deleted messages in partition %d: %w", partition, err)
	}
	return nil
}

// eraseAll makes one attempt to erase everything. It returns errStale if the partition has a newer message than
// expected.
func (l *Log) eraseAll(ctx context.Context, p *partitionState, epoch uint64) error {
	closed, err := l.closedRooms(ctx, p)
	if err != nil {
		return err
	}
	purges := &purgeTracker{due: map[string]bool{}, done: map[string]uint64{}}
	for _, room := range closed {
		if err := l.eraseRoom(ctx, p, epoch, room, purges); err != nil {
			return err
		}
	}
	if err := l.eraseListed(ctx, p, epoch, purges); err != nil || len(purges.due) == 0 {
		return err
	}
	// Purge last, for two reasons: the text of a purged message can no longer be overwritten, and a missing NATS
	// permission to purge must not prevent the erasures above.
	if err := l.purgeDue(ctx, p, epoch, purges); err != nil {
		return err
	}
	return l.eraseListed(ctx, p, epoch, purges) // removes the purged rooms from the erasure list
}

// beginErasing blocks appends to the partition until done is called, checks that all replicas are up to date, and
// calls prepareWrite, so that later reads see everything that precedes the next write. The returned context expires
// after eraseStepTimeout.
func (l *Log) beginErasing(ctx context.Context, p *partitionState, epoch uint64) (_ context.Context, done func(), err error) {
	p.mu.Lock()
	ctx, cancel := context.WithTimeout(ctx, l.calls.scale(eraseStepTimeout))
	done = func() {
		cancel()
		p.mu.Unlock()
	}
	info, err := l.awaitInfo(ctx, p.stream, "", 0)
	if err == nil {
		err = info.checkReplicas(eraseMaxLag)
	}
	if err == nil {
		err = l.prepareWrite(ctx, p, epoch)
	}
	if err != nil {
		done()
		return nil, nil, err
	}
	return ctx, done, nil
}

// HasUnerased reports whether the servers' files may contain text that should be erased.
func (l *Log) HasUnerased(ctx context.Context, partition int) (bool, error) {
	p, err := l.stateOf(partition)
	if err != nil {
		return false, err
	}
	ctx, done, err := l.calls.begin(ctx, readTimeout)
	if err != nil {
		return false, err
	}
	defer done()
	if list, err := l.readErasureList(ctx, p); err != nil || len(list) > 0 {
		return err == nil, err
	}
	closed, err := l.closedRooms(ctx, p)
	return len(closed) > 0, err
}

// eraseListed erases the old text of every record on the partition's erasure list. It adds truncated rooms that need
// a purge to purges.
func (l *Log) eraseListed(ctx context.Context, p *partitionState, epoch uint64, purges *purgeTracker) error {
	for {
		if more, err := l.eraseBatch(ctx, p, epoch, purges); err != nil || !more {
			return err
		}
	}
}

// eraseBatch erases the old text of records on the partition's erasure list for about the duration eraseBurst, and
// reports whether more remain.
func (l *Log) eraseBatch(ctx context.Context, p *partitionState, epoch uint64, purges *purgeTracker) (more bool, err error) {
	ctx, done, err := l.beginErasing(ctx, p, epoch)
	if err != nil {
		return false, err
	}
	defer done()
	newest, err := l.newestMessages(ctx, p, unerasedSubject(p))
	if err != nil {
		return false, err
	}
	list, err := decodeErasureList(newest[unerasedSubject(p)])
	if err != nil || len(list) == 0 {
		return false, err
	}
	deadline := time.Now().Add(eraseBurst)
	for room, seqs := range list {
		if len(seqs) == 0 && purges.due[room] {
			continue
		}
		delete(purges.due, room)
		for len(seqs) > 0 && time.Now().Before(deadline) {
			finished, err := l.eraseRecord(ctx, p, room, seqs[0], deadline)
			if err != nil {
				return false, err
			}
			if finished {
				seqs = seqs[1:]
			}
		}
		list[room] = seqs
		if len(seqs) > 0 || time.Now().After(deadline) {
			continue
		}
		finished, err := l.eraseMetadata(ctx, p, room, deadline)
		if err != nil {
			return false, err
		}
		if !finished {
			continue
		}
		switch first, err := l.readFirstSeq(ctx, p, room); {
		case err != nil:
			return false, err
		case first == purges.done[room]: // already purged, or never truncated (both 0)
			delete(list, room)
		default:
			purges.due[room] = true
		}
	}
	if err := l.awaitReplicas(ctx, p.stream, 0); err != nil {
		return false, err
	}
	m, err := l.erasureListMessage(p, list, newest[unerasedSubject(p)])
	if err != nil {
		return false, err
	}
	return len(list) > len(purges.due), l.publishAuxiliary(ctx, p, m)
}

// eraseMetadata erases old versions of a room's topic, settings and truncation marker. It stops at the deadline, and
// reports whether it finished.
func (l *Log) eraseMetadata(ctx context.Context, p *partitionState, room string, deadline time.Time) (finished bool, err error) {
	if !p.denyDelete {
		// A changed record may have set the topic or a room setting, which are also stored in these subjects.
		for _, subject := range []string{topicSubject(p, room), factsSubject(p, room), markerSubject(p, room)} {
			if finished, err := l.eraseOldVersions(ctx, p, subject, deadline); err != nil || !finished {
				return false, err
			}
		}
	}
	return true, nil
}

// eraseRecord erases the old text of a changed record: the batch message (pack) that first stored it, and its earlier
// edits. It stops at the deadline, and reports whether it finished.
func (l *Log) eraseRecord(ctx context.Context, p *partitionState, room string, seq uint64, deadline time.Time) (finished bool, err error) {
	pack, err := l.findPack(ctx, p, room, seq)
	if err != nil {
		return false, err
	}
	if pack.streamSeq > 0 {
		if target, is := reactionIn(room, pack, seq); is { // old versions of the reaction's target also contain the user and emoji
			if finished, err := l.eraseRecord(ctx, p, room, target, deadline); err != nil || !finished {
				return false, err
			}
		}
		if err := l.splitPack(ctx, p, room, pack); err != nil {
			return false, err
		}
		if err := l.eraseMessage(ctx, p.stream, pack.streamSeq); err != nil {
			return false, err
		}
	}
	return l.eraseOldVersions(ctx, p, singleSubject(p, room, seq), deadline)
}

// reactionIn returns the sequence of the message that the record with sequence seq reacts to. ok is false unless that
// record is a reaction and the only record in pack, its NATS message. Only imported reactions share a pack with other
// records.
func reactionIn(room string, pack message, seq uint64) (target uint64, ok bool) {
	records, err := decodeRecords(room, pack)
	if err != nil || len(records) != 1 {
		return 0, false
	}
	to, ok := records[0].Reaction()
	return to.Seq, ok && to.Seq < seq
}

// eraseOldVersions erases all messages of a subject except the newest, and reports whether it finished. A bot may
// have edited a message thousands of times, so it stops at the deadline, after erasing at least one.
func (l *Log) eraseOldVersions(ctx context.Context, p *partitionState, subject string, deadline time.Time) (finished bool, err error) {
	count, err := l.countVersions(ctx, p, subject)
	if err != nil || count <= 1 {
		return err == nil, err
	}
	hinted, err := l.eraseHintedVersions(ctx, p, subject, count, deadline)
	erased := hinted > 0
	if err != nil || hinted == count-1 || (erased && time.Now().After(deadline)) {
		return hinted == count-1, err
	}
	var former uint64 // stream sequence of the previous message
	for from := uint64(1); ; from = former + 1 {
		m, err := l.getFromLeader(ctx, p.stream, getMessageRequest{Seq: from, NextFor: subject})
		if errors.Is(err, errNoMessage) {
			return true, nil
		}
		if err != nil || erased && time.Now().After(deadline) {
			return false, err
		}
		if former > 0 {
			if err := l.eraseMessage(ctx, p.stream, former); err != nil {
				return false, err
			}
			erased = true
		}
		former = m.streamSeq
	}
}

// findPack returns the batch message (pack) that contains a record, or the zero message if that was erased.
func (l *Log) findPack(ctx context.Context, p *partitionState, room string, seq uint64) (message, error) {
	head, headAt, err := l.roomHead(ctx, p, room)
	if err != nil {
		return message{}, err
	}
	from, err := l.seekWithHints(ctx, p, room, seq, streamPos{head.Seq, headAt})
	for err == nil {
		var m message
		if m, err = l.getFromLeader(ctx, p.stream, getMessageRequest{Seq: from, NextFor: roomSubject(p, room)}); err != nil {
			break
		}
		var found recordRange
		if found, err = decodeRecordRange(m); err != nil {
			break
		}
		switch {
		case found.first > seq:
			return message{}, nil
		case m.streamSeq == headAt && seq == 0: // clearNewestPack has already erased the creation's text
			return message{}, nil
		case m.streamSeq == headAt: // cannot happen: every edit appends a newer record to the room
			return message{}, fmt.Errorf("%w: internal error: cannot erase record %d of %s, because it is the room's newest", roomlog.ErrRefused, seq, room)
		case found.last >= seq:
			return m, nil
		}
		from = m.streamSeq + 1
	}
	return message{}, err
}

// splitPack stores each record of a batch message (pack) as a separate message, unless it already has one, so that the
// batch can be erased.
func (l *Log) splitPack(ctx context.Context, p *partitionState, room string, pack message) error {
	records, err := decodeRecords(room, pack)
	if err != nil {
		return err
	}
	subjects := []string{markerSubject(p, room)}
	for i := range records {
		subjects = append(subjects, singleSubject(p, room, records[i].Seq))
	}
	newest, err := l.newestFromReplica(ctx, p, p.minReadSeq.Load(), subjects...)
	if err != nil {
		return err
	}
	first, err := decodeMarker(newest[markerSubject(p, room)])
	if err != nil {
		return err
	}
	var msgs []*nats.Msg
	for i := range records {
		_, isSingle := newest[singleSubject(p, room, records[i].Seq)]
		if isSingle || records[i].Seq < max(first, 1) { // skip the creation record too; the topic is stored separately
			continue
		}
		m, err := encodeSingle(p, &records[i])
		if err != nil {
			return err
		}
		msgs = append(msgs, m)
	}
	if len(msgs) == 0 {
		return nil
	}
	return l.publishAuxiliary(ctx, p, msgs...)
}

// publishAuxiliary publishes NATS messages that add no new records, such as truncation markers and the erasure list.
// After an error they may or may not be stored, and the caller must retry. The caller holds p.mu and has called
// prepareWrite, usually through beginErasing.
func (l *Log) publishAuxiliary(ctx context.Context, p *partitionState, msgs ...*nats.Msg) error {
	_, err := l.publishNext(ctx, p, msgs, "roomlog.erase.inTx", func(context.Context, uint64) (uint64, bool, error) { return 0, false, roomlog.ErrNoAnswer })
	if err != nil && !errors.Is(err, roomlog.ErrLostTail) {
		p.dropWriteCache()
	}
	return err
}
