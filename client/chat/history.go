package chat

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/timeline"
)

// historyFunc fetches a page of history.
type historyFunc func(comms.History) (comms.HistoryPage, error)

// WithPageTimeout returns a historyFunc that applies RequestTimeout to each page.
func WithPageTimeout(ctx context.Context, history func(context.Context, comms.History) (comms.HistoryPage, error)) historyFunc {
	return func(q comms.History) (comms.HistoryPage, error) {
		ctx, cancel := context.WithTimeout(ctx, RequestTimeout)
		defer cancel()
		return history(ctx, q)
	}
}

// FirstSince returns the sequence of the first record since a time, in Unix milliseconds,
// or last if there is none.
func FirstSince(history historyFunc, room string, since int64, last uint64) (uint64, error) {
	return timeline.First(since, last, func(from uint64, limit int) ([]comms.Record, error) {
		page, err := history(comms.History{Room: room, From: from, Limit: limit})
		return page.Records, err
	})
}

// ParseGoToTarget parses a message number, with an optional '#', or a date such as 2026-11-24 in the given zone. The
// other result is zero.
func ParseGoToTarget(text string, zone *time.Location) (seq uint64, day time.Time, err error) {
	if seq, err = strconv.ParseUint(strings.TrimPrefix(text, "#"), 10, 64); err == nil {
		return max(seq, 1), day, nil
	}
	if day, err = time.ParseInLocation(time.DateOnly, text, zone); err != nil {
		err = errors.New("/goto takes a message number or a date like 2026-11-24")
	}
	return 0, day, err
}
