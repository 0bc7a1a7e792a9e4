package roomlog

import (
	"time"

	"positivity-exchange/comms/server/clocks"
)

const (
	// clockSlack is how far, in milliseconds, the previous epoch may be ahead of the clock before NewEpoch assumes
	// that a clock was wrong and skips ahead by an era.
	clockSlack = uint64(time.Hour / time.Millisecond)
	// era is the step, about 35 years in milliseconds, that NewEpoch adds to the time to exceed an epoch from the
	// future.
	era = clocks.Era
)

// NewEpoch returns the epoch for an ownership that begins now. last is the previous epoch, or 0 if there is none.
//
// The epoch is the time in Unix milliseconds. After a log is restored to an earlier state, new epochs are therefore
// higher than the lost ones, and clients can distinguish lost records from new records with the same sequences.
//
// If a clock once ran ahead, last is in the future, and multiples of the constant era are added to the time until it
// exceeds last. Simply incrementing last would repeat epochs that a restored log has lost.
func NewEpoch(last uint64, now time.Time) uint64 {
	epoch := uint64(max(now.UnixMilli(), 0))
	if last > epoch+clockSlack {
		epoch += (last - epoch + era - 1) / era * era
	}
	return max(last+1, epoch)
}
