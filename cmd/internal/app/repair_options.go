package app

import (
	"context"
	"errors"
	"time"

	"positivity-exchange/cmd/internal/settings"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// RepairOptions returns what a repair must know about deleted users and retention, as far as the accounts are readable.
func RepairOptions(ctx context.Context, log roomlog.Log) (sqlitelog.RepairOptions, error) {
	names, err := readAccounts(ctx, log)
	if errors.Is(err, roomlog.ErrDamaged) || errors.Is(err, roomlog.ErrFileLost) {
		err = nil
	}
	limits := roomLimits(settings.Cluster{Stored: names.StoredSettings().ByName()}.ValuesOf(settings.Node{}))
	return sqlitelog.RepairOptions{
		Retention: func(info roomlog.RoomInfo) time.Duration {
			facts := room.StoredFacts(info.Name, info)
			return facts.Retention(limits)
		},
		IsDeleted:     names.IsDeleted,
		IsFormerEntry: func(entry comms.Fact) bool { return names.IsDeleted(entry.Key) && !accounts.IsTombstone(entry) },
	}, err
}
