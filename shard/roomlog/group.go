package roomlog

import "positivity-exchange/comms"

// GroupRecords returns the first records of a group's room: its creation, and one role for each member, numbered from
// 1. The members include the creator. Append the records in one call, so that a group never exists with only some of
// its members. The time is in Unix milliseconds. See package group.
func GroupRecords(room, creator string, members []string, time int64) []Record {
	records := []Record{{Room: room, Kind: KindCreated, User: creator, Time: time}}
	add := func(user, text string) {
		records = append(records, Record{
			Room: room, Seq: uint64(len(records)), Kind: KindSet, Own: true, User: creator, ID: comms.NewSessionID(), Time: time,
			Content: SetContent(text, comms.Fact{Key: comms.FactRole + user, Value: comms.RoleMember}),
		})
	}
	add(creator, RoomCreatedText)
	for _, user := range members {
		if user != creator {
			add(user, "added "+user)
		}
	}
	return records
}
