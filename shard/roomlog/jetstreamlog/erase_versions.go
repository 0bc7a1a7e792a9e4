package jetstreamlog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go"

	"positivity-exchange/shard/roomlog"
)

// A program that streams a message stores hundreds of versions, and erasing each would write gigabytes. This file erases
// only the versions whose text has disappeared. The others stay findable, and are judged again after the next change. The
// functions stop when the turn is used up, and report whether they have finished.

// eraseRecord erases the old text of a changed record: the batch message (pack) that first stored it, and its earlier edits.
func (e *erasure) eraseRecord(ctx context.Context, room string, seq uint64) (finished bool, err error) {
	pack, err := e.findPack(ctx, e.p, room, seq)
	if err != nil {
		return false, err
	}
	if pack.streamSeq > 0 {
		if finished, err := e.erasePack(ctx, room, seq, pack); err != nil || !finished {
			return false, err
		}
	}
	return e.eraseOldVersions(ctx, singleSubject(e.p, room, seq))
}

// erasePack erases the pack with the first version of a record, unless the record retains that version.
func (e *erasure) erasePack(ctx context.Context, room string, seq uint64, pack message) (finished bool, err error) {
	subject := singleSubject(e.p, room, seq)
	newest, err := e.newestMessages(ctx, e.p, subject)
	if err != nil || retains(newest[subject], pack) {
		return err == nil, err
	}
	if target, is := reactionIn(room, pack, seq); is { // old versions of the reaction's target also contain the user and emoji
		if finished, err := e.eraseRecord(ctx, room, target); err != nil || !finished {
			return false, err
		}
	}
	if e.blocks > 0 {
		return false, nil
	}
	if err := e.splitPack(ctx, e.p, room, pack); err != nil {
		return false, err
	}
	return true, e.overwrite(ctx, pack.streamSeq)
}

// retains applies roomlog.Record.Retains to a single record, and to its version in an earlier message. It returns false
// for all other messages.
func retains(single, earlier message) bool {
	_, room, suffix, _ := splitSubject(single.subject)
	if !strings.HasPrefix(suffix, "m.") {
		return false
	}
	now, nowErr := decodeRecords(room, single)
	was, wasErr := decodeRecords(room, earlier)
	isRetained := func(r roomlog.Record) bool { return r.Seq == now[0].Seq && now[0].Retains(&r) }
	return nowErr == nil && wasErr == nil && slices.ContainsFunc(was, isRetained)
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

// versionScan is the progress of eraseOldVersions in one subject. A record may have thousands of versions.
type versionScan struct {
	newest message         // against which the versions were judged
	left   int             // versions that have not been judged
	kept   map[uint64]bool // by stream sequence
	tried  map[uint64]bool // hints
	from   uint64          // where the search continues once no hint is left
}

// eraseOldVersions erases the messages of a subject, except the newest and those that it retains.
func (e *erasure) eraseOldVersions(ctx context.Context, subject string) (finished bool, err error) {
	scan, err := e.resumeScan(ctx, subject)
	if err != nil {
		return false, err
	}
	hints := e.untriedHints(ctx, subject, scan)
	for steps := 0; scan.left > 0; steps++ {
		if e.blocks > 0 || (steps > 0 && time.Now().After(e.deadline)) {
			return false, nil
		}
		request := getMessageRequest{Seq: scan.from, NextFor: subject}
		if steps < len(hints) {
			request, scan.tried[hints[steps]] = getMessageRequest{Seq: hints[steps]}, true
		}
		m, err := e.getFromLeader(ctx, e.p.stream, request)
		if err != nil && !errors.Is(err, errNoMessage) {
			return false, err
		}
		isOld := m.subject == subject && m.streamSeq < scan.newest.streamSeq
		if request.NextFor != "" {
			if !isOld {
				break
			}
			scan.from = m.streamSeq + 1
		}
		if !isOld || scan.kept[m.streamSeq] {
			continue
		}
		if retains(scan.newest, m) {
			scan.kept[m.streamSeq] = true
		} else if err := e.overwrite(ctx, m.streamSeq); err != nil {
			return false, err
		}
		scan.left--
	}
	delete(e.scans, subject)
	return true, nil
}

// resumeScan returns the scan of a subject. It starts over if the kept versions may have lost their text.
func (e *erasure) resumeScan(ctx context.Context, subject string) (*versionScan, error) {
	count, err := e.countVersions(ctx, e.p, subject)
	if err != nil || count <= 1 {
		return &versionScan{}, err
	}
	newest, err := e.getFromLeader(ctx, e.p.stream, getMessageRequest{LastFor: subject})
	if err != nil {
		return nil, err
	}
	scan := e.scans[subject]
	if scan == nil || (scan.newest.streamSeq != newest.streamSeq && !retains(newest, scan.newest)) {
		scan = &versionScan{kept: map[uint64]bool{}, tried: map[uint64]bool{}, from: 1}
		e.scans[subject] = scan
	}
	scan.newest, scan.left = newest, count-1-len(scan.kept)
	return scan, nil
}

// untriedHints returns the stream sequences at which a scan's remaining versions may be.
func (e *erasure) untriedHints(ctx context.Context, subject string, scan *versionScan) []uint64 {
	if scan.left <= 0 || scan.from > 1 {
		return nil
	}
	_, room, suffix, _ := splitSubject(subject)
	q := query{Kind: queryVersionHints, Partition: e.p.number, Room: room, Suffix: suffix, Limit: 1 + scan.left + len(scan.tried)}
	return slices.DeleteFunc(e.hints(ctx, q), func(hint uint64) bool {
		return hint == 0 || hint >= scan.newest.streamSeq || scan.tried[hint]
	})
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
