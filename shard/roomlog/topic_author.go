package roomlog

import (
	"fmt"
	"hash/crc32"

	"positivity-exchange/comms"
)

// Retention can remove the record that set a room's current topic, and with it the name of the topic's author.
// Deleting or exporting a user must still find that user's topics, so the author is kept in a hidden room setting.

// FactTopicAuthor is the key of a hidden room setting that describes the topic record which retention has removed:
// its sequence, author and time, and a checksum of its text. Clients neither see nor set it.
const FactTopicAuthor = "topic-author"

// topicChecksum returns a checksum by which to recognize a topic's text. It has only 16 bits, so that it cannot
// reveal the text after that is deleted.
func topicChecksum(text string) uint16 { return uint16(crc32.ChecksumIEEE([]byte(text))) }

// TopicAuthorNote returns a record that preserves who set a room's current topic. Append it before truncation removes
// the topic's record.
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
