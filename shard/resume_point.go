package shard

import (
	"context"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/clocks"
)

// A client that rejoins a room names the last record that it has, by sequence and epoch, and normally continues after it.
// But that record may have expired, or storage may have lost it and given its sequence to another. This file finds the last
// record that the client and the log have in common.

var (
	errAfterTooHigh = &comms.Error{
		Code:    comms.CodeBadRange,
		Message: "field \"after\" is greater than the room's newest sequence number; join without this field",
	}
	errUnconfirmed = &comms.Error{
		Code:    comms.CodeNotReady,
		Message: "the server cannot confirm that it still serves the room; try again",
		Retry:   200,
	}
)

// resumePoint is the position from which a joining session continues.
type resumePoint struct {
	after       uint64 // sequence of the last record that the session has seen and that the log has not lost
	historyLost bool   // the session saw records that were lost, or its last record has expired
}

// resumePointInMemory returns where a client continues whose last record is seen. isKnown is false if that requires
// findResumePoint. The caller holds the partition's mu.
func (r *openRoom) resumePointInMemory(seen *comms.Position) (from resumePoint, isKnown bool) {
	switch {
	case seen == nil: // The client wants only new records.
		return resumePoint{}, true
	case seen.Seq > r.Head().Seq:
		return resumePoint{}, false
	case seen.Seq < r.First():
		// Retention has removed the client's record, so the two histories cannot be compared. This never happens in a room
		// that has all its records, because First is 0 there.
		return resumePoint{after: r.First() - 1, historyLost: true}, true
	}
	after, isKnown := r.ResumeAfter(seen)
	return resumePoint{after: after}, isKnown
}

// findResumePoint finds the resume point in storage, for a position that is past the room's newest record, or whose epoch
// the room does not remember. The result is valid only if r is still open afterwards. Errors can be sent to the client.
// The caller must not hold the partition's mu.
func (r *openRoom) findResumePoint(ctx context.Context, seen comms.Position) (resumePoint, error) {
	if first, head, _ := r.bounds(); seen.Seq <= head {
		from, err := r.compareWithLog(ctx, seen, first)
		if err != nil || !from.historyLost { // Normally the log has the client's record.
			return from, err
		}
	}

	// The client has a record that this shard cannot find. Another shard may have taken over and stored it, or a replica may
	// be behind. Only a search that follows a confirmation of ownership proves that the record is lost.
	err := r.partition.confirmOwnership(ctx)
	first, head, isOpen := r.bounds()
	switch {
	case !isOpen:
		return resumePoint{}, nil // The caller enters the room again, which redirects the client if the room has moved.
	case err != nil:
		return resumePoint{}, errUnconfirmed
	case seen.Epoch != 0:
		return r.compareWithLog(ctx, seen, first)
	case seen.Seq > head: // Without an epoch, there is nothing to compare.
		return resumePoint{}, errAfterTooHigh
	default:
		return resumePoint{after: seen.Seq}, nil
	}
}

// bounds returns First, the sequence of the newest record, and whether r is still the room's open state. The caller must not
// hold the partition's mu.
func (r *openRoom) bounds() (first, head uint64, isOpen bool) {
	p := r.partition
	p.mu.Lock()
	defer p.mu.Unlock()
	return r.First(), r.Head().Seq, p.rooms[r.Name()] == r
}

// compareWithLog looks for the client's last record in the log. If the log has none with that sequence and epoch, it searches
// back to first for the last record that both have.
func (r *openRoom) compareWithLog(ctx context.Context, seen comms.Position, first uint64) (resumePoint, error) {
	epochAt := func(seq uint64) (uint64, error) {
		record, err := r.partition.readRecord(ctx, r.Name(), seq)
		if record == nil {
			return 0, err
		}
		return record.Epoch, nil
	}
	from := resumePoint{after: seen.Seq}
	epoch, err := epochAt(seen.Seq)
	if err == nil && epoch != seen.Epoch {
		from.historyLost = true
		from.after, err = clocks.LastShared(seen, first, time.Now(), epochAt)
	}
	if err != nil {
		return resumePoint{}, storageError(err, r.Name())
	}
	return from, nil
}
