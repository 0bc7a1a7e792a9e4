package app

import (
	"cmp"
	"log/slog"
	"slices"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/query"
)

// logWithLostAccounts returns storage whose rooms know bob, cat, dan, eve, fay and gus as accounts, although only ada has one.
func logWithLostAccounts(t *testing.T) roomlog.Log {
	log, err := OpenLog(Config{Data: t.TempDir(), Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { log.Close() })
	role := func(user, role string) roomlog.Record {
		return roomlog.Record{Kind: roomlog.KindSet, Content: roomlog.RoleChange{User: user, Role: role}.Content("role")}
	}
	set := func(user, key string) roomlog.Record {
		return roomlog.Record{Kind: roomlog.KindSet, User: user, Own: true, Content: roomlog.SetContent("set", comms.Fact{Key: key, Value: user})}
	}
	ada := accounts.Imported(accounts.ImportedUser{Name: "ada"}, false)
	for room, records := range map[string][]roomlog.Record{
		accounts.Room:    {{Kind: roomlog.KindName, Content: roomlog.NameContent(ada, comms.Act{})}},
		"ada+bob":        nil,
		"@unregistered":  {set("unregistered", comms.FactJoined+"news")},
		"@gus":           {set("ada", comms.FactInvited+"board~k3f9q2x7")},
		"board~k3f9q2x7": {role("ada", comms.RoleOwner), role("cat", comms.RoleMember), role("typo", comms.RoleBanned)},
		"news": {
			role("dan", comms.RoleOwner), role("eve", comms.RoleMember), role("visitor", comms.RoleMember),
			{Kind: roomlog.KindMessage, User: "eve", Own: true}, {Kind: roomlog.KindMessage, User: "visitor"},
			{Kind: roomlog.KindMessage, User: "fay", Own: true},
		},
	} {
		records = append([]roomlog.Record{{Kind: roomlog.KindCreated}}, records...)
		for i := range records {
			records[i].Room, records[i].Seq = room, uint64(i)
		}
		owner, err := log.Acquire(t.Context(), membership.Partition(room), roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "b"})
		if err = cmp.Or(err, log.Append(t.Context(), membership.Partition(room), owner.Epoch, records)); err != nil {
			t.Fatal(err)
		}
	}
	return log
}

func TestOnlyNamesOfLostAccountsAreReserved(t *testing.T) {
	log := logWithLostAccounts(t)
	for _, want := range [][]string{{"bob", "cat", "dan", "eve", "fay", "gus"}, nil} {
		if got, err := ReserveLostNames(t.Context(), log); err != nil || !slices.Equal(got, want) {
			t.Errorf("reserved %q, %v; want %q", got, err, want)
		}
	}
}

// The record that made the server private is lost too.
func TestLostAccountIsExternalIfItMayHaveBeen(t *testing.T) {
	for version, want := range map[int]bool{roomlog.Version6: false, roomlog.Version7: true} {
		log, directory := logWithLostAccounts(t), accounts.New()
		if err := log.SetVersion(t.Context(), version); err != nil {
			t.Fatal(err)
		}
		_, err := ReserveLostNames(t.Context(), log)
		err = cmp.Or(err, query.ReadAccounts(t.Context(), log, membership.Partition(accounts.Room), directory))
		if got := directory.IsExternal("cat"); err != nil || got != want {
			t.Errorf("storage version %d: external is %t, %v; want %t", version, got, err, want)
		}
	}
}
