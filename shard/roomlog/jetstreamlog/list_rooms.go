package jetstreamlog

import (
	"context"
	"slices"
	"strings"
	"time"

	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// roomInfoBatchSize is the maximum number of rooms for readRoomInfos. It requests three subjects per room, and
// servers allow at most 1,024 per request.
const roomInfoBatchSize = 340

// Rooms lists rooms by name.
func (l *Log) Rooms(ctx context.Context, partition int, after string, limit int) ([]roomlog.RoomInfo, error) {
	p, err := l.stateOf(partition)
	if err != nil {
		return nil, err
	}
	ctx, done, err := l.calls.begin(ctx, readTimeout)
	if err != nil {
		return nil, err
	}
	defer done()
	names, upTo, err := l.roomNames(ctx, p)
	if err != nil {
		return nil, unreachableError(p.stream, err)
	}
	first, found := slices.BinarySearch(names, after)
	if found {
		first++
	}
	names = names[first:]
	names = names[:min(limit, len(names))]
	var rooms []roomlog.RoomInfo
	for chunk := range slices.Chunk(names, roomInfoBatchSize) {
		described, err := l.readRoomInfos(ctx, p, chunk, upTo)
		if err != nil {
			return nil, unreachableError(p.stream, err)
		}
		rooms = append(rooms, described...)
	}
	return rooms, nil
}

// roomNames returns the sorted names of a partition's rooms, and the stream's newest sequence.
func (l *Log) roomNames(ctx context.Context, p *partitionState) (names []string, upTo uint64, err error) {
	prefix := strings.TrimSuffix(p.filter, ">")
	for {
		var info streamInfo
		if info, err = l.fetchInfo(ctx, p.stream, prefix+"*.topic", len(names)); err == nil {
			for subject := range info.State.Subjects {
				names = append(names, strings.TrimSuffix(strings.TrimPrefix(subject, prefix), ".topic"))
			}
			if len(info.State.Subjects) > 0 && len(names) < info.Total {
				continue
			}
			slices.Sort(names)
			return slices.Compact(names), info.State.LastSeq, nil
		}
		if ctx.Err() != nil || ctxtime.Sleep(ctx, 20*time.Millisecond) != nil {
			return nil, 0, err
		}
	}
}

// readRoomInfos reads the topics, settings and truncation markers of rooms from a replica that has reached stream
// sequence upTo.
func (l *Log) readRoomInfos(ctx context.Context, p *partitionState, names []string, upTo uint64) ([]roomlog.RoomInfo, error) {
	subjects := make([]string, 0, 3*len(names))
	for _, name := range names {
		subjects = append(subjects, topicSubject(p, name), factsSubject(p, name), markerSubject(p, name))
	}
	for {
		found, reached, err := l.getFromReplica(ctx, p.stream, getMessageRequest{MultiLast: subjects})
		newest, described := map[string]message{}, 0
		for _, m := range found {
			newest[m.subject] = m
			if strings.HasSuffix(m.subject, ".topic") {
				described++
			}
		}
		if err == nil && described == len(names) && reached >= upTo {
			return decodeRoomInfos(p, names, newest)
		}
		if err == nil {
			err = errLagging
		}
		if ctx.Err() != nil || ctxtime.Sleep(ctx, 5*time.Millisecond) != nil {
			return nil, err
		}
	}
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

// decodeRoomInfo builds a RoomInfo from the newest message of each of the room's subjects.
func decodeRoomInfo(p *partitionState, name string, newest map[string]message) (room roomlog.RoomInfo, err error) {
	room = roomlog.RoomInfo{Name: name, Description: string(newest[topicSubject(p, name)].data)}
	if room.Facts, err = decodeFacts(newest[factsSubject(p, name)]); err == nil {
		room.First, err = decodeMarker(newest[markerSubject(p, name)])
	}
	return room, err
}
