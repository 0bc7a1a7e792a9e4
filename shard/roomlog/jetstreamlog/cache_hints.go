package jetstreamlog

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Erasure must find old messages, and searching the stream for them loads many blocks while writes wait. The read cache
// has their stream sequences. Those are only hints: a server confirms each one, and the search remains as the fallback.

// maxHintedVersions limits how far back the versions of a record are followed.
const maxHintedVersions = 10_000

// seekWithHints is like seekRecord, but first tries the cached positions of the record and of those just before it.
func (l *Log) seekWithHints(ctx context.Context, p *partitionState, room string, want uint64, head streamPos) (uint64, error) {
	var hints []uint64
	l.viewRoom(ctx, p.number, room, func(r cachedRoom) error {
		for back := range min(want+1, packRecords) {
			if versions := r.RecordVersions(want-back, maxHintedVersions); len(versions) > 0 {
				hints = append(hints, versions[len(versions)-1])
			}
			if !r.IsSingle(want - back) { // Its pack has not been erased.
				break
			}
		}
		return nil
	})
	if len(hints) > 2 {
		hints = []uint64{hints[0], hints[len(hints)-1]}
	}
	for _, hint := range hints {
		m, err := l.getFromLeader(ctx, p.stream, getMessageRequest{Seq: max(hint, 1)})
		if err != nil || m.subject != roomSubject(p, room) {
			continue
		}
		if found, err := decodeRecordRange(m); err == nil && found.first <= want {
			return m.streamSeq, nil
		}
	}
	return l.seekRecord(ctx, p.stream, roomSubject(p, room), want, head)
}

// countVersions returns the number of a subject's messages. The leader loads no block for that.
func (l *Log) countVersions(ctx context.Context, p *partitionState, subject string) (int, error) {
	info, err := l.awaitInfo(ctx, p.stream, subject, 0)
	if err == nil && (info.isLeaderless() || info.State.LastSeq < p.minReadSeq.Load()) {
		err = unreachableError(p.stream, errLagging)
	}
	return int(info.State.Subjects[subject]), err
}

// hintedVersions returns the cached stream sequences of a subject's newest messages, newest first.
func (l *Log) hintedVersions(ctx context.Context, p *partitionState, subject string, limit int) (hints []uint64) {
	_, room, suffix, _ := splitSubject(subject)
	l.viewRoom(ctx, p.number, room, func(r cachedRoom) error {
		if part, ok := partOf(suffix); ok {
			hints = r.PartVersions(part, limit)
		} else if seq, err := strconv.ParseUint(suffix[strings.LastIndexByte(suffix, '.')+1:], 10, 64); err == nil {
			hints = r.RecordVersions(seq, limit)
		}
		return nil
	})
	return hints
}

// eraseHintedVersions erases the oldest of a subject's count messages, but never the newest. It stops at the first wrong
// hint or at the deadline, and returns how many it has erased.
func (l *Log) eraseHintedVersions(ctx context.Context, p *partitionState, subject string, count int, deadline time.Time) (erased int, err error) {
	hints := l.hintedVersions(ctx, p, subject, count)
	if len(hints) < count {
		return 0, nil
	}
	newest, err := l.getFromLeader(ctx, p.stream, getMessageRequest{LastFor: subject})
	if err != nil {
		return 0, err
	}
	for _, hint := range slices.Backward(hints[1:]) {
		if erased > 0 && time.Now().After(deadline) {
			break
		}
		m, err := l.getFromLeader(ctx, p.stream, getMessageRequest{Seq: max(hint, 1)})
		if err != nil && !errors.Is(err, errNoMessage) {
			return erased, err
		}
		if m.subject != subject || m.streamSeq >= newest.streamSeq {
			break
		}
		if err := l.eraseMessage(ctx, p.stream, m.streamSeq); err != nil {
			return erased, err
		}
		erased++
	}
	return erased, nil
}
