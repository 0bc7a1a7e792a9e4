package app

import (
	"errors"
	"testing"

	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/query"
)

func TestPrepareSetup(t *testing.T) {
	partition := membership.Partition(accounts.Room)
	for name, c := range map[string]struct {
		version     int
		acquired    bool
		want        error
		wantVersion int
	}{
		"new storage":              {roomlog.Version4, false, nil, roomlog.Version6},
		"killed after the upgrade": {roomlog.Version5, false, nil, roomlog.Version6},
		"killed before the marker": {roomlog.Version6, true, nil, roomlog.Version6},
		"used storage":             {roomlog.Version4, true, accounts.ErrNotSetUp, roomlog.Version4},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := t.Context()
			log, err := OpenLog(Config{Data: t.TempDir()})
			if err != nil {
				t.Fatal(err)
			}
			defer log.Close()
			if err = log.SetVersion(ctx, c.version); err == nil && c.acquired {
				_, err = log.Acquire(ctx, partition, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "1"})
			}
			if err != nil {
				t.Fatal(err)
			}
			for range 2 {
				if err := PrepareSetup(ctx, log); !errors.Is(err, c.want) {
					t.Fatalf("got %v, want %v", err, c.want)
				}
			}
			if version, err := log.Version(ctx); err != nil || version != c.wantVersion {
				t.Errorf("got version %d, %v; want %d", version, err, c.wantVersion)
			}
			names := accounts.NewUnloaded()
			if err := query.ReadAccounts(ctx, log, partition, names); err != nil {
				t.Fatal(err)
			}
			if want := c.want == nil; names.Private() != want || names.CreatedBySetup() != want {
				t.Errorf("got private %t, created by setup %t; want %t", names.Private(), names.CreatedBySetup(), want)
			}
		})
	}
}
