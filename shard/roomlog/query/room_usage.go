package query

import (
	"context"
	"errors"
	"slices"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/shard/roomlog"
)

// A public room does not store its members: each user's personal room lists that user's rooms. This file inverts those lists.

// ReadRoomUsage returns the usage of all public rooms by name. A room that is not stored yet can have members too.
func ReadRoomUsage(ctx context.Context, log roomlog.Log, partitions int) (map[string]roomlist.Usage, error) {
	scan := usageScan{log: log, rooms: map[string]roomlist.Usage{}}
	for partition := range partitions { // Reading several at a time would delay the chat.
		if err := scan.readPartition(ctx, partition); err != nil {
			return nil, err
		}
	}
	for name, usage := range scan.rooms {
		usage.Members = slices.DeleteFunc(usage.Members, usage.Bans)
		slices.Sort(usage.Members)
		scan.rooms[name] = usage
	}
	return scan.rooms, nil
}

type usageScan struct {
	log   roomlog.Log
	rooms map[string]roomlist.Usage
}

func (s *usageScan) readPartition(ctx context.Context, partition int) error {
	for room, err := range roomlog.EachRoom(ctx, s.log, partition, "") {
		switch {
		case err != nil:
			return err
		case room.IsClosed():
		case comms.IsPersonal(room.Name):
			s.addMember(comms.RoomPeople(room.Name)[0], room.Facts)
		case !comms.IsPrivate(room.Name):
			newest, err := s.log.ReadBack(ctx, partition, room.Name, comms.MaxSeq, 1, 1)
			if err != nil && !errors.Is(err, roomlog.ErrNoRoom) && !errors.Is(err, roomlog.ErrDamaged) {
				return err
			}
			s.addRoom(room, newest)
		}
	}
	return nil
}

// addMember adds a user to the public rooms that the settings of the user's personal room list.
func (s *usageScan) addMember(user string, settings map[string]string) {
	for key, value := range settings {
		if name, isPublic := strings.CutPrefix(key, comms.FactJoined); isPublic && roomlist.IsMembership(key, value) {
			usage := s.rooms[name]
			usage.Members = append(usage.Members, user)
			s.rooms[name] = usage
		}
	}
}

// addRoom adds what a public room itself stores. newest has its newest record, if there is one.
func (s *usageScan) addRoom(room roomlog.RoomInfo, newest []roomlog.Record) {
	usage := s.rooms[room.Name]
	usage.Banned = roles.Settings(room.Facts).Users(comms.RoleBanned)
	if len(newest) > 0 {
		usage.Active = newest[0].Time
	}
	s.rooms[room.Name] = usage
}
