package query

import (
	"context"
	"errors"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/roomlog"
)

// ReadAccounts updates the account directory d with the records of accounts.Room that d has not seen yet. partition
// must be that of accounts.Room. A log of VersionFirst has no accounts.
func ReadAccounts(ctx context.Context, log roomlog.Log, partition int, d *accounts.Directory) error {
	err := applyAccountRecords(ctx, log, partition, d)
	if err == nil {
		d.MarkLoaded()
	}
	return err
}

// applyAccountRecords applies new account records to d. Unlike ReadAccounts, it does not mark the directory as read.
func applyAccountRecords(ctx context.Context, log roomlog.Log, partition int, d *accounts.Directory) error {
	if !d.Loaded() {
		version, err := log.Version(ctx)
		if err != nil {
			return err
		}
		d.SetPrivateByDefault(roomlog.WithoutMarkers(version) >= roomlog.Version5)
		if roomlog.WithoutMarkers(version) >= roomlog.Version6 {
			d.SetDefaultFileLimit(accounts.DefaultFileLimit)
		}
	}
	if poller, ok := log.(roomlog.Poller); ok && d.Loaded() {
		newest, err := poller.Newest(ctx, partition, accounts.Room)
		if errors.Is(err, roomlog.ErrNoRoom) {
			err = nil
		}
		isStillEmpty := err == nil && newest.Seq == 0 && d.LastApplied().Seq == 0
		isUnchanged := isStillEmpty || (newest.Seq > 0 && d.LastApplied() == comms.Position{Seq: newest.Seq, Epoch: newest.Epoch})
		if isUnchanged || errors.Is(err, roomlog.ErrNoAnswer) {
			return err
		}
	}
	if seq := d.DamagedRecord(); seq != 0 {
		page, err := log.Read(ctx, partition, accounts.Room, seq, 1, 1)
		if err == nil && len(page) > 0 && page[0].Seq == seq && !page[0].IsDamaged() {
			return rebuildAccounts(ctx, log, partition, d)
		}
	}
	for {
		known := d.LastApplied()
		// Read the newest known record again. If it is missing or different, the log has lost its newest records.
		page, err := log.Read(ctx, partition, accounts.Room, known.Seq, 1000, 1<<20)
		if err != nil && !errors.Is(err, roomlog.ErrNoRoom) {
			return err
		}
		if known.Seq > 0 {
			if len(page) == 0 || page[0].Seq != known.Seq || page[0].Epoch != known.Epoch && !page[0].IsDamaged() {
				return rebuildAccounts(ctx, log, partition, d)
			}
			page = page[1:]
		}
		if len(page) == 0 {
			return nil
		}
		for seq := known.Seq + 1; seq < page[0].Seq; seq++ { // The room is never truncated, so its first records are lost.
			d.ApplyDamaged(comms.Position{Seq: seq, Epoch: page[0].Epoch})
		}
		for i := range page {
			at := comms.Position{Seq: page[i].Seq, Epoch: page[i].Epoch}
			if page[i].IsDamaged() {
				d.ApplyDamaged(at)
				continue
			}
			fact, ok := page[i].Name()
			d.ApplyDated(at, page[i].Time, fact, ok)
		}
	}
}

// rebuildAccounts reads all records into a new directory first, so that no account looks unregistered meanwhile.
func rebuildAccounts(ctx context.Context, log roomlog.Log, partition int, d *accounts.Directory) error {
	rebuilt := accounts.NewUnloaded()
	err := applyAccountRecords(ctx, log, partition, rebuilt)
	if err == nil {
		d.Replace(rebuilt)
	}
	return err
}
