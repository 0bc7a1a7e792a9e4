package notify

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// maxProgress limits the stored form of a progress, in bytes. An omitted cursor can cause a duplicate after a restart.
const maxProgress = 8 << 10

// progress tells what an Outlet has handled, by room or by the key of a reminder. It is stored as "KEY:SEQ:TIME KEY:SEQ:TIME".
type progress map[string]cursor

// keySent is the key of the cursor whose time is that of the last notification, if the Outlet has an Interval.
const keySent = "!sent"

// cursor is the last handled record of a room.
type cursor struct {
	seq uint64
	at  int64 // when it was set, in Unix milliseconds
}

// parseProgress reverses progress.String. It skips what it cannot parse.
func parseProgress(text string) progress {
	p := progress{}
	for word := range strings.FieldsSeq(text) {
		key, numbers, _ := strings.Cut(word, ":")
		seqText, atText, _ := strings.Cut(numbers, ":")
		seq, badSeq := strconv.ParseUint(seqText, 10, 53)
		at, badTime := strconv.ParseInt(atText, 10, 64)
		if badSeq == nil && badTime == nil {
			p[key] = cursor{seq, at}
		}
	}
	return p
}

// String returns the stored form. It has the newest cursors that fit.
func (p progress) String() string {
	newestFirst := func(a, b string) int { return cmp.Or(cmp.Compare(p[b].at, p[a].at), cmp.Compare(a, b)) }
	var words []string
	size := 0
	for _, key := range slices.SortedFunc(maps.Keys(p), newestFirst) {
		word := fmt.Sprint(key, ":", p[key].seq, ":", p[key].at)
		if size += len(word) + 1; size > maxProgress {
			break
		}
		words = append(words, word)
	}
	return strings.Join(words, " ")
}

// with adds the cursors of p to stored, unless stored has newer ones, and returns stored.
func (p progress) with(stored progress) progress {
	for key, own := range p {
		if own.at >= stored[key].at {
			stored[key] = own
		}
	}
	return stored
}

// dropExpired removes the cursors whose messages are too old for a notification, even if clocks differ by an hour.
func (p progress) dropExpired(now time.Time) {
	since := now.Add(-maxAge - time.Hour).UnixMilli()
	maps.DeleteFunc(p, func(_ string, c cursor) bool { return c.at < since })
}

// pausedUntil returns when an interval will have passed since the last notification, or zero if it has. It ignores a time
// from a shard whose clock was far ahead.
func (p progress) pausedUntil(interval time.Duration, now time.Time) time.Time {
	until := time.UnixMilli(p[keySent].at).Add(interval)
	if !until.After(now) || until.After(now.Add(2*interval)) {
		return time.Time{}
	}
	return until
}
