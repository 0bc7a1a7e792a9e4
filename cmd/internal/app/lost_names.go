package app

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/query"
)

// ReserveLostNames creates an account without devices for each user whom the rooms know as an account, and accounts.Room
// does not, because it is lost, or its replica is older than theirs. Anyone could otherwise register the name, and inherit
// its roles and private rooms. It reads every record, and takes the accounts' partition from its owner. It skips
// unreadable partitions, and returns their errors with the names.
func ReserveLostNames(ctx context.Context, log roomlog.Log) ([]string, error) {
	directory := accounts.New()
	err := query.ReadAccounts(ctx, log, membership.Partition(accounts.Room), directory)
	if err != nil {
		return nil, err
	}
	version, err := log.Version(ctx)
	if err != nil {
		return nil, err
	}
	directory.SetPrivateByDefault(roomlog.WithoutMarkers(version) >= roomlog.Version5)
	mayBeExternal := directory.Private() && roomlog.WithoutMarkers(version) >= roomlog.Version7 // An account's kind is lost with it.
	search := lostNameSearch{log: log, directory: directory, lost: map[string]string{}}
	for partition := range membership.Partitions {
		err = cmp.Or(err, search.inPartition(ctx, partition))
	}
	names := slices.Sorted(maps.Values(search.lost))
	var records []roomlog.Record
	for i, name := range names {
		entry := accounts.Imported(accounts.ImportedUser{Name: name, IsGuest: mayBeExternal}, directory.Private())
		act := comms.Act{By: comms.OperatorUser, Device: SystemAccount(), Did: "reserved the name " + name, Why: "its account was lost"}
		records = append(records, roomlog.Record{
			Room: accounts.Room, Seq: directory.LastApplied().Seq + uint64(i) + 1, Kind: roomlog.KindName, User: comms.OperatorUser,
			ID: comms.NewSessionID(), Time: time.Now().UnixMilli(), Content: roomlog.NameContent(entry, act),
		})
	}
	for batch := range slices.Chunk(records, 100) {
		if err := appendAccountRecords(ctx, log, batch); err != nil {
			return nil, err
		}
	}
	return names, err
}

type lostNameSearch struct {
	log       roomlog.Log
	directory *accounts.Directory
	lost      map[string]string // by folded name
}

const lostNamePage = 1000 // rooms

func (s lostNameSearch) isFree(name string) bool {
	_, taken := s.directory.Holder(name)
	return !taken && accounts.CheckNewName(name) == nil
}

func (s lostNameSearch) add(name string) {
	if s.isFree(name) {
		s.lost[accounts.Fold(name)] = name
	}
}

func (s lostNameSearch) inPartition(ctx context.Context, partition int) (failure error) {
	for after := ""; ; {
		rooms, err := s.log.Rooms(ctx, partition, after, lostNamePage)
		for _, room := range rooms {
			after, failure = room.Name, cmp.Or(failure, s.inRoom(ctx, partition, room))
		}
		if err != nil || len(rooms) < lostNamePage {
			return cmp.Or(err, failure)
		}
	}
}

func (s lostNameSearch) inRoom(ctx context.Context, partition int, room roomlog.RoomInfo) error {
	needsAccounts := !comms.IsPersonal(room.Name) // A personal room remains after its user has unregistered.
	for key := range room.Facts {
		needsAccounts = needsAccounts || accounts.IsTiedToName(room.Name, comms.Fact{Key: key})
	}
	if needsAccounts {
		for _, user := range comms.RoomPeople(room.Name) {
			s.add(user)
		}
	}
	for key, role := range room.Facts {
		user, isRole := roles.UserOf(key)
		isOwner := role == comms.RoleOwner || strings.Contains(room.Facts[comms.FactStatus+user], comms.RoleOwner)
		if isRole && (isOwner || comms.IsPrivate(room.Name)) { // Guests can have the other roles of a public room.
			s.add(user)
		}
	}
	for r, err := range roomlog.EachRecord(ctx, s.log, partition, room.Name, 1) {
		if err != nil {
			return err
		}
		if r.Own && r.Kind != roomlog.KindSet { // The settings that count are among room.Facts.
			s.add(r.User)
		}
	}
	return nil
}
