package clocks

import (
	"sort"
	"time"

	"positivity-exchange/comms"
)

// After a restore, new records reuse the numbers of lost ones, and a reader must go back to where the histories part.
// Epochs are times, so the new records normally have higher ones. A wrong clock breaks that order.

// Era is about 35 years in milliseconds. If a wrong clock has left an epoch in the future, roomlog.NewEpoch adds
// multiples of Era to the current time, so that epochs still increase.
const Era = 1 << 40

// LastShared returns a sequence up to which a room and a reader have the same records. lost is the reader's position,
// which the room no longer has, and first is the room's oldest sequence. If the epochs prove nothing, the result is
// first-1. epochAt returns 0 for a missing record.
func LastShared(lost comms.Position, first uint64, now time.Time, epochAt func(seq uint64) (uint64, error)) (_ uint64, err error) {
	first = max(first, 1)
	lastUpTo := func(limit uint64) (last comms.Position) { // Epochs never decrease within one history.
		last.Seq = first - 1
		sort.Search(int(lost.Seq+1-first), func(i int) bool {
			at := comms.Position{Seq: first + uint64(i)}
			if err == nil { // After an error, finish the search without further reads.
				at.Epoch, err = epochAt(at.Seq)
			}
			isBeyond := err != nil || at.Epoch == 0 || at.Epoch > limit
			if !isBeyond {
				last = at
			}
			return isBeyond
		})
		return last
	}
	shared := lastUpTo(lost.Epoch)
	if shared.Epoch == lost.Epoch {
		return shared.Seq, err
	}
	began := lost.Epoch % Era
	if limit := shared.Epoch - shared.Epoch%Era + began; limit < shared.Epoch { // The lost history had skipped an era.
		shared = lastUpTo(limit)
	}
	isFromFuture := lost.Epoch > uint64(now.UnixMilli()) && began > uint64(now.Add(comms.ClockSkew).UnixMilli())%Era
	if shared.Seq == lost.Seq || isFromFuture {
		return first - 1, err
	}
	return shared.Seq, err
}
