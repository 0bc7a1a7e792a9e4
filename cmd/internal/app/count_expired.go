package app

import (
	"context"
	"time"

	"positivity-exchange/cmd/internal/settings"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// Expired is an amount of data that retention would delete.
type Expired struct {
	Rooms, Messages, Files int
}

// CountExpired counts what the default retention periods among values would delete now. It ignores rooms with their
// own period.
func CountExpired(ctx context.Context, log roomlog.Log, values settings.Values) (expired Expired, err error) {
	for partition := range membership.Partitions {
		for info, err := range roomlog.EachRoom(ctx, log, partition, "") {
			if err != nil {
				return expired, err
			}
			facts := room.StoredFacts(info.Name, info)
			period := facts.Retention(roomLimits(values))
			if period == 0 || facts.HasOwnRetention() || facts.Closed() {
				continue
			}
			if err := expired.addRoom(ctx, log, partition, info.Name, time.Now().Add(-period)); err != nil {
				return expired, err
			}
		}
	}
	return expired, nil
}

// addRoom counts the messages at the start of a room that are older than cutoff.
func (e *Expired) addRoom(ctx context.Context, log roomlog.Log, partition int, name string, cutoff time.Time) error {
	before := e.Messages
	for r, err := range roomlog.EachRecord(ctx, log, partition, name, 1) {
		if err != nil {
			return err
		}
		if r.Time >= cutoff.UnixMilli() && r.Time <= time.Now().UnixMilli() { // Retention skips records from the future.
			break
		}
		if r.Time < cutoff.UnixMilli() && r.IsMessage() && !r.IsDeleted() {
			e.Messages++
			if r.HasFile() {
				e.Files++
			}
		}
	}
	if e.Messages > before {
		e.Rooms++
	}
	return nil
}
