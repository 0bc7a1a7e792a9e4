package roomlog

import (
	"context"
	"fmt"
	"hash/crc32"

	"positivity-exchange/comms"
)

// A room's topic can outlive the record that names its author. Deleting or exporting a user must still find it.

// FactTopicAuthor is the key of a stored fact that describes the topic record which retention has removed: its sequence,
// author and time, and a checksum of its text. Clients neither see nor set it.
const FactTopicAuthor = "topic-author"

// topicChecksum distinguishes topics. It is too short to reveal a deleted text.
func topicChecksum(text string) uint16 { return uint16(crc32.ChecksumIEEE([]byte(text))) }

// TopicAuthorNote returns the record to append before a cut removes the record of a room's current topic.
func TopicAuthorNote(topic *Record) Record {
	value := fmt.Sprintf("%d %q %d %d", topic.Seq, topic.User, topic.Time, topicChecksum(topic.Content))
	return Record{Room: topic.Room, Kind: KindSet, Content: SetContent("", comms.Fact{Key: FactTopicAuthor, Value: value})}
}

// RemovedTopic returns the record of the room's current topic if retention has removed it.
func (i *RoomInfo) RemovedTopic() (topic Record, ok bool) {
	topic = Record{Room: i.Name, Kind: KindTopic, Content: i.Description}
	var checksum uint16
	_, err := fmt.Sscanf(i.Facts[FactTopicAuthor], "%d %q %d %d", &topic.Seq, &topic.User, &topic.Time, &checksum)
	return topic, err == nil && topic.Seq < i.First && topic.Content != "" && checksum == topicChecksum(topic.Content)
}

// creationOf returns a room's creation record. Older versions exported no creator, and imported the newest topic as
// the initial one. For such a room, User and Time come from the topic record with that text, and isCreation is false.
// Failing that, they come from the first record if it made the creator the room owner.
func creationOf(ctx context.Context, log Log, partition int, room string) (made Record, isCreation bool, err error) {
	made, err = log.Creation(ctx, partition, room)
	if err != nil || made.User != "" || made.Time != 0 || comms.RoomPeople(room) != nil {
		return made, true, err
	}
	for r, err := range EachRecord(ctx, log, partition, room, 1) {
		switch {
		case err != nil:
			return made, true, err
		case r.Seq == 1 && r.Kind == KindSet && r.Words() == RoomCreatedText:
			made.User, made.Time = r.User, r.Time
		case r.Kind == KindTopic && r.User != comms.NoticeUser && r.Content == made.Content:
			made.User, made.Time = r.User, r.Time
			return made, false, nil
		}
		if made.Content == "" {
			break
		}
	}
	return made, true, nil
}

// RoomCreatedText is the text of a room's first record, which makes its creator the owner.
const RoomCreatedText = "made the room"
