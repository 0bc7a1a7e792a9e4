package jetstreamlog

import (
	"context"
	"slices"
	"strings"

	"positivity-exchange/shard/roomlog"
)

// roomInfoBatchSize is the maximum number of rooms for readRoomInfos. It requests up to four subjects per room, and
// servers allow at most 1,024 per request.
const roomInfoBatchSize = 255

// rooms implements Rooms.
func (s streamReader) rooms(ctx context.Context, p *partitionState, after string, limit int) ([]roomlog.RoomInfo, error) {
	names, upTo, err := s.roomNames(ctx, p)
	if err != nil {
		return nil, err
	}
	var rooms []roomlog.RoomInfo
	for chunk := range slices.Chunk(pageOfNames(names, after, limit), roomInfoBatchSize) {
		described, err := s.readRoomInfos(ctx, p, chunk, upTo)
		if err != nil {
			return nil, err
		}
		rooms = append(rooms, described...)
	}
	return rooms, nil
}

// pageOfNames returns at most limit of the sorted names, beginning after the given one.
func pageOfNames(names []string, after string, limit int) []string {
	first, found := slices.BinarySearch(names, after)
	if found {
		first++
	}
	names = names[first:]
	return names[:min(max(limit, 0), len(names))]
}

// roomNames returns the sorted names of a partition's rooms, and the stream's newest sequence. Each room has both a
// topic and records, but damage may have destroyed either.
func (s streamReader) roomNames(ctx context.Context, p *partitionState) (names []string, upTo uint64, err error) {
	prefix := strings.TrimSuffix(p.filter, ">")
	for _, suffix := range []string{"", ".topic"} {
		for listed := 0; ; {
			info, err := s.log.awaitInfo(ctx, p.stream, prefix+"*"+suffix, listed)
			if err != nil {
				return nil, 0, err
			}
			for subject := range info.State.Subjects {
				if name := strings.TrimSuffix(strings.TrimPrefix(subject, prefix), suffix); validRoom(name) {
					names = append(names, name)
				}
			}
			listed, upTo = listed+len(info.State.Subjects), info.State.LastSeq
			if len(info.State.Subjects) == 0 || listed >= info.Total {
				break
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names), upTo, nil
}

// readRoomInfos reads the topics, settings and truncation markers of rooms from a replica that has reached stream
// sequence upTo.
func (s streamReader) readRoomInfos(ctx context.Context, p *partitionState, names []string, upTo uint64) ([]roomlog.RoomInfo, error) {
	var subjects []string
	for _, name := range names {
		subjects = append(subjects, infoSubjects(p, name)...)
	}
	newest, err := s.log.newestFromReplica(ctx, p, upTo, subjects...)
	if err != nil {
		return nil, err
	}
	return decodeRoomInfos(p, names, newest)
}

// decodeRoomInfos calls decodeRoomInfo for each name.
func decodeRoomInfos(p *partitionState, names []string, newest map[string]message) ([]roomlog.RoomInfo, error) {
	rooms := make([]roomlog.RoomInfo, len(names))
	for i, name := range names {
		var err error
		if rooms[i], err = decodeRoomInfo(p, name, newest); err != nil {
			return nil, err
		}
	}
	return rooms, nil
}

// infoSubjects returns the subjects that decodeRoomInfo needs.
func infoSubjects(p *partitionState, room string) []string {
	return append(settingsSubjects(p, room), topicSubject(p, room), markerSubject(p, room))
}

// decodeRoomInfo builds a RoomInfo from the newest message of each of the room's subjects.
func decodeRoomInfo(p *partitionState, name string, newest map[string]message) (room roomlog.RoomInfo, err error) {
	room = roomlog.RoomInfo{Name: name, Description: string(newest[topicSubject(p, name)].data)}
	if room.Facts, err = mergeFacts(newest[factsSubject(p, name)], newest[positionsSubject(p, name)]); err == nil {
		room.First, err = decodeMarker(newest[markerSubject(p, name)])
	}
	return room, err
}
