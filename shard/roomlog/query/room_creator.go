package query

import (
	"context"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// creationOf returns a room's creation record.
//
// The record has no User or Time if an older version of px exported and imported the room, and its Content is then
// the topic at the time of the export. For such a room, User and Time are taken from the topic record with that text,
// and isCreation is false. If there is no such record, they are taken from the room's first record, provided that it
// made the creator the room owner.
func creationOf(ctx context.Context, log roomlog.Log, partition int, room string) (creation roomlog.Record, isCreation bool, err error) {
	creation, err = log.Creation(ctx, partition, room)
	if err != nil || creation.User != "" || creation.Time != 0 || comms.RoomPeople(room) != nil {
		return creation, true, err
	}
	for r, err := range roomlog.EachRecord(ctx, log, partition, room, 1) {
		switch {
		case err != nil:
			return creation, true, err
		case r.Seq == 1 && r.Kind == roomlog.KindSet && r.Words() == roomlog.RoomCreatedText:
			creation.User, creation.Time = r.User, r.Time
		case r.Kind == roomlog.KindTopic && r.User != comms.NoticeUser && r.Content == creation.Content:
			creation.User, creation.Time = r.User, r.Time
			return creation, false, nil
		}
		if creation.Content == "" {
			break
		}
	}
	return creation, true, nil
}
