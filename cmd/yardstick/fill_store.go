package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// fillBatch is how many records fillRooms writes in one transaction.
const fillBatch = 1000

// roomContent returns the number of a room's messages, and a function that generates them in order.
type roomContent func(room string) (count int, message func(seq int) roomlog.Record)

// fillRooms creates rooms with their messages, and releases the rooms' partitions. No shard may have the store open.
func fillRooms(ctx context.Context, dir string, rooms []string, content roomContent) (err error) {
	log, err := app.OpenLog(app.Config{Data: dir})
	if err != nil {
		return err
	}
	defer func() {
		if closed := log.Close(); err == nil {
			err = closed
		}
	}()
	for _, room := range rooms {
		p := membership.Partition(room)
		was, err := log.Owner(ctx, p)
		if err != nil {
			return err
		}
		owner, err := log.Acquire(ctx, p, was, roomlog.Owner{Name: "filler", Boot: membership.NewBoot(), Addr: "127.0.0.1:1"})
		if err != nil {
			return err
		}
		now := time.Now().UnixMilli()
		batch := []roomlog.Record{{Room: room, Kind: roomlog.KindCreated, User: "filler", Content: "filled", Time: now}}
		count, message := content(room)
		for seq := 1; seq <= count; seq++ {
			r := message(seq)
			r.Room, r.Seq, r.ID = room, uint64(seq), fmt.Sprintf("yardstick-fill.%d", seq)
			batch = append(batch, r)
			if len(batch) >= fillBatch || seq == count {
				if err := log.Append(ctx, p, owner.Epoch, batch); err != nil {
					return fmt.Errorf("fill #%s: %w", room, err)
				}
				batch = batch[:0]
			}
		}
		if err := log.Release(ctx, p, owner.Epoch, roomlog.Release{}); err != nil {
			return err
		}
	}
	return nil
}

// copyStore copies a filled store, so that a run does not change the original.
func copyStore(from, to string) error {
	if from == "" {
		return os.MkdirAll(to, 0o700)
	}
	return os.CopyFS(to, os.DirFS(from))
}
