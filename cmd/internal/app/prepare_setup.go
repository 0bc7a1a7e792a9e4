package app

import (
	"context"
	"errors"
	"math"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/query"
)

// PrepareSetup turns storage that no node has used into that of a private server. Call it before any node starts. It
// may be repeated at any time, also after an interruption or while nodes run.
//
// It returns nil if the server awaits its first operator; see admin.Client.InviteOperator. It changes nothing if it
// returns accounts.ErrSetUp, or accounts.ErrNotSetUp for storage that was created without setup.
func PrepareSetup(ctx context.Context, log roomlog.Log) error {
	unused, err := isUnused(ctx, log)
	if err != nil {
		return err
	}
	if unused {
		if err := roomlog.RequireVersion(ctx, log, roomlog.Version6); err != nil {
			return err
		}
	}
	names := accounts.NewUnloaded()
	if err := query.ReadAccounts(ctx, log, membership.Partition(accounts.Room), names); err != nil {
		return err
	}
	if err := names.CheckSetup(); err != nil || names.LastApplied().Seq > 0 {
		return err
	}
	return storeSetupMarker(ctx, log)
}

// CheckSetup returns nil if the server awaits its first operator, and otherwise accounts.ErrSetUp or
// accounts.ErrNotSetUp. It changes nothing.
func CheckSetup(ctx context.Context, log roomlog.Log) error {
	names := accounts.NewUnloaded()
	if err := query.ReadAccounts(ctx, log, membership.Partition(accounts.Room), names); err != nil {
		return err
	}
	return names.CheckSetup()
}

// Operators returns the names of the operators who can log in.
func Operators(ctx context.Context, log roomlog.Log) ([]string, error) {
	names := accounts.New()
	err := query.ReadAccounts(ctx, log, membership.Partition(accounts.Room), names)
	return names.Operators(math.MaxInt), err
}

// isUnused reports whether no node runs on the storage, and none has ever written to it.
func isUnused(ctx context.Context, log roomlog.Log) (bool, error) {
	for partition := range membership.Partitions {
		if owner, err := log.Owner(ctx, partition); err != nil || owner.Epoch != 0 {
			return false, err
		}
	}
	live, err := roomlog.LiveNodes(ctx, log)
	return err == nil && len(live) == 0, err
}

// storeSetupMarker stores the first record of the accounts room. If nodes run, it leaves the room to them: the setup
// invitation then marks the storage.
func storeSetupMarker(ctx context.Context, log roomlog.Log) error {
	if live, err := roomlog.LiveNodes(ctx, log); err != nil || len(live) > 0 {
		return err
	}
	partition, now := membership.Partition(accounts.Room), time.Now()
	defer log.CloseIdle(partition)
	previous, err := log.Owner(ctx, partition)
	if err != nil {
		return err
	}
	self := roomlog.Owner{Epoch: roomlog.NewEpoch(previous.Epoch, now), Name: "setup", Boot: membership.NewBoot()}
	if self, err = log.Acquire(ctx, partition, previous, self); err != nil {
		return err
	}
	records := []roomlog.Record{{
		Room: accounts.Room, Seq: 1, Kind: roomlog.KindName, ID: comms.NewSessionID(), Time: now.UnixMilli(),
		Content: roomlog.NameContent(accounts.SetupMarker(), comms.Act{}),
	}}
	if _, _, err = log.Head(ctx, partition, accounts.Room); errors.Is(err, roomlog.ErrNoRoom) {
		created := roomlog.Record{Room: accounts.Room, Kind: roomlog.KindCreated, Time: now.UnixMilli()}
		records, err = append([]roomlog.Record{created}, records...), nil
	}
	if err == nil {
		err = log.Append(ctx, partition, self.Epoch, records)
	}
	return errors.Join(err, log.Release(ctx, partition, self.Epoch, roomlog.Release{}))
}
