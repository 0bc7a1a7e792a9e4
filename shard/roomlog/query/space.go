package query

import (
	"cmp"
	"context"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// Storage knows its total size, but not which rooms use it. This file counts that without revealing any private room.

// maxSpaceRooms keeps a report within one line of the protocol.
const maxSpaceRooms = 100

// ReadSpace reads all messages, and counts them and their files.
func ReadSpace(ctx context.Context, log roomlog.Log, partitions int) (comms.SpaceReport, error) {
	report := comms.SpaceReport{Time: time.Now().UnixMilli()}
	for partition := range partitions { // Reading several at a time would delay the chat.
		for room, err := range roomlog.EachRoom(ctx, log, partition, "") {
			var space comms.RoomSpace
			if err == nil && !room.IsClosed() {
				space, err = readRoomSpace(ctx, log, partition, room.Name)
			}
			switch {
			case err != nil:
				return comms.SpaceReport{}, err
			case comms.IsPrivate(room.Name):
				report.Private.Add(space)
			case space.Messages > 0:
				report.Rooms = append(report.Rooms, space)
			}
		}
	}
	slices.SortFunc(report.Rooms, func(a, b comms.RoomSpace) int {
		return cmp.Or(cmp.Compare(b.FileBytes+b.MessageBytes, a.FileBytes+a.MessageBytes), cmp.Compare(a.Room, b.Room))
	})
	listed := min(len(report.Rooms), maxSpaceRooms)
	for _, space := range report.Rooms[listed:] {
		report.Other.Add(space)
	}
	report.Rooms = report.Rooms[:listed]
	return report, nil
}

func readRoomSpace(ctx context.Context, log roomlog.Log, partition int, room string) (comms.RoomSpace, error) {
	space := comms.RoomSpace{Room: room}
	for r, err := range roomlog.EachRecord(ctx, log, partition, room, 1) {
		if err != nil {
			return space, err
		}
		if r.IsMessage() && !r.IsDeleted() {
			space.Add(comms.RoomSpace{Messages: 1, MessageBytes: int64(len(r.Content))})
		}
		if r.HasFile() {
			space.Add(comms.RoomSpace{Files: 1, FileBytes: r.FileSize()})
		}
	}
	return space, nil
}
