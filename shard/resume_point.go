package shard

import (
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

// resumeStep is what a join does next to find its resumePoint.
type resumeStep int

const (
	resumeNow      resumeStep = iota // The point is known.
	confirmOwner                     // The client seems to have more than this shard, which may have been replaced.
	searchLog                        // The room's memory does not suffice.
	rejectPosition                   // The client names a sequence that does not exist, and no epoch to go by.
)

// resumeSearch holds what one join has learned from storage.
type resumeSearch struct {
	session *session
	command comms.JoinRoom

	// Each result is valid only for the value that it was obtained for. A move or a reload replaces those values.
	confirmed *partition // this shard has confirmed that it owns the partition
	searched  *openRoom  // found is the result of searching the room's log
	found     resumePoint
}

// nextStep decides how the join continues. The point is valid with resumeNow. The caller holds the partition's mu.
//
// A loss of records takes the most steps: searchLog finds it, confirmOwner follows, and searchLog runs again.
func (s *resumeSearch) nextStep(r *openRoom) (resumeStep, resumePoint) {
	seen := s.command.After
	if seen == nil {
		return resumeNow, resumePoint{}
	}
	isAhead := seen.Seq > r.Head().Seq
	hasUnknownRecords := isAhead || s.found.historyLost // s.found is zero until searchLog has run.
	if hasUnknownRecords && s.confirmed != r.partition {
		return confirmOwner, resumePoint{}
	}
	if isAhead && seen.Epoch == 0 {
		return rejectPosition, resumePoint{}
	}
	if hasExpired := seen.Seq < r.First(); hasExpired { // Nothing remains to compare the client's record with.
		return resumeNow, resumePoint{after: r.First() - 1, historyLost: true}
	}
	if after, isInMemory := r.ResumeAfter(seen); isInMemory {
		return resumeNow, resumePoint{after: after}
	}
	if s.searched == r {
		return resumeNow, s.found
	}
	return searchLog, resumePoint{}
}

// confirmOwner rules out that the shard has been replaced, or that its reads are outdated, before it tells a client that
// records were lost. The caller must not hold p.mu.
func (s *resumeSearch) confirmOwner(p *partition) error {
	s.session.out.Flush()
	err := p.confirmOwnership(s.session.ctx)
	if err != nil && !p.hasEnded() { // If the partition has ended, entering the room again redirects the client.
		return errUnconfirmed
	}
	s.confirmed = p
	s.searched, s.found = nil, resumePoint{} // An earlier search may have read outdated records.
	return nil
}

// searchLog compares the client's position with the log. first is the sequence of the room's oldest record, or 0. The caller
// must not hold the partition's mu.
func (s *resumeSearch) searchLog(r *openRoom, first uint64) error {
	s.session.out.Flush()
	name, seen := s.command.Room, *s.command.After
	epochAt := func(seq uint64) (uint64, error) {
		record, err := r.partition.readRecord(s.session.ctx, name, seq)
		if record == nil {
			return 0, err
		}
		return record.Epoch, nil
	}
	found := resumePoint{after: seen.Seq}
	epoch, err := epochAt(seen.Seq)
	if err == nil && epoch != seen.Epoch {
		found.historyLost = true
		found.after, err = clocks.LastShared(seen, first, time.Now(), epochAt)
	}
	if err != nil {
		return storageError(err, name)
	}
	s.searched, s.found = r, found
	return nil
}
