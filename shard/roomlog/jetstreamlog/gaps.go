package jetstreamlog

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"positivity-exchange/shard/roomlog"
)

// findOnLeader is called when a replica has later records of a room, but not the one with sequence seq. It searches the
// leader from stream sequence at. It returns the pack with the record, or nothing if the record is stored individually
// or was truncated. Otherwise the record is lost, and it returns a *roomlog.GapError.
//
// The order of the requests excludes a false alarm: Erase stores a pack's records individually before it removes the
// pack, and Cut stores its marker before anything is purged.
func (s streamReader) findOnLeader(ctx context.Context, p *partitionState, room string, seq, at uint64) ([]message, error) {
	var next recordRange
	for next.last < seq {
		m, err := s.log.getFromLeader(ctx, p.stream, getMessageRequest{Seq: at, NextFor: roomSubject(p, room)})
		if errors.Is(err, errNoMessage) { // A new leader has yet to catch up.
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		if next, err = decodeRecordRange(m); err != nil {
			return nil, err
		}
		if next.first <= seq && seq <= next.last {
			return []message{m}, nil
		}
		at = m.streamSeq + 1
	}
	singles, err := s.log.singlesBefore(ctx, p, room, next.first)
	if err != nil {
		return nil, err
	}
	gap := &roomlog.GapError{Room: room, From: seq, To: next.first - 1}
	if i, _ := slices.BinarySearch(singles, seq); i < len(singles) {
		gap.To = singles[i] - 1
	}
	marker, err := s.log.getFromLeader(ctx, p.stream, getMessageRequest{LastFor: markerSubject(p, room)})
	if err != nil && !errors.Is(err, errNoMessage) {
		return nil, err
	}
	if first, err := decodeMarker(marker); err != nil || first > seq || gap.To < seq {
		return nil, err
	}
	return nil, fmt.Errorf("%w: %w", roomlog.ErrRefused, gap)
}

// mayLackMarker reports whether a room's oldest records may have been purged without a truncation marker. Only a full
// stream needs that, and embedded servers have no limit.
func (s streamReader) mayLackMarker(p *partitionState, room string) bool {
	_, isReclaimed := p.purgedCreations.Load(room)
	return s.log.embedded == nil || isReclaimed
}

// damageRemedy is the fix for records that a stream has lost.
const damageRemedy = "check the disks of the NATS servers; if no replica has the records, save the rest with px export, " +
	"and restore that export or an earlier one (see px help backup)"
