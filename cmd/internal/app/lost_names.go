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
	"positivity-exchange/shard/room"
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
	if directory.DamagedRecord() != 0 { // A reservation would supersede the account that px repair may yet restore.
		return nil, accounts.ErrDamaged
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
		for _, info := range rooms {
			after, failure = info.Name, cmp.Or(failure, s.inRoom(ctx, partition, info))
		}
		if err != nil || len(rooms) < lostNamePage {
			return cmp.Or(err, failure)
		}
	}
}

func (s lostNameSearch) inRoom(ctx context.Context, partition int, info roomlog.RoomInfo) (damage error) {
	needsAccounts := !comms.IsPersonal(info.Name) // A personal room remains after its user has unregistered.
	for key := range info.Facts {
		needsAccounts = needsAccounts || accounts.IsTiedToName(info.Name, comms.Fact{Key: key})
	}
	if needsAccounts {
		for _, user := range comms.RoomPeople(info.Name) {
			s.add(user)
		}
	}
	for key, role := range info.Facts {
		user, _ := roles.UserOf(key)
		suspended := strings.Fields(info.Facts[comms.FactStatus+user]) // by a ban or a mute
		for _, role := range append(suspended, role) {
			if room.RequiresAccount(info.Name, comms.Fact{Key: key, Value: role}) {
				s.add(user)
			}
		}
	}
	for r, err := range roomlog.EachRecord(ctx, s.log, partition, info.Name, 1) {
		if err != nil {
			return err
		}
		if author := r.Header(); author.Own && r.Kind != roomlog.KindSet { // The settings that count are among info.Facts.
			s.add(author.User)
		} else if author.User == "" {
			damage = cmp.Or(damage, r.DamageError())
		}
	}
	return damage
}
