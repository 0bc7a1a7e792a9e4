// Package timeline searches a room's records by time. Records are ordered by sequence only: each has the time of the
// shard that stored it, and that clock may have been unset (1970), ahead or behind.
//
// The client and the servers share this package. It is not a part of the SDK.
package timeline

import (
	"slices"
	"sort"
	"time"

	"positivity-exchange/comms"
)

// minPlausibleTime is 1 January 2001 in Unix milliseconds. Clocks that were never set start in 1970, 1980 or 2000.
const minPlausibleTime = 978307200000

// IsUnset reports whether at, the time of a record, is so early that it must come from a clock that was never set. It
// returns false if since, the start of the period being searched, is itself that early. Both are Unix milliseconds.
func IsUnset(at, since int64) bool { return at < minPlausibleTime && since >= minPlausibleTime }

// IsFuture reports whether a time in Unix milliseconds is later than a correct clock can have shown.
func IsFuture(at int64) bool { return at > time.Now().Add(comms.ClockSkew).UnixMilli() }

// maxConsecutiveOld is the number of consecutive old records after which a Recent search stops.
const maxConsecutiveOld = 1000

// Recent finds the records stored since a given time. The caller passes it a room's records from newest to oldest.
//
// A record's timestamp is trusted unless its position contradicts it. A record dated in the future is old if an old
// record follows it, and a record from an unset clock is recent if a recent record precedes it.
type Recent[T any] struct {
	Since int64 // start of the period to search, Unix milliseconds
	Found []T   // the values of the recent records, newest first

	// undated holds the values of records whose time comes from a clock that was never set. They move to Found if a
	// record stored before them turns out to be recent.
	undated []T
	old     int // number of consecutive records older than Since
}

// Look processes the next older record, given its time and the values to collect if it is recent. It reports whether
// the caller should continue.
func (r *Recent[T]) Look(at int64, values ...T) (more bool) {
	switch {
	case IsUnset(at, r.Since):
		r.undated = append(r.undated, values...)
	case at < r.Since:
		r.old++
	case !IsFuture(at):
		r.Found, r.undated, r.old = append(append(r.Found, r.undated...), values...), nil, 0
	case r.old == 0:
		r.Found = append(r.Found, values...)
	}
	return r.old < maxConsecutiveOld
}

// sampleSize is the number of records that First reads at each step.
const sampleSize = 31

// First returns the sequence number of the first record at or after since, in Unix milliseconds, or last if there is
// none. The read function returns up to limit records starting at from.
//
// First bisects on the median of a sample, so it tolerates a few misdated records, and any number that are dated 1970
// or in the future.
func First(since int64, last uint64, read func(from uint64, limit int) ([]comms.Record, error)) (seq uint64, err error) {
	dated := func(from uint64) (records []comms.Record) { // returns the next records that have a plausible time
		for limit := sampleSize; err == nil && from <= last && len(records) == 0; limit = comms.MaxPage {
			if records, err = read(from, limit); len(records) == 0 {
				break
			}
			from = records[len(records)-1].Seq + 1
			records = slices.DeleteFunc(records, func(r comms.Record) bool { return IsUnset(r.Time, since) || IsFuture(r.Time) })
		}
		return records[:min(len(records), sampleSize)]
	}
	isSince := func(r comms.Record) bool { return r.Time >= since }
	near := 1 + uint64(sort.Search(int(last)-1, func(i int) bool {
		records := dated(uint64(i) + 1)
		all := len(records)
		return 2*len(slices.DeleteFunc(records, isSince)) <= all
	}))
	// The sample that starts at near is the first in which most records are at or after since, so the boundary lies
	// within it. The first such record may be misdated, so choose the record from which they most outnumber the older
	// ones.
	records := dated(near)
	seq, best, balance := last, 0, 0
	for _, r := range slices.Backward(records) {
		if !isSince(r) {
			balance--
		} else if balance++; balance > best {
			seq, best = r.Seq, balance
		}
	}
	return seq, err
}
