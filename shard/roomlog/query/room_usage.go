package query

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/shard/roomlog"
)

// A public room does not store its members: each user's personal room lists that user's rooms. This file inverts those lists.

// usageReaders is how many partitions are read at a time. With NATS, each takes several round trips, but more readers
// would delay the chat.
const usageReaders = 2

// ReadRoomUsage returns the usage of all public rooms by name. A room that is not stored yet can have members too.
func ReadRoomUsage(ctx context.Context, log roomlog.Log, partitions int) (map[string]roomlist.Usage, error) {
	scan := usageScan{log: log, rooms: map[string]roomlist.Usage{}}
	readers, ctx := errgroup.WithContext(ctx)
	readers.SetLimit(usageReaders)
	for partition := range partitions {
		readers.Go(func() error { return scan.readPartition(ctx, partition) })
	}
	if err := readers.Wait(); err != nil {
		return nil, err
	}
	for name, usage := range scan.rooms {
		usage.Members = slices.DeleteFunc(usage.Members, usage.Bans)
		slices.Sort(usage.Members)
		scan.rooms[name] = usage
	}
	return scan.rooms, nil
}

type usageScan struct {
	log roomlog.Log

	mu    sync.Mutex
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
	s.mu.Lock()
	defer s.mu.Unlock()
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
	s.mu.Lock()
	defer s.mu.Unlock()
	usage := s.rooms[room.Name]
	usage.Banned = roles.Settings(room.Facts).Users(comms.RoleBanned)
	if len(newest) > 0 {
		usage.Active = newest[0].Time
	}
	s.rooms[room.Name] = usage
}
