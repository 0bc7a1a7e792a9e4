package query

import (
	"context"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// creationOf returns a room's creation record. Older versions exported no creator, and imported the newest topic as
// the initial one. For such a room, User and Time come from the topic record with that text, and isCreation is false.
// Failing that, they come from the first record if it made the creator the room owner.
func creationOf(ctx context.Context, log roomlog.Log, partition int, room string) (made roomlog.Record, isCreation bool, err error) {
	made, err = log.Creation(ctx, partition, room)
	if err != nil || made.User != "" || made.Time != 0 || comms.RoomPeople(room) != nil {
		return made, true, err
	}
	for r, err := range roomlog.EachRecord(ctx, log, partition, room, 1) {
		switch {
		case err != nil:
			return made, true, err
		case r.Seq == 1 && r.Kind == roomlog.KindSet && r.Words() == roomlog.RoomCreatedText:
			made.User, made.Time = r.User, r.Time
		case r.Kind == roomlog.KindTopic && r.User != comms.NoticeUser && r.Content == made.Content:
			made.User, made.Time = r.User, r.Time
			return made, false, nil
		}
		if made.Content == "" {
			break
		}
	}
	return made, true, nil
}
