package router

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore"
)

// Limits on file transfers. Each router counts its own.
const (
	transfersPerUser = 4
	maxTransfers     = 256      // bounds the router's memory and temporary files
	dailyUpload      = 10       // times the size of the largest file
	minUploadCharge  = 64 << 10 // limits the number of tiny files
	minFreeDisk      = 10       // percent

	// usageMaxAge is how long a measurement of the store is used. Routers may together exceed the limit by what they
	// accept in that time.
	usageMaxAge = 5 * time.Second
)

// transferCounter limits concurrent transfers. The zero value is ready to use.
type transferCounter struct {
	mu     sync.Mutex
	total  int
	byUser map[string]int
}

// begin counts a transfer until end is called.
func (t *transferCounter) begin(user string) (end func(), err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byUser[user] >= transfersPerUser || t.total >= maxTransfers {
		why := fmt.Sprintf("too many file transfers are in progress (%d per user, %d in total); try again", transfersPerUser, maxTransfers)
		return nil, &comms.Error{Code: comms.CodeTooMany, Message: why, Retry: 250}
	}
	if t.byUser == nil {
		t.byUser = map[string]int{}
	}
	t.byUser[user]++
	t.total++
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.total--
		if t.byUser[user]--; t.byUser[user] == 0 {
			delete(t.byUser, user)
		}
	}, nil
}

// uploadQuotas limits the bytes that each user uploads per day, and the size of the store. The zero value is ready to
// use.
type uploadQuotas struct {
	measuring sync.Mutex // held while the store is measured, so that concurrent uploads share one measurement

	mu         sync.Mutex
	byUser     map[string][]*upload // uploads of the last 24 hours, oldest first
	inProgress int64                // bytes reserved by running uploads
	stored     int64                // bytes that this router has stored since it started
	usage      filestore.Usage      // the last measurement
	storedThen int64                // value of stored when that measurement began
	measuredAt time.Time
}

// upload is one charge against a user's daily quota.
type upload struct {
	at    time.Time
	bytes int64
}

// reserve admits an upload of size bytes. The caller must call end, which refunds the quota unless the file was stored.
// quota is the number of bytes that the user may upload per day.
func (q *uploadQuotas) reserve(ctx context.Context, opts FileOptions, user string, size, quota int64, now time.Time) (end func(stored bool), err error) {
	if err := q.measureIfNeeded(ctx, opts, size, now); err != nil {
		return nil, err
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if err := q.checkSpace(opts.Space, size); err != nil {
		return nil, err
	}
	charge := &upload{at: now, bytes: max(size, minUploadCharge)}
	if wait := q.waitForQuota(user, charge.bytes, quota, now); wait > 0 {
		return nil, &comms.Error{Code: comms.CodeTooMany, Retry: wait.Milliseconds() + 1, Message: fmt.Sprintf(
			"this file would exceed your upload quota of %s per day; try again in %s", comms.FormatSize(quota), comms.InWords(wait))}
	}
	if q.byUser == nil {
		q.byUser = map[string][]*upload{}
	}
	q.byUser[user] = append(q.byUser[user], charge)
	q.inProgress += size
	return func(stored bool) {
		q.mu.Lock()
		defer q.mu.Unlock()
		if q.inProgress -= size; stored {
			q.stored += size
		} else {
			q.byUser[user] = slices.DeleteFunc(q.byUser[user], func(u *upload) bool { return u == charge })
		}
	}, nil
}

// measureIfNeeded measures the store if the last measurement is old, or if it would reject the upload although files may
// have been deleted since. size is 0 if there is no upload.
func (q *uploadQuotas) measureIfNeeded(ctx context.Context, opts FileOptions, size int64, now time.Time) error {
	q.measuring.Lock()
	defer q.measuring.Unlock()
	q.mu.Lock()
	current := now.Sub(q.measuredAt) < usageMaxAge && (size == 0 || q.checkSpace(opts.Space, size) == nil)
	stored := q.stored
	q.mu.Unlock()
	if current {
		return nil
	}
	usage, err := opts.Store.Usage(ctx)
	if err != nil {
		return err
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.usage, q.storedThen, q.measuredAt = usage, stored, now
	for user, uploads := range q.byUser {
		if len(uploads) == 0 || now.Sub(uploads[len(uploads)-1].at) >= 24*time.Hour {
			delete(q.byUser, user)
		}
	}
	return nil
}

// used returns the size of the store according to the last measurement, plus what this router has stored since.
func (q *uploadQuotas) used() int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.usage.Bytes + q.stored - q.storedThen
}

// checkSpace returns an error if the store has no room for size more bytes. The caller holds mu.
func (q *uploadQuotas) checkSpace(limit, size int64) error {
	added := q.stored - q.storedThen + q.inProgress + size
	switch u := q.usage; {
	case u.Bytes+added > limit:
		return &comms.Error{Code: comms.CodeTooMany, Message: fmt.Sprintf(
			"the server's file space of %s is full; delete old files, or ask an operator to raise the file-space setting", comms.FormatSize(limit))}
	case u.DiskSize > 0 && u.DiskFree < u.DiskSize/100*minFreeDisk+uint64(added):
		return &comms.Error{Code: comms.CodeTooMany, Message: fmt.Sprintf(
			"the server accepts no files while less than %d%% of its disk is free; ask an operator to free some space", minFreeDisk)}
	}
	return nil
}

// waitForQuota returns how long the user must wait before uploading the given number of bytes. The caller holds mu.
func (q *uploadQuotas) waitForQuota(user string, bytes, quota int64, now time.Time) time.Duration {
	uploads := slices.DeleteFunc(q.byUser[user], func(u *upload) bool { return now.Sub(u.at) >= 24*time.Hour })
	if uploads != nil {
		q.byUser[user] = uploads
	}
	for _, u := range slices.Backward(uploads) {
		if bytes += u.bytes; bytes > quota {
			return u.at.Add(24 * time.Hour).Sub(now)
		}
	}
	return 0
}
