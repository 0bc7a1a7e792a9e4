package jetstreamlog

import (
	"context"
	"strconv"
	"strings"
)

// Erasure must find old messages, and searching the stream for them loads many blocks while writes wait. The read cache
// has their stream sequences. Those are only hints: a server confirms each one, and the search remains as the fallback.

// maxHintedVersions limits how far back the versions of a record are followed.
const maxHintedVersions = 10_000

// packHints returns the stream sequences at which the pack of a record may be, or an earlier one of its room.
func (r cachedRoom) packHints(seq uint64) (hints []uint64) {
	for back := range min(seq+1, packRecords) {
		if versions := r.RecordVersions(seq-back, maxHintedVersions); len(versions) > 0 {
			hints = append(hints, versions[len(versions)-1])
		}
		if !r.IsSingle(seq - back) { // Its pack has not been erased.
			break
		}
	}
	if len(hints) > 2 {
		hints = []uint64{hints[0], hints[len(hints)-1]}
	}
	return hints
}

// versionHints returns the stream sequences of the newest messages of the subject with a suffix, newest first.
func (r cachedRoom) versionHints(suffix string, limit int) []uint64 {
	if part, ok := partOf(suffix); ok {
		return r.PartVersions(part, limit)
	}
	if seq, err := strconv.ParseUint(suffix[strings.LastIndexByte(suffix, '.')+1:], 10, 64); err == nil {
		return r.RecordVersions(seq, limit)
	}
	return nil
}

// hints returns the result of a query for hints, or nothing if it fails.
func (r *roomReader) hints(ctx context.Context, q query) []uint64 {
	found, _ := r.read(ctx, q)
	return found.Hints
}

// seekWithHints is like seekRecord, but first tries the cached positions of the record and of those just before it.
func (l *Log) seekWithHints(ctx context.Context, p *partitionState, room string, want uint64, head streamPos) (uint64, error) {
	for _, hint := range l.hints(ctx, query{Kind: queryPackHints, Partition: p.number, Room: room, Seq: want}) {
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
