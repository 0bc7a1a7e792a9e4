// Package stored reads a room's settings and records directly from storage. A shard uses it for rooms that another shard
// may own, and of which it therefore has no copy in memory.
package stored

import (
	"context"
	"errors"
	"fmt"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

// Facts reads a room's settings. A room that does not exist has none.
func Facts(ctx context.Context, log roomlog.Reader, name string) (room.Facts, error) {
	_, info, err := log.Head(ctx, membership.Partition(name), name)
	if err != nil && !errors.Is(err, roomlog.ErrNoRoom) {
		return room.Facts{}, fmt.Errorf("cannot read the room settings: %w", err)
	}
	return room.StoredFacts(name, info), nil
}

// Record reads one record. It returns the zero Record if there is none.
func Record(ctx context.Context, log roomlog.Reader, name string, seq uint64) (roomlog.Record, error) {
	records, err := log.Read(ctx, membership.Partition(name), name, seq, 1, comms.MaxContent)
	if err != nil && !errors.Is(err, roomlog.ErrNoRoom) {
		return roomlog.Record{}, fmt.Errorf("read message: %w", err)
	}
	if len(records) == 0 || records[0].Seq != seq {
		return roomlog.Record{}, nil
	}
	return records[0], nil
}
