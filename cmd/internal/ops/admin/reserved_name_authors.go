package admin

import (
	"context"
	"fmt"

	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// ReservedAuthors returns the names that have posted messages and that become reserved when accounts are enabled,
// each with the rooms in which it has posted.
func ReservedAuthors(ctx context.Context, log roomlog.Log) (map[string][]string, error) {
	where := map[string][]string{}
	for p := range membership.Partitions {
		if err := findReservedAuthors(ctx, log, p, where); err != nil {
			return nil, err
		}
	}
	return where, nil
}

// findReservedAuthors scans a partition for records by reserved names, and adds their rooms to where, keyed by name.
func findReservedAuthors(ctx context.Context, log roomlog.Log, partition int, where map[string][]string) error {
	for room, err := range roomlog.EachRoom(ctx, log, partition, "") {
		if err != nil {
			return err
		}
		names := map[string]bool{}
		for r, err := range roomlog.EachRecord(ctx, log, partition, room.Name, 1) {
			if err != nil {
				return fmt.Errorf("#%s: %w", room.Name, err)
			}
			if accounts.CheckNotReserved(r.User) != nil {
				names[r.User] = true
			}
		}
		for name := range names {
			where[name] = append(where[name], "#"+room.Name)
		}
	}
	return nil
}
